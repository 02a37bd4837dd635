package snapshot

import (
	"bytes"
	"context"
	"encoding/binary"
	"errors"
	"hash/crc32"
	"io"
	"slices"
	"sync"

	"github.com/cespare/xxhash/v2"

	"github.com/supvisors/supvisors/internal/apps/appdata/snapshot/datafile"
)

const (
	hashSize = 12
	pageSize = 4 << 10
	// bufferSize is the unit of reading. It is a multiple of each block size.
	bufferSize = 1 << 20
	// maxSentFile bounds the memory for the hashes of one file.
	maxSentFile = 2 << 40
	maxHashes   = maxSentFile / bufferSize * hashSize
)

// An entry is an element of an index. The zero value stands for a path that the index lacks.
type entry struct {
	datafile.Entry
	stamp stamp
	// hashes has hashSize bytes for each block of a file. It is empty until the file has been sent.
	hashes []byte
	// offset and room locate the file's content in the spool of a Snapshot. room is 0 if the spool lacks the file.
	offset, room int64
}

// A stamp identifies the state of a live file before it was read. It is zero if the file could have changed afterwards
// without getting another ctime.
type stamp struct{ inode, ctime int64 }

func (e entry) appendTo(r record) record {
	for _, s := range []string{e.Path, e.Target, e.Owner, e.Group} {
		r = r.addBytes([]byte(s))
	}
	r = r.addNumber(int64(e.Kind)).addNumber(int64(e.Mode)).addNumber(e.ModTime).addNumber(e.Size)
	r = r.addNumber(e.stamp.inode).addNumber(e.stamp.ctime).addNumber(e.offset).addNumber(e.room)
	return r.addBytes(e.hashes)
}

func decodeEntry(r record) (entry, error) {
	var e entry
	d := decoder{rest: r}
	for _, s := range []*string{&e.Path, &e.Target, &e.Owner, &e.Group} {
		*s = string(d.readBytes())
	}
	e.Kind = datafile.Kind(d.readNumber())
	e.Mode = uint32(d.readNumber())
	for _, n := range []*int64{&e.ModTime, &e.Size, &e.stamp.inode, &e.stamp.ctime, &e.offset, &e.room} {
		*n = d.readNumber()
	}
	e.hashes = d.readBytes()
	return e, d.err
}

// isUnchangedSince reports whether the stamps prove that the file has the content that was read for old.
func (e entry) isUnchangedSince(old entry) bool {
	return e.stamp != stamp{} && e.stamp == old.stamp && e.Entry == old.Entry
}

// blockSize grows with the file, to keep the hashes small. A file that crosses a threshold is sent whole once.
func (e entry) blockSize() int64 {
	switch {
	case e.Size <= 1<<30:
		return pageSize
	case e.Size <= 16<<30:
		return 32 << 10
	case e.Size <= 128<<30:
		return 256 << 10
	}
	return bufferSize
}

func (e entry) countBlocks() int64 { return (e.Size + e.blockSize() - 1) / e.blockSize() }

// hasBlock reports whether block number n of the file has the hash.
func (e entry) hasBlock(n int64, hash [hashSize]byte) bool {
	return n*hashSize < int64(len(e.hashes)) && bytes.HasPrefix(e.hashes[n*hashSize:], hash[:])
}

// hashBlock returns the XXH64 and the CRC-32 of a block. Like rsync's hashes, they reveal changes and damage, but not
// deliberate collisions. Visitors wait while a move hashes the database, and SHA-256 can take over a second for 200 MB.
func hashBlock(block []byte) (hash [hashSize]byte) {
	binary.BigEndian.PutUint64(hash[:], xxhash.Sum64(block))
	binary.BigEndian.PutUint32(hash[8:], crc32.ChecksumIEEE(block))
	return hash
}

func isZero(b []byte) bool { return len(b) == 0 || b[0] == 0 && bytes.Equal(b[1:], b[:len(b)-1]) }

var buffers = sync.Pool{New: func() any { return new([bufferSize]byte) }}

// A visitor receives a part of a file, which it must not retain.
type visitor func(offset int64, data []byte) error

// readParts passes size bytes of r to visit, in parts of bufferSize. If r ends early, as a live file may, zeros take
// the place of the rest.
func readParts(ctx context.Context, r io.Reader, size int64, visit visitor) error {
	buffer := buffers.Get().(*[bufferSize]byte)
	defer buffers.Put(buffer)
	for offset := int64(0); offset < size && ctx.Err() == nil; offset += bufferSize {
		data := buffer[:min(bufferSize, size-offset)]
		n, err := io.ReadFull(r, data)
		if err != nil && err != io.EOF && err != io.ErrUnexpectedEOF {
			return err
		}
		clear(data[n:])
		if err := visit(offset, data); err != nil {
			return err
		}
	}
	return context.Cause(ctx)
}

// splitBlocks returns a visitor that passes the file's blocks to visit, with their numbers.
func (e entry) splitBlocks(visit func(n int64, block []byte) error) visitor {
	return func(offset int64, data []byte) error {
		n := offset / e.blockSize()
		for block := range slices.Chunk(data, int(e.blockSize())) {
			if err := visit(n, block); err != nil {
				return err
			}
			n++
		}
		return nil
	}
}

var errDiffers = errors.New("the content differs from its checksum")

// verifyPart is a visitor that compares a part of the file with the hashes.
func (e entry) verifyPart(offset int64, data []byte) error {
	return e.splitBlocks(func(n int64, block []byte) error {
		if !e.hasBlock(n, hashBlock(block)) {
			return errDiffers
		}
		return nil
	})(offset, data)
}
