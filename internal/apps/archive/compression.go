package archive

import (
	"bufio"
	"compress/bzip2"
	"context"
	"io"
	"math"
	"os"
	"slices"
	"strings"

	"github.com/klauspost/compress/gzip"
	"github.com/klauspost/compress/zstd"
)

// maxWindow bounds the memory of zstd and xz. It is the limit of the command zstd without --long, and twice what
// xz -9 needs.
const maxWindow = 128 << 20

// compression identifies a compression format by its usual file extension.
type compression string

const (
	uncompressed compression = ""
	withGzip     compression = ".gz"
	withZstd     compression = ".zst"
	withXZ       compression = ".xz"
	withBzip2    compression = ".bz2"
)

// compressionOf detects the compression of a file from its first bytes.
func compressionOf(file *os.File) compression {
	switch {
	case hasMagic(file, "\x1f\x8b"):
		return withGzip
	case hasMagic(file, "\x28\xb5\x2f\xfd", "\x50\x2a\x4d\x18"): // The second magic number starts files from pzstd.
		return withZstd
	case hasMagic(file, "\xfd7zXZ\x00"):
		return withXZ
	case hasMagic(file, "BZh1", "BZh2", "BZh3", "BZh4", "BZh5", "BZh6", "BZh7", "BZh8", "BZh9"):
		return withBzip2
	}
	return uncompressed
}

// hasMagic reports whether a file begins with one of the magic numbers.
func hasMagic(file *os.File, magics ...string) bool {
	var head [8]byte
	// The error is ignored: a short file matches no magic number, and the next read repeats an I/O error.
	n, _ := file.ReadAt(head[:], 0)
	return slices.ContainsFunc(magics, func(magic string) bool { return strings.HasPrefix(string(head[:n]), magic) })
}

// decompress returns a reader for the decompressed content of a file, from its beginning.
func decompress(ctx context.Context, file *os.File) (io.ReadCloser, error) {
	switch compressionOf(file) {
	case withGzip:
		padded := newPaddedReader(newFileReader(ctx, file), gzipHeader)
		decoder, err := gzip.NewReader(padded.input)
		if err != nil {
			return nil, damagedError(err)
		}
		padded.ReadCloser = decoder
		return padded, nil
	case withZstd:
		padded := newPaddedReader(newFileReader(ctx, file), zstdHeader)
		decoder, err := zstd.NewReader(padded.input, zstd.WithDecoderConcurrency(1), zstd.WithDecoderMaxWindow(maxWindow))
		if err != nil {
			return nil, err
		}
		padded.ReadCloser = decoder.IOReadCloser()
		return padded, nil
	case withBzip2:
		padded := newPaddedReader(newFileReader(ctx, file), bzip2Header)
		padded.ReadCloser = io.NopCloser(bzip2.NewReader(padded.input))
		return padded, nil
	case withXZ:
		return decompressXZ(ctx, file)
	}
	return io.NopCloser(newFileReader(ctx, file)), nil
}

// newFileReader reads a file from its beginning until ctx ends. It does not move the offset of the file.
func newFileReader(ctx context.Context, file *os.File) *bufio.Reader {
	return bufio.NewReaderSize(contextReader{ctx: ctx, from: io.NewSectionReader(file, 0, math.MaxInt64)}, 64<<10)
}

// contextReader reads until its context ends.
type contextReader struct {
	ctx  context.Context
	from io.Reader
}

// Read implements io.Reader.
func (r contextReader) Read(p []byte) (int, error) {
	if err := r.ctx.Err(); err != nil {
		return 0, err
	}
	return r.from.Read(p)
}
