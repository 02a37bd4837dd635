package delta

import (
	"bufio"
	"bytes"
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"fmt"
	"hash"
	"io"
)

var (
	// ErrMismatch means that a delta and the base do not give the sender's file. Sending the whole file helps.
	ErrMismatch = errors.New("the delta does not match the kept version")
	// ErrMalformed means that the data is not a delta.
	ErrMalformed = errors.New("the delta is malformed")
	// ErrTooLarge means that the new file exceeds the limit.
	ErrTooLarge = errors.New("the rebuilt file is too large")
)

// Rebuild reads a delta to its end, and writes the new file, which may have up to maxBytes. It buffers both streams
// and passes on their errors. If the delta is cut off, it writes what has arrived and returns io.ErrUnexpectedEOF.
// The output is verified only if the result is nil.
func (b *Base) Rebuild(ctx context.Context, to io.Writer, delta io.Reader, maxBytes int64) error {
	r := &rebuilder{
		base:      b,
		in:        bufio.NewReaderSize(delta, bufferSize),
		out:       bufio.NewWriterSize(to, bufferSize),
		sum:       sha256.New(),
		buffer:    make([]byte, maxChunk),
		bytesLeft: maxBytes,
	}
	err := r.run(ctx)
	if err == io.EOF {
		err = io.ErrUnexpectedEOF
	}
	return cmp.Or(r.out.Flush(), err)
}

// rebuilder carries out the instructions of a delta. Each must add to the file, so bytesLeft also limits their number.
type rebuilder struct {
	base      *Base
	in        *bufio.Reader
	out       *bufio.Writer
	sum       hash.Hash
	buffer    []byte
	bytesLeft int64
}

func (r *rebuilder) run(ctx context.Context) error {
	if err := r.expect([]byte(deltaMagic), ErrMalformed); err != nil {
		return err
	}
	for ctx.Err() == nil {
		op, err := r.in.ReadByte()
		if err != nil {
			return err
		}
		switch op {
		case opCopy:
			err = r.copyChunks(ctx)
		case opLiteral:
			err = r.copyLiteral()
		case opEnd:
			return r.verifyEnd()
		default:
			return ErrMalformed
		}
		if err != nil {
			return err
		}
	}
	return ctx.Err()
}

func (r *rebuilder) copyChunks(ctx context.Context) error {
	first, err := r.readNumber(0, maxChunks-1)
	if err != nil {
		return err
	}
	count, err := r.readNumber(1, maxChunks)
	if err != nil {
		return err
	}
	if first+count > r.base.countChunks() {
		return ErrMismatch
	}
	end := r.base.offsets[first+count]
	for at := r.base.offsets[first]; at < end && ctx.Err() == nil; at += maxChunk {
		data := r.buffer[:min(maxChunk, end-at)]
		if n, err := r.base.file.ReadAt(data, at); n < len(data) {
			return fmt.Errorf("%w: %v", ErrMismatch, err)
		}
		if err := r.write(data); err != nil {
			return err
		}
	}
	return ctx.Err()
}

func (r *rebuilder) copyLiteral() error {
	size, err := r.readNumber(1, maxChunk)
	if err != nil {
		return err
	}
	n, err := io.ReadFull(r.in, r.buffer[:size])
	return cmp.Or(r.write(r.buffer[:n]), err)
}

func (r *rebuilder) verifyEnd() error {
	if err := r.expect(r.sum.Sum(nil), ErrMismatch); err != nil {
		return err
	}
	if _, err := r.in.ReadByte(); err != io.EOF {
		return cmp.Or(err, ErrMalformed)
	}
	return nil
}

// expect reads as many bytes as want has, and returns errDiffers if they differ.
func (r *rebuilder) expect(want []byte, errDiffers error) error {
	got := r.buffer[:len(want)]
	if _, err := io.ReadFull(r.in, got); err != nil {
		return err
	}
	if !bytes.Equal(got, want) {
		return errDiffers
	}
	return nil
}

func (r *rebuilder) readNumber(least, most uint64) (uint64, error) {
	number, err := binary.ReadUvarint(r.in)
	if number > most || err == nil && number < least {
		return 0, ErrMalformed
	}
	return number, err
}

func (r *rebuilder) write(data []byte) error {
	r.bytesLeft -= int64(len(data))
	if r.bytesLeft < 0 {
		return ErrTooLarge
	}
	r.sum.Write(data)
	_, err := r.out.Write(data)
	return err
}
