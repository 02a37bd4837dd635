package client

import (
	"fmt"
	"io"
	"os"
	"sync"
	"time"

	"github.com/supvisors/supvisors/internal/ctl/console"
)

const (
	// redrawInterval is the time between two updates of the progress on a terminal.
	redrawInterval = 200 * time.Millisecond
	// firstReport is the delay before the first progress line if the output is not a terminal. Each further
	// line waits three times as long as the previous line, so an hour takes seven lines.
	firstReport = 3 * time.Second
)

// ProgressReader reports how much of an upload has been read. A fast upload reports nothing.
type ProgressReader struct {
	from    io.Reader
	to      io.Writer
	name    string
	size    int64 // size is 0 if the length of the upload is unknown.
	inPlace bool

	// mu guards the fields below, because the HTTP transport may still call Read after the response has
	// arrived.
	mu       sync.Mutex
	sent     int64
	interval time.Duration
	due      time.Time
	hasShown bool
	isDone   bool
}

// NewProgressReader returns a reader that reads from from, and writes progress reports about the named file to to.
func NewProgressReader(from io.Reader, name string, to io.Writer) *ProgressReader {
	p := &ProgressReader{
		from:     from,
		to:       to,
		name:     console.Sanitize(name),
		size:     remainingSize(from),
		interval: firstReport,
	}
	if file, ok := to.(*os.File); ok && console.IsTerminal(file) {
		p.inPlace = true
		p.interval = redrawInterval
	}
	p.due = time.Now().Add(p.interval)
	return p
}

// remainingSize returns how much is left to read of a regular file or a section of one, and 0 for any other reader.
func remainingSize(r io.Reader) int64 {
	if section, ok := r.(*io.SectionReader); ok {
		offset, _ := section.Seek(0, io.SeekCurrent) // This call cannot fail.
		return section.Size() - offset
	}
	file, ok := r.(*os.File)
	if !ok {
		return 0
	}
	info, err := file.Stat()
	if err != nil || !info.Mode().IsRegular() {
		return 0
	}
	offset, _ := file.Seek(0, io.SeekCurrent) // Seek does not fail for a regular file.
	return max(info.Size()-offset, 0)
}

// Read implements io.Reader.
func (p *ProgressReader) Read(data []byte) (int, error) {
	n, err := p.from.Read(data)
	p.mu.Lock()
	defer p.mu.Unlock()
	p.sent += int64(n)
	switch {
	case p.isDone:
	case err == io.EOF && p.hasShown:
		p.show(fmt.Sprintf("sent %s: %.1f MB", p.name, megabytes(p.sent)))
		p.endLine()
	case err == nil && !time.Now().Before(p.due):
		text := fmt.Sprintf("sending %s: %.1f MB", p.name, megabytes(p.sent))
		if p.size > 0 {
			text += fmt.Sprintf(" of %.1f MB (%d%%)", megabytes(p.size), 100*p.sent/p.size)
		}
		p.show(text)
		if !p.inPlace {
			p.interval *= 3
		}
		p.due = time.Now().Add(p.interval)
	}
	return n, err
}

func megabytes(n int64) float64 { return float64(n) / 1e6 }

func (p *ProgressReader) show(text string) {
	const clearRest = "\x1b[K"
	p.hasShown = true
	if p.inPlace {
		fmt.Fprint(p.to, "\r", text, clearRest)
	} else {
		fmt.Fprintln(p.to, text)
	}
}

// Finish ends the progress reports. It must also be called after a failed upload.
func (p *ProgressReader) Finish() {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.endLine()
}

func (p *ProgressReader) endLine() {
	if p.inPlace && p.hasShown && !p.isDone {
		fmt.Fprintln(p.to)
	}
	p.isDone = true
}
