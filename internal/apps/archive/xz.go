package archive

import (
	"bufio"
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"os"

	"github.com/ulikunitz/xz"
	"github.com/ulikunitz/xz/lzma"
)

// All parts of an .xz file begin at a multiple of xzAlignment.
const xzAlignment = 4

var errLargeDictionary = fmt.Errorf("it needs more than %d MiB of memory to unpack: compress it with xz -9 or less",
	maxWindow>>20)

func decompressXZ(ctx context.Context, file *os.File) (io.ReadCloser, error) {
	if err := checkXZFooter(newFileReader(ctx, file)); err != nil {
		return nil, err
	}
	info, err := file.Stat()
	if err != nil {
		return nil, err
	}
	// The format allows padding, but only in multiples of xzAlignment.
	missing := (xzAlignment - info.Size()%xzAlignment) % xzAlignment
	padded := bufio.NewReader(appendZeros(newFileReader(ctx, file), int(missing)))
	decoder, err := xz.ReaderConfig{DictCap: maxWindow}.NewReader(padded)
	if err != nil {
		return nil, damagedError(err)
	}
	return io.NopCloser(xzReader{decoder: decoder}), nil
}

// xzReader adds the remedy to the decoder's refusal of a large dictionary.
type xzReader struct{ decoder *xz.Reader }

// Read implements io.Reader.
func (r xzReader) Read(p []byte) (int, error) {
	n, err := r.decoder.Read(p)
	if _, isTooLarge := errors.AsType[*lzma.ErrDictSize](err); isTooLarge {
		return n, errLargeDictionary
	}
	return n, err
}

// checkXZFooter refuses a file that is cut off between two blocks, which package xz accepts.
func checkXZFooter(r *bufio.Reader) error {
	endsWithFooter := false
	for {
		word, err := r.Peek(xzAlignment)
		if err == io.EOF {
			break
		} else if err != nil {
			return err
		}
		if [xzAlignment]byte(word) != [xzAlignment]byte{} { // Zeros may follow the footer.
			endsWithFooter = bytes.HasSuffix(word, []byte("YZ"))
		}
		_, _ = r.Discard(xzAlignment) // Discard cannot fail, because Peek has buffered the bytes.
	}
	if !endsWithFooter {
		return damagedError(io.ErrUnexpectedEOF)
	}
	return nil
}
