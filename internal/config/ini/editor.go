package ini

import (
	"cmp"
	"errors"
	"slices"
	"strings"

	"golang.org/x/text/encoding"
	utf "golang.org/x/text/encoding/unicode"

	"github.com/supvisors/supvisors/internal/lib/textfile"
)

// Written is a lossless representation of a configuration file, for editing. Unlike a Document, it preserves
// comments, layout, encoding and line endings.
type Written struct {
	Lines    []Line
	Sections []Span

	// wide is the UTF-16 encoding of the file, or nil if the file is not in UTF-16.
	wide encoding.Encoding
}

// Line is one line of a file. Code and Comment together are its text, with U+FFFD for bytes that are not UTF-8.
type Line struct {
	Code, Comment string
	Header        bool
	// Key is the name of the option that the line begins or continues, or empty.
	Key       string
	Continues bool

	// mark, raw and end hold the original bytes of the line: its byte-order mark, text and line ending.
	mark, raw, end string
}

// Span is the range Lines[From:To] that one section occupies. It includes the comments directly below the last
// option, unless the next header follows them immediately.
type Span struct {
	Name     string
	From, To int
}

// ReadWritten splits a file into lines and sections. It tolerates lines with syntax errors, and all that ParseStored
// tolerates.
func ReadWritten(data []byte) (*Written, error) {
	w, text := &Written{}, addMissingMark(string(data))
	switch {
	case strings.HasPrefix(text, littleEndianMark):
		w.wide = utf.UTF16(utf.LittleEndian, utf.UseBOM)
	case strings.HasPrefix(text, bigEndianMark):
		w.wide = utf.UTF16(utf.BigEndian, utf.UseBOM)
	}
	if w.wide != nil { // In UTF-8, each line keeps its own mark.
		var err error
		text, err = textfile.Decode("", text)
		if errors.Is(err, textfile.ErrDamaged) {
			return nil, errors.New("it begins as UTF-16, but is damaged: save it as UTF-8")
		}
	}
	l := &lexer{doc: &Document{only: func(string) bool { return false }}}
	for text != "" {
		var line Line
		line, text = cutLine(text)
		w.Lines = append(w.Lines, line)
		w.classify(l)
	}
	for i := range w.Sections {
		s := &w.Sections[i]
		to := s.To
		for to < len(w.Lines) && w.Lines[to].Comment != "" && strip(w.Lines[to].Code) == "" {
			to++
		}
		if to == len(w.Lines) || !w.Lines[to].Header {
			s.To = to
		}
	}
	return w, nil
}

func cutLine(text string) (line Line, rest string) {
	if strings.HasPrefix(text, byteOrderMark) {
		line.mark = byteOrderMark
		text = text[len(byteOrderMark):]
	}
	line.raw = text
	if at := strings.IndexAny(text, "\r\n"); at >= 0 {
		line.raw = text[:at]
		line.end = text[at : at+1]
		if strings.HasPrefix(text[at:], "\r\n") {
			line.end = "\r\n"
		}
	}
	line.Code, line.Comment = cutComment(strings.ToValidUTF8(line.raw, "\ufffd"))
	return line, text[len(line.raw)+len(line.end):]
}

func cutComment(line string) (code, comment string) {
	if at := commentStart(line); at >= 0 {
		return line[:at], line[at:]
	}
	return line, ""
}

// classify passes the most recent line to the lexer, and records whether it is a header, an option or a
// continuation.
func (w *Written) classify(l *lexer) {
	n := len(w.Lines)
	line := &w.Lines[n-1]
	text := strip(line.Code)
	if text == "" {
		return
	}
	line.Continues = l.current != nil && indentation(line.raw) > l.indent
	bad := len(l.bad)
	name, isHeader := parseHeader(text)
	line.Header = isHeader && !line.Continues
	switch {
	case line.Header:
		l.section = name
		l.current = nil
		w.Sections = append(w.Sections, Span{Name: name, From: n - 1})
	case !l.parseLine(line.Code+line.Comment, n):
		return
	case len(l.bad) == bad:
		if !line.Continues {
			l.current.key = strings.ToLower(strip(text[:strings.IndexAny(text, "=:")]))
		}
		line.Key = l.current.key
	}
	w.Sections[len(w.Sections)-1].To = n
}

// Text returns the lines of a section, each with "\n" at its end.
func (w *Written) Text(s Span) string {
	var b strings.Builder
	for _, line := range w.Lines[s.From:s.To] {
		b.WriteString(line.Code + line.Comment + "\n")
	}
	return b.String()
}

// Replace returns the file's bytes with the span replaced by text. Unchanged lines keep their original bytes.
// New lines use the line ending of the file's first line.
func (w *Written) Replace(s Span, text string) ([]byte, error) {
	end := "\n"
	if len(w.Lines) > 0 {
		end = cmp.Or(w.Lines[0].end, end)
	}
	old := map[string][]Line{}
	for _, line := range w.Lines[s.From:s.To] {
		shown := line.Code + line.Comment
		old[shown] = append(old[shown], Line{raw: line.raw, end: cmp.Or(line.end, end)})
	}
	var fresh []Line
	for shown := range strings.Lines(universalNewlines(text)) {
		shown = strings.TrimSuffix(shown, "\n")
		if same := old[shown]; len(same) > 0 {
			fresh = append(fresh, same[0])
			old[shown] = same[1:]
		} else {
			fresh = append(fresh, Line{raw: shown, end: end})
		}
	}
	if s.From < s.To {
		if s.To == len(w.Lines) && w.Lines[s.To-1].end == "" && len(fresh) > 0 {
			fresh[len(fresh)-1].end = ""
		}
		fresh = slices.Insert(fresh, 0, Line{mark: w.Lines[s.From].mark})
	}
	var data []byte
	for _, line := range slices.Concat(w.Lines[:s.From], fresh, w.Lines[s.To:]) {
		data = append(data, line.mark+line.raw+line.end...)
	}
	if w.wide != nil {
		return w.wide.NewEncoder().Bytes(data)
	}
	return data, nil
}
