package child

import (
	"bytes"
	"io"
)

// maxPartialLine is how many bytes of an incomplete line are buffered before they are printed anyway.
const maxPartialLine = 64 << 10

// linePrinter writes complete lines, each prefixed with the process name, to a writer that several processes
// share.
type linePrinter struct {
	out  io.Writer
	name string
	// partial buffers the incomplete last line.
	partial []byte
	// isMidLine is true if the last chunk did not end with a newline. Only the actor accesses it.
	isMidLine bool
}

func (p *linePrinter) Write(data []byte) (int, error) {
	p.partial = append(p.partial, data...)
	end := bytes.LastIndexByte(p.partial, '\n') + 1
	if end == 0 && len(p.partial) < maxPartialLine {
		return len(data), nil
	}
	if end == 0 {
		p.partial = append(p.partial, '\n')
		end = len(p.partial)
	}
	var text []byte
	for line := range bytes.Lines(p.partial[:end]) {
		text = append(append(append(text, p.name...), " | "...), line...)
	}
	p.partial = append([]byte(nil), p.partial[end:]...)
	_, err := p.out.Write(text)
	return len(data), err
}
