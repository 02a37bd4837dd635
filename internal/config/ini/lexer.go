package ini

import (
	"strings"
	"unicode"
	"unicode/utf8"
)

// lexer turns the text of one file into sections and options of a Document. Its rules are those of RawConfigParser with the
// inline comment prefixes ';' and '#', duplicate sections and options allowed, and empty lines allowed inside values.
type lexer struct {
	doc     *Document
	file    string
	section string // "" before the first header
	kept    bool   // the section is wanted
	passed  option // the last one of a section that is not
	current *option
	indent  int // of the line that began the current option or section
	options []*option
	bad     []BadLine
	header  int          // the line of the current section
	absent  map[int]bool // the lines of the headers that are passed over with their options
}

// option is an option whose value may still grow by continuation lines.
type option struct {
	section, key string
	lines        []string
	pos          Position
	header       int // the line of its section
}

func (o *option) text() string { return strings.TrimRightFunc(strings.Join(o.lines, "\n"), isSpace) }

// lex adds the text to the document. When a line cannot be understood the document keeps what was good and the error is a
// *SyntaxError with all bad lines.
func lex(doc *Document, file, text string) error {
	l := &lexer{doc: doc, file: file}
	if doc.admits != nil {
		l.absent = doc.admits.absent(file, text)
	}
	if err := l.lines(text); err != nil {
		return err
	}
	for _, o := range l.options {
		text := o.text()
		if before, given := doc.places[place{section: o.section, key: o.key}]; given && before != o.pos { // a file may be included twice
			doc.Replaced = append(doc.Replaced, Replaced{
				Section: o.section,
				Key:     o.key,
				Pos:     before,
				By:      o.pos,
				Same:    doc.file.Section(o.section).Key(o.key).Value() == text,
			})
		}
		doc.set(o.section, o.key, text, o.pos)
		if strings.Contains(text, formatHere) {
			doc.here = append(doc.here, place{section: o.section, key: o.key})
		}
	}
	if l.bad != nil {
		return &SyntaxError{File: file, Lines: l.bad}
	}
	return nil
}

func (l *lexer) lines(text string) error {
	line := 0
	for text := range strings.Lines(universalNewlines(text)) {
		line++
		if !l.line(text, line) {
			return &SyntaxError{File: l.file, NoHeader: true, Lines: []BadLine{{Line: line, Text: text}}}
		}
	}
	return nil
}

// line takes the next line and reports whether reading can go on: it cannot after text outside any section.
func (l *lexer) line(line string, number int) bool {
	comment := commentStart(line)
	body := line
	if comment >= 0 {
		body = line[:comment]
	}
	text := strip(body)
	if text == "" {
		// An empty line belongs to the value before it; a line that only has a comment does not.
		if comment < 0 && l.current != nil {
			l.current.lines = append(l.current.lines, "")
		}
		return true
	}
	indent := indentation(line)
	if l.current != nil && indent > l.indent {
		l.current.lines = append(l.current.lines, text)
		return true
	}
	l.indent = indent
	pos := Position{File: l.file, Line: number}
	if name, ok := header(text); ok {
		l.section, l.header, l.current, l.kept = name, number, nil, l.doc.keeps(name) && !l.absent[number]
		if l.kept {
			l.doc.addSection(name, pos)
		}
		return true
	}
	if l.section == "" {
		return false
	}
	at := strings.IndexAny(text, "=:")
	key := ""
	if at >= 0 {
		key = strings.ToLower(strip(text[:at]))
	}
	if key == "" {
		l.bad = append(l.bad, BadLine{Line: number, Text: line})
		if at >= 0 {
			l.current = nil // Python takes it as an option without a name, which no line continues
		}
		return true
	}
	if !l.kept { // it only matters what continues it
		l.passed.lines = l.passed.lines[:0]
		l.current = &l.passed
		return true
	}
	l.current = &option{section: l.section, key: key, lines: []string{strip(text[at+1:])}, pos: pos, header: l.header}
	l.options = append(l.options, l.current)
	return true
}

// header returns the name in a section header: all up to the last bracket. What follows that bracket is ignored.
func header(text string) (string, bool) {
	end := strings.LastIndexByte(text, ']')
	if text[0] != '[' || end < 2 {
		return "", false
	}
	return text[1:end], true
}

// commentStart returns where a comment begins in the line, -1 for none. Python looks for the next ';' and the next '#' in
// rounds and stops at the first round in which one of them follows a blank, so the first comment sign does not always win.
func commentStart(line string) int {
	if strings.IndexByte(line, ';') < 0 && strings.IndexByte(line, '#') < 0 { // nearly always
		return -1
	}
	if first := strings.TrimLeftFunc(line, isSpace); first != "" && (first[0] == ';' || first[0] == '#') {
		return 0
	}
	signs := [...]struct {
		char byte
		next int // where the search goes on, beyond the end when there is none left
	}{{char: ';', next: 0}, {char: '#', next: 0}}
	for {
		start, found := -1, false
		for i := range signs {
			s := &signs[i]
			if s.next > len(line) {
				continue
			}
			offset := strings.IndexByte(line[s.next:], s.char)
			if offset < 0 {
				s.next = len(line) + 1
				continue
			}
			at := s.next + offset
			s.next = at + 1
			found = true
			if afterBlank(line, at) && (start < 0 || at < start) {
				start = at
			}
		}
		if start >= 0 || !found {
			return start
		}
	}
}

func afterBlank(line string, at int) bool {
	before, _ := utf8.DecodeLastRuneInString(line[:at])
	return at == 0 || isSpace(before)
}

// indentation counts the characters before the first one that is not blank.
func indentation(line string) int {
	blank := len(line) - len(strings.TrimLeftFunc(line, isSpace))
	return utf8.RuneCountInString(line[:blank])
}

func universalNewlines(text string) string {
	return strings.ReplaceAll(strings.ReplaceAll(text, "\r\n", "\n"), "\r", "\n")
}

// isSpace is Python's str.isspace: Unicode white space and the four separators of ASCII.
func isSpace(r rune) bool { return unicode.IsSpace(r) || 0x1c <= r && r <= 0x1f }

func strip(s string) string { return strings.TrimFunc(s, isSpace) }
