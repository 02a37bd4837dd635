package archive

import (
	"bufio"
	"bytes"
	"compress/bzip2"
	"errors"
	"io"

	"github.com/klauspost/compress/gzip"
	"github.com/klauspost/compress/zstd"
)

// streamHeader describes how a decoder looks for another stream after it has verified the previous stream.
type streamHeader struct {
	size       int   // size is the number of bytes that the decoder reads.
	errInvalid error // errInvalid is the decoder's error if those bytes do not begin a stream.
}

var (
	gzipHeader  = streamHeader{size: 10, errInvalid: gzip.ErrHeader}
	zstdHeader  = streamHeader{size: 4, errInvalid: zstd.ErrMagicMismatch}
	bzip2Header = streamHeader{size: 2, errInvalid: bzip2.StructuralError("bad magic value in continuation file")}
)

// paddedReader decompresses a file that may end with zeros. bsdtar, the tar of macOS, adds such padding
// when it writes to a pipe.
//
// The zeros cannot be cut off beforehand, because a stream may itself end with zeros. Instead, the decoder's input is
// extended by one header of zeros. Every complete file, padded or not, then ends with an invalid header.
type paddedReader struct {
	io.ReadCloser // The caller sets this field to a decoder that reads from input.
	input         *bufio.Reader
	header        streamHeader
	counter       zeroCounter
	err           error
}

func newPaddedReader(compressed io.Reader, header streamHeader) *paddedReader {
	r := &paddedReader{header: header, counter: zeroCounter{Reader: appendZeros(compressed, header.size)}}
	r.input = bufio.NewReader(&r.counter)
	return r
}

func appendZeros(r io.Reader, count int) io.Reader {
	return io.MultiReader(r, bytes.NewReader(make([]byte, count)))
}

// Read implements io.Reader.
func (r *paddedReader) Read(p []byte) (int, error) {
	if r.err != nil {
		return 0, r.err
	}
	n, err := r.ReadCloser.Read(p)
	if err != nil {
		r.err = r.translateError(err)
	}
	return n, r.err
}

// translateError returns io.EOF if the decoder has failed only because it has reached the padding.
func (r *paddedReader) translateError(decodeErr error) error {
	isAfterStream := errors.Is(decodeErr, r.header.errInvalid)
	unread, err := r.input.Discard(maxPadding)
	switch {
	case err == nil:
		return decodeErr
	case err != io.EOF:
		return err
	case isAfterStream && r.counter.zeros >= r.header.size+unread:
		return io.EOF
	case !isAfterStream && unread < r.header.size: // The decoder has taken appended zeros for a part of a stream.
		return io.ErrUnexpectedEOF
	}
	return decodeErr
}
