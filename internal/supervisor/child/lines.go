package child

import (
	"bytes"
	"time"

	"github.com/supvisors/supvisors/internal/supervisor/logfile"
)

// SavedLine is an incomplete line of output.
type SavedLine struct {
	// Time is when the first chunk of the line was read.
	Time time.Time `json:"time"`
	Text []byte    `json:"text"`
}

// lineSplitter assembles chunks of output into lines. It splits a line that exceeds logfile.MaxLine bytes
// across chunks.
type lineSplitter struct {
	// emit receives each line without its line ending. The slice is valid only during the call.
	emit func(at time.Time, line []byte)
	// partial is the incomplete last line. Its Text is empty if there is none.
	partial SavedLine
}

// consume emits the lines that data completes, and returns the time of those that begin in it.
func (l *lineSplitter) consume(data []byte) time.Time {
	now := time.Now()
	for len(data) > 0 {
		piece, rest, ended := bytes.Cut(data, []byte("\n"))
		data = rest
		// In the common case, the whole line is in this chunk and needs no copy.
		if ended && len(l.partial.Text) == 0 {
			l.emit(now, bytes.TrimSuffix(piece, []byte("\r")))
			continue
		}
		if len(l.partial.Text) == 0 {
			l.partial.Time = now
		}
		l.partial.Text = append(l.partial.Text, piece...)
		for text := l.partial.Text; len(text) > logfile.MaxLine; text = l.partial.Text {
			l.emit(l.partial.Time, text[:logfile.MaxLine])
			l.partial.Text = append(text[:0], text[logfile.MaxLine:]...)
		}
		if ended {
			l.end()
		}
	}
	return now
}

// end emits the incomplete last line, if there is one.
func (l *lineSplitter) end() {
	if len(l.partial.Text) > 0 {
		l.emit(l.partial.Time, bytes.TrimSuffix(l.partial.Text, []byte("\r")))
		l.partial = SavedLine{}
	}
}
