package delta

import (
	"bufio"
	"crypto/sha256"
	"encoding/binary"
	"hash"
	"io"
)

const deltaMagic = "supvisors delta 1\n"

// These bytes begin the instructions of a delta.
const opCopy, opLiteral, opEnd = 'c', 'l', 'e'

const bufferSize = 64 << 10

// flushInterval is the number of bytes of the new file after which a Writer sends what it has. The receiver would
// otherwise take a long unchanged stretch for a stalled transfer.
const flushInterval = 1 << 20

// A Writer turns the file that is written to it into a delta. It buffers its output.
type Writer struct {
	out    *bufio.Writer // out keeps its first error, so only the last of several writes is checked.
	base   *Signature
	chunks chunker
	sum    hash.Hash
	// The chunks of the base from first up to next, exclusive, still need their copy instruction.
	first, next int32
	unflushed   int
}

// NewWriter returns a Writer for a receiver that has sent the given signature.
func NewWriter(to io.Writer, base *Signature) *Writer {
	w := &Writer{out: bufio.NewWriterSize(to, bufferSize), base: base, sum: sha256.New()}
	w.chunks.emit = w.addChunk
	w.out.WriteString(deltaMagic)
	return w
}

// Write implements io.Writer.
func (w *Writer) Write(p []byte) (int, error) {
	w.sum.Write(p)
	return w.chunks.Write(p)
}

// Close declares the file complete, so the caller must not call it after an error. It does not close the underlying
// writer.
func (w *Writer) Close() error {
	if err := w.chunks.endChunk(); err != nil {
		return err
	}
	w.writeCopy()
	w.out.Write(w.sum.Sum([]byte{opEnd}))
	return w.out.Flush()
}

func (w *Writer) addChunk(chunk []byte) (err error) {
	switch number, isFound := w.base.find(chunk, w.next); {
	case !isFound:
		w.writeCopy()
		w.writeInstruction(opLiteral, int32(len(chunk)))
		_, err = w.out.Write(chunk)
	case number == w.next:
		w.next++
	default:
		w.writeCopy()
		w.first, w.next = number, number+1
	}
	w.unflushed += len(chunk)
	if w.unflushed < flushInterval {
		return err
	}
	w.unflushed = 0
	w.writeCopy()
	return w.out.Flush()
}

func (w *Writer) writeCopy() {
	if w.next > w.first {
		w.writeInstruction(opCopy, w.first, w.next-w.first)
		w.first = w.next
	}
}

func (w *Writer) writeInstruction(op byte, operands ...int32) {
	encoded := append(w.out.AvailableBuffer(), op)
	for _, operand := range operands {
		encoded = binary.AppendUvarint(encoded, uint64(operand))
	}
	w.out.Write(encoded)
}
