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
	// maxUncompressed is the maximum size in bytes of a compressed log file after decompression.
	maxUncompressed = 1 << 30
	// gzipWindow is how many decompressed bytes a gzipReader keeps in memory by default.
	gzipWindow = 8 << 20
)

// gzipReader provides random access to the content of a gzip file. It decompresses from the start and keeps a
// window of the most recent bytes. Reading backwards restarts decompression once per window.
type gzipReader struct {
	file *os.File
	// fileOffset is how many compressed bytes the stream has consumed.
	fileOffset int64
	windowSize int
	// stream is nil until decompression starts.
	stream *gzip.Reader
	window []byte
	// at is the uncompressed offset of the end of the window.
	at int64
	// damage is the error that ended decompression early, or nil.
	damage           error
	isDamageReported bool
}

// size decompresses the whole file and returns its uncompressed size.
func (p *gzipReader) size() (int64, error) {
	if p.advanceTo(maxUncompressed+1) == nil {
		return 0, fmt.Errorf("it has more than %d MiB when it is unpacked", maxUncompressed>>20)
	}
	return p.at, nil
}

// ReadAt implements io.ReaderAt, but is not safe for concurrent use.
func (p *gzipReader) ReadAt(to []byte, offset int64) (int, error) {
	if offset < p.at-int64(len(p.window)) {
		p.stream = nil
		p.window = p.window[:0]
		p.at = 0
	}
	// The length checks below detect the end of the file.
	_ = p.advanceTo(offset + int64(len(to)))
	from := offset - (p.at - int64(len(p.window)))
	if from > int64(len(p.window)) {
		return 0, io.EOF
	}
	n := copy(to, p.window[from:])
	if n < len(to) {
		return n, io.EOF
	}
	return n, nil
}

// advanceTo decompresses up to an offset. It returns io.EOF if the file ends, or is damaged, before that
// offset.
func (p *gzipReader) advanceTo(offset int64) (err error) {
	if p.stream == nil {
		p.fileOffset = 0
		p.stream, err = gzip.NewReader((*gzipSource)(p))
		if err != nil {
			p.stream = nil
		}
	}
	for err == nil && p.at < offset {
		if len(p.window) >= p.windowSize+1<<20 {
			p.window = p.window[:copy(p.window, p.window[len(p.window)-p.windowSize:])]
		}
		if cap(p.window)-len(p.window) < blockSize {
			p.window = append(make([]byte, 0, min(2*cap(p.window)+2*blockSize, p.windowSize+1<<20+blockSize)),
				p.window...)
		}
		var n int
		n, err = p.stream.Read(p.window[len(p.window) : len(p.window)+blockSize])
		p.window = p.window[:len(p.window)+n]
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

// isDamaged reports whether decompression has ended before the end of the file.
func (c *Content) isDamaged() bool {
	p, ok := c.ReaderAt.(*gzipReader)
	return ok && p.damage != nil
}

// reportDamage yields the decompression error of a damaged file, once. It returns false if yield asked to stop.
func (c *Content) reportDamage(yield func(error) bool) bool {
	p, ok := c.ReaderAt.(*gzipReader)
	if !ok || p.damage == nil || p.isDamageReported {
		return true
	}
	p.isDamageReported = true
	name := c.file.Name()
	if _, err := os.Stat(strings.TrimSuffix(name, ".gz")); err == nil && errors.Is(p.damage, io.ErrUnexpectedEOF) {
		// The original still exists, so gzip is probably still writing the compressed file.
		return true
	}
	return yield(fmt.Errorf("%s: %w", name, p.damage))
}

// suspend drops the file and the buffered data before offset. Reading can resume at offset once p.file is set
// again.
func (p *gzipReader) suspend(offset int64) {
	p.file = nil
	p.window = append([]byte(nil), p.window[min(max(int64(len(p.window))-(p.at-offset), 0), int64(len(p.window))):]...)
}

// gzipSource feeds the decompressor. It tracks its own offset, so the file can be closed and reopened between
// reads.
type gzipSource gzipReader

func (f *gzipSource) Read(to []byte) (int, error) {
	n, err := f.file.ReadAt(to, f.fileOffset)
	f.fileOffset += int64(n)
	return n, err
}
