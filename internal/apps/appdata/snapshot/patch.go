package snapshot

import (
	"cmp"
	"context"
	"os"

	"golang.org/x/sys/unix"

	"github.com/supvisors/supvisors/internal/apps/appdata/snapshot/datafile"
)

// A patch applies the instructions of one pass to a store, and derives the next index.
type patch struct {
	store *store
	base  *store  // base holds the known files. If it is nil, store holds them.
	known *cursor // known reads the previous index.
	next  *indexWriter

	// These fields describe the file that receives blocks. file is nil if there is none.
	file    *os.File
	current entry
	oldSize int64
	// pending collects consecutive blocks for one write at pendingOffset.
	pending       []byte
	pendingOffset int64
}

func (p *patch) close() {
	if p == nil {
		return
	}
	p.next.close()
	if p.file != nil {
		p.file.Close()
	}
}

// seek keeps the entries before path, and returns the previous entry at path.
func (p *patch) seek(ctx context.Context, path string) (entry, error) {
	if err := p.endFile(); err != nil {
		return entry{}, err
	}
	return p.known.seek(path, func(e entry) error { return p.keepEntry(ctx, e) })
}

func (p *patch) keepEntry(ctx context.Context, e entry) error {
	switch err := cmp.Or(ctx.Err(), p.next.write(e)); {
	case err != nil, p.base == nil:
		return err
	case e.Kind == datafile.Dir:
		return p.store.makeDir(e.Path)
	case e.Kind == datafile.File:
		return p.store.linkFrom(ctx, p.base, e)
	}
	return nil
}

func (p *patch) deleteEntry(ctx context.Context, path string) error {
	old, err := p.seek(ctx, path)
	if err != nil || old.Path == "" {
		return cmp.Or(err, errMalformed)
	}
	return p.store.remove(path)
}

func (p *patch) putEntry(ctx context.Context, r record) error {
	e, err := decodeEntry(r)
	if err != nil || e.Size > maxSentFile {
		return errMalformed
	}
	old, err := p.seek(ctx, e.Path)
	if err != nil {
		return err
	}
	// The index gets a file only after its blocks, but the path must be checked now.
	trial := p.next.Tree
	if err := trial.Add(e.Entry); err != nil {
		return err
	}
	if old.Path != "" && old.Kind != e.Kind {
		if err := p.store.remove(e.Path); err != nil {
			return err
		}
	}
	switch e.Kind {
	case datafile.File:
		return p.beginFile(ctx, e, old)
	case datafile.Dir:
		if err := p.store.makeDir(e.Path); err != nil {
			return err
		}
	}
	return p.next.write(e)
}

func (p *patch) beginFile(ctx context.Context, e, old entry) (err error) {
	if old.Kind == datafile.File {
		if err := p.unshare(ctx, old); err != nil {
			return err
		}
	}
	p.file, err = p.store.openForWriting(e.Path, max(0, e.Size-old.Size))
	if err != nil {
		return err
	}
	e.hashes = make([]byte, e.countBlocks()*hashSize)
	copy(e.hashes, old.hashes)
	p.current, p.oldSize = e, old.Size
	return p.file.Truncate(e.Size)
}

// unshare gives the store its own instance of a known file, so that writing to it cannot change another copy.
func (p *patch) unshare(ctx context.Context, old entry) error {
	if p.base != nil {
		return p.store.copyFrom(ctx, p.base, old)
	}
	shared, err := p.store.data.Open(old.Path)
	if err != nil {
		return err
	}
	defer shared.Close()
	var stat unix.Stat_t
	if err := unix.Fstat(int(shared.Fd()), &stat); err != nil || stat.Nlink == 1 {
		return err
	}
	// An earlier pass has linked the file from the base.
	if err := p.store.remove(old.Path); err != nil {
		return err
	}
	own, err := p.store.openForWriting(old.Path, old.Size)
	if err != nil {
		return err
	}
	err = readParts(ctx, shared, old.Size, writeSparsely(own))
	return cmp.Or(err, own.Close())
}

func (p *patch) writeBlock(n int64, block []byte) error {
	e := &p.current
	if p.file == nil || n < 0 || n >= e.countBlocks() {
		return errMalformed
	}
	offset := n * e.blockSize()
	size := min(e.blockSize(), e.Size-offset)
	isHole := len(block) == 0 && offset >= p.oldSize
	if len(block) == 0 {
		block = make([]byte, size)
	}
	if int64(len(block)) != size {
		return errMalformed
	}
	hash := hashBlock(block)
	copy(e.hashes[n*hashSize:], hash[:])
	if isHole {
		return nil
	}
	if offset != p.pendingOffset+int64(len(p.pending)) || len(p.pending) >= bufferSize {
		if err := p.flush(); err != nil {
			return err
		}
		p.pendingOffset = offset
	}
	p.pending = append(p.pending, block...)
	return nil
}

func (p *patch) flush() error {
	_, err := p.file.WriteAt(p.pending, p.pendingOffset)
	p.pending = p.pending[:0]
	return err
}

func (p *patch) endFile() error {
	if p.file == nil {
		return nil
	}
	err := cmp.Or(p.flush(), p.file.Close(), p.next.write(p.current))
	p.file = nil
	return err
}

// finish keeps the remaining entries, and returns the next index.
func (p *patch) finish(ctx context.Context) (index, error) {
	if err := p.endFile(); err != nil {
		return index{}, err
	}
	if err := p.known.drain(func(e entry) error { return p.keepEntry(ctx, e) }); err != nil {
		return index{}, err
	}
	return p.next.finish()
}
