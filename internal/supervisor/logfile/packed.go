package logfile

import (
	"compress/gzip"
	"errors"
	"fmt"
	"io"
	"os"
	"strings"
)

const (
	// maxPacked is how large a packed log may be, in bytes, when it is not packed.
	maxPacked = 1 << 30
	// keepPacked is how much of it is kept in memory.
	keepPacked = 8 << 20
)

// packed reads a file of gzip as if it was not packed. It goes through it from the beginning and keeps the end of what came by: who reads
// backwards makes it begin anew every keep bytes.
type packed struct {
	file   *os.File
	taken  int64 // how much of the file the stream has read
	keep   int
	stream *gzip.Reader // nil before the beginning
	kept   []byte
	at     int64 // the end of kept
	damage error // why it ends there, if it is damaged
	told   bool
}

// size goes to the end.
func (p *packed) size() (int64, error) {
	if p.reach(maxPacked+1) == nil {
		return 0, fmt.Errorf("it has more than %d MiB when it is unpacked", maxPacked>>20)
	}
	return p.at, nil
}

// ReadAt implements io.ReaderAt, for one caller at a time.
func (p *packed) ReadAt(to []byte, offset int64) (int, error) {
	if offset < p.at-int64(len(p.kept)) {
		p.stream = nil
		p.kept = p.kept[:0]
		p.at = 0
	}
	_ = p.reach(offset + int64(len(to))) // io.EOF shows below
	from := offset - (p.at - int64(len(p.kept)))
	if from > int64(len(p.kept)) {
		return 0, io.EOF
	}
	n := copy(to, p.kept[from:])
	if n < len(to) {
		return n, io.EOF
	}
	return n, nil
}

// reach goes on up to an offset; io.EOF tells that there is less. A file that is damaged ends there.
func (p *packed) reach(offset int64) (err error) {
	if p.stream == nil {
		p.taken = 0
		p.stream, err = gzip.NewReader((*feed)(p))
		if err != nil {
			p.stream = nil
		}
	}
	for err == nil && p.at < offset {
		if len(p.kept) >= p.keep+1<<20 {
			p.kept = p.kept[:copy(p.kept, p.kept[len(p.kept)-p.keep:])]
		}
		if cap(p.kept)-len(p.kept) < block {
			p.kept = append(make([]byte, 0, min(2*cap(p.kept)+2*block, p.keep+1<<20+block)), p.kept...)
		}
		var n int
		n, err = p.stream.Read(p.kept[len(p.kept) : len(p.kept)+block])
		p.kept = p.kept[:len(p.kept)+n]
		p.at += int64(n)
	}
	if err == nil {
		return nil
	}
	if err != io.EOF {
		p.damage = err
	}
	return io.EOF
}

// tellDamage yields, once, why a packed file is not whole. It returns false when the caller wants no more.
func (c *Content) tellDamage(yield func(Line, error) bool) bool {
	p, ok := c.ReaderAt.(*packed)
	if !ok || p.damage == nil || p.told {
		return true
	}
	p.told = true
	name := c.file.Name()
	if _, err := os.Stat(strings.TrimSuffix(name, ".gz")); err == nil && errors.Is(p.damage, io.ErrUnexpectedEOF) {
		return true // gzip is writing it
	}
	return yield(Line{}, fmt.Errorf("%s: %w", name, p.damage))
}

// rest makes it small, until it gets the file again and is read from an offset on.
func (p *packed) rest(offset int64) {
	p.file = nil
	p.kept = append([]byte(nil), p.kept[min(max(int64(len(p.kept))-(p.at-offset), 0), int64(len(p.kept))):]...)
}

// feed is what the stream reads: a file that may be closed and opened in between.
type feed packed

func (f *feed) Read(to []byte) (int, error) {
	n, err := f.file.ReadAt(to, f.taken)
	f.taken += int64(n)
	return n, err
}
