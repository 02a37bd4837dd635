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
	if screen := console.ScreenOf(to); screen != nil && screen.CanRedraw {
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
		p.show(fmt.Sprintf("sent %s: %s", p.name, FormatMegabytes(p.sent)))
		p.isDone = true
	case err == nil && !time.Now().Before(p.due):
		text := fmt.Sprintf("sending %s: %s", p.name, FormatMegabytes(p.sent))
		if p.size > 0 {
			text += fmt.Sprintf(" of %s (%d%%)", FormatMegabytes(p.size), 100*p.sent/p.size)
		}
		p.show(text)
		if !p.inPlace {
			p.interval *= 3
		}
		p.due = time.Now().Add(p.interval)
	}
	return n, err
}

// FormatMegabytes formats a size in MB, the unit that scripts expect. A small size is rounded up to whole kilobytes, so
// that it does not look empty.
func FormatMegabytes(bytes int64) string {
	if bytes < 100_000 {
		return fmt.Sprintf("0.%03d MB", (bytes+999)/1000)
	}
	return fmt.Sprintf("%.1f MB", float64(bytes)/1e6)
}

func (p *ProgressReader) show(text string) {
	p.hasShown = true
	if p.inPlace {
		console.ReplaceLine(p.to, text)
	} else {
		fmt.Fprintln(p.to, text)
	}
}

// Finish ends the progress reports, erases them from a terminal, and returns the number of bytes read. It must also be
// called after a failed upload.
func (p *ProgressReader) Finish() int64 {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.inPlace && p.hasShown {
		console.ReplaceLine(p.to, "")
	}
	p.isDone = true
	return p.sent
}
