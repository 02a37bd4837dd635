package delta

import (
	"context"
	"errors"
	"io"
	"math"
)

// A Base is a file of the receiver from which a delta may copy chunks. The zero value is an empty file.
type Base struct {
	file   io.ReaderAt
	hashes []byte
	// offsets has the start of each chunk, and then the end of the last one.
	offsets []int64
}

var errTooManyChunks = errors.New("the stored version has too many chunks to be the base of an incremental transfer")

// ReadBase reads a file once to find its chunks. The file must stay open while the Base is in use.
func ReadBase(ctx context.Context, file io.ReaderAt) (*Base, error) {
	b := &Base{file: file, offsets: []int64{0}}
	chunks := &chunker{emit: func(chunk []byte) error {
		count := b.countChunks()
		if count == maxChunks {
			return errTooManyChunks
		}
		hash := hashChunk(chunk)
		b.hashes = append(b.hashes, hash[:]...)
		b.offsets = append(b.offsets, b.offsets[count]+int64(len(chunk)))
		return ctx.Err()
	}}
	_, err := io.Copy(chunks, io.NewSectionReader(file, 0, math.MaxInt64))
	if err == nil {
		err = chunks.endChunk()
	}
	if err != nil && !errors.Is(err, errTooManyChunks) {
		return nil, err
	}
	return b, nil
}

func (b *Base) countChunks() uint64 { return uint64(len(b.hashes) / hashSize) }

// Signature returns what the sender must know of the base: about 13 bytes for each file of an archive.
func (b *Base) Signature() []byte { return append([]byte(signatureMagic), b.hashes...) }
