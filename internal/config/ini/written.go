package ini

import (
	"cmp"
	"errors"
	"slices"
	"strings"
	"unicode/utf8"

	"golang.org/x/text/encoding"
	"golang.org/x/text/encoding/charmap"
	utf "golang.org/x/text/encoding/unicode"
)

// Written is a file as its author wrote it. It keeps what a Document drops: comments, layout, encoding and line ends.
type Written struct {
	Lines    []Line
	Sections []Span

	wide encoding.Encoding // nil unless the file is in UTF-16
	page encoding.Encoding // of the comments; nil for UTF-8
}

// Line is one line of a file. Code and Comment together are its text, in UTF-8.
type Line struct {
	Code, Comment string
	Header        bool
	Key           string // the option that the line begins or continues; "" for none
	Continues     bool

	mark, raw, end string // its bytes: a byte-order mark, the text, the line end
}

// Span is the place of one section, Lines[From:To]. It includes the comments directly below the last option, unless they touch the next header.
type Span struct {
	Name     string
	From, To int
}

// ReadWritten splits a file into lines and sections. Lines with mistakes are no error.
func ReadWritten(data []byte) (*Written, error) {
	w, text := &Written{}, string(data)
	if order, wide := utf16Order(text); wide {
		w.wide = utf.UTF16(order, utf.IgnoreBOM)
		var err error
		text, err = w.wide.NewDecoder().String(text)
		if err != nil || strings.ContainsRune(text, utf8.RuneError) {
			return nil, errors.New("it begins as UTF-16, but is damaged: save it as UTF-8")
		}
	}
	if !utf8.ValidString(text) {
		w.page = likelyPage(text)
	}
	l := &lexer{doc: &Document{only: func(string) bool { return false }}}
	for text != "" {
		var line Line
		line, text = w.cutLine(text)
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

// likelyPage returns the code page of a text that is not in UTF-8. Latin-1 can show any bytes.
func likelyPage(text string) encoding.Encoding {
	for _, c := range codePages {
		if all, err := c.page.NewDecoder().String(text); err == nil && c.looksWritten(all) {
			return c.page
		}
	}
	return charmap.ISO8859_1
}

func (w *Written) cutLine(text string) (line Line, rest string) {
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
	line.Code, line.Comment = cutComment(line.raw)
	for _, part := range []*string{&line.Code, &line.Comment} {
		if !utf8.ValidString(*part) {
			*part, _ = w.page.NewDecoder().String(*part) // a decoder replaces what it cannot read
		}
	}
	return line, text[len(line.raw)+len(line.end):]
}

func cutComment(line string) (code, comment string) {
	if at := commentStart(line); at >= 0 {
		return line[:at], line[at:]
	}
	return line, ""
}

// classify gives the last line to the lexer, and notes what the lexer takes it for.
func (w *Written) classify(l *lexer) {
	n := len(w.Lines)
	line := &w.Lines[n-1]
	text := strip(line.Code)
	if text == "" {
		return
	}
	line.Continues = l.current != nil && indentation(line.raw) > l.indent
	bad := len(l.bad)
	name, isHeader := header(text)
	line.Header = isHeader && !line.Continues
	switch {
	case line.Header:
		l.section = name
		l.current = nil
		w.Sections = append(w.Sections, Span{Name: name, From: n - 1})
	case !l.line(line.Code+line.Comment, n): // not raw: in a code page, "]" can be the second byte of a character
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

// Replace returns the bytes of the file with a text in place of a span. Lines that stay the same keep their bytes. New lines get the line end of the
// first line of the file, and new comments its code page if they fit into it.
func (w *Written) Replace(s Span, text string) ([]byte, error) {
	end := "\n"
	if len(w.Lines) > 0 {
		end = cmp.Or(w.Lines[0].end, end)
	}
	old := map[string][]Line{}
	for _, line := range w.Lines[s.From:s.To] {
		if shown := line.Code + line.Comment; strings.HasPrefix(line.raw, line.Code) { // else the daemon refuses its bytes
			old[shown] = append(old[shown], Line{raw: line.raw, end: cmp.Or(line.end, end)})
		}
	}
	var fresh []Line
	for shown := range strings.Lines(universalNewlines(text)) {
		shown = strings.TrimSuffix(shown, "\n")
		if same := old[shown]; len(same) > 0 {
			fresh = append(fresh, same[0])
			old[shown] = same[1:]
		} else {
			fresh = append(fresh, Line{raw: w.encode(shown), end: end})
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

// encode returns the bytes of a new line. Only a comment may be in a code page.
func (w *Written) encode(line string) string {
	if w.page != nil {
		code, comment := cutComment(line)
		if encoded, err := w.page.NewEncoder().String(comment); err == nil {
			return code + encoded
		}
	}
	return line
}
