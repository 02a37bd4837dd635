package archive

import (
	"bufio"
	"encoding/binary"
	"hash/crc32"
	"io"

	"github.com/klauspost/compress/flate"
)

// segmentWriter writes an ordinary gzip stream whose segments are compressed independently, as with zlib's
// Z_FULL_FLUSH, which no gzip package offers. Equal segments thus have equal bytes in every archive, and package delta
// finds them. The output is buffered.
type segmentWriter struct {
	out        *bufio.Writer
	compressor *flate.Writer
	// checksum and size cover all segments. The format stores the size modulo 2^32.
	checksum, size uint32
}

func newSegmentWriter(to io.Writer) *segmentWriter {
	const header = "\x1f\x8b\x08\x00\x00\x00\x00\x00\x00\xff" // The stream has no name and no time (RFC 1952).
	out := bufio.NewWriterSize(to, 64<<10)
	out.WriteString(header)
	compressor, _ := flate.NewWriter(out, flate.DefaultCompression) // NewWriter fails only for an invalid level.
	return &segmentWriter{out: out, compressor: compressor}
}

// Write implements io.Writer.
func (w *segmentWriter) Write(p []byte) (int, error) {
	w.checksum = crc32.Update(w.checksum, crc32.IEEETable, p)
	w.size += uint32(len(p))
	return w.compressor.Write(p)
}

// endSegment makes the following output independent of everything that was written so far.
func (w *segmentWriter) endSegment() error {
	err := w.compressor.Flush()
	w.compressor.Reset(w.out)
	return err
}

// Close ends the stream. It does not close the underlying writer.
func (w *segmentWriter) Close() error {
	if err := w.compressor.Close(); err != nil {
		return err
	}
	if err := binary.Write(w.out, binary.LittleEndian, []uint32{w.checksum, w.size}); err != nil {
		return err
	}
	return w.out.Flush()
}
