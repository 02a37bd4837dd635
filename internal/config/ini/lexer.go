package ini

import (
	"strings"
	"unicode"
	"unicode/utf8"
)

// lexer parses the text of one file into a Document. It follows the rules of Python's RawConfigParser with the
// inline comment prefixes ';' and '#', and allows duplicate sections, duplicate options and empty lines inside
// values.
type lexer struct {
	doc  *Document
	file string
	// section is the name of the current section. It is empty before the first header.
	section string
	// kept is true if the document stores the current section.
	kept bool
	// discarded is a placeholder for the current option in a section that is not stored.
	discarded option
	current   *option
	// indent is the indentation of the line that began the current option or section.
	indent  int
	options []*option
	bad     []BadLine
	// header is the line number of the current section header.
	header int
	// absent marks, by line number, the section headers that the Filter rejected.
	absent map[int]bool
}

// option is an option whose value may still grow by continuation lines.
type option struct {
	section, key string
	lines        []string
	pos          Position
	// header is the line number of the option's section header.
	header int
}

func (o *option) text() string { return strings.TrimRightFunc(strings.Join(o.lines, "\n"), isSpace) }

// lex parses text and adds it to the document. If some lines are invalid, the document keeps the valid options
// and the error is a *SyntaxError that lists the invalid lines.
func lex(doc *Document, file, text string) error {
	l := &lexer{doc: doc, file: file}
	if doc.admits != nil {
		l.absent = doc.admits.rejectedHeaders(file, text)
	}
	if err := l.parseLines(text); err != nil {
		return err
	}
	for _, o := range l.options {
		text := o.text()
		// Equal positions mean that the same file was included twice, which overrides nothing.
		if before, given := doc.positions[optionID{section: o.section, key: o.key}]; given && before != o.pos {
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
			doc.pendingHere = append(doc.pendingHere, optionID{section: o.section, key: o.key})
		}
	}
	if l.bad != nil {
		return &SyntaxError{File: file, Lines: l.bad}
	}
	return nil
}

func (l *lexer) parseLines(text string) error {
	line := 0
	for text := range strings.Lines(universalNewlines(text)) {
		line++
		if !l.parseLine(text, line) {
			return &SyntaxError{File: l.file, NoHeader: true, Lines: []BadLine{{Line: line, Text: text}}}
		}
	}
	return nil
}

// parseLine processes one line and reports whether parsing can continue. Text before the first section header
// stops it.
func (l *lexer) parseLine(line string, number int) bool {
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
	if name, ok := parseHeader(text); ok {
		l.section = name
		l.header = number
		l.current = nil
		l.kept = l.doc.keepsSection(name) && !l.absent[number]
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
			l.current = nil // Python treats this as a nameless option that cannot have continuation lines.
		}
		return true
	}
	// The option is discarded, but its continuation lines must still be recognized.
	if !l.kept {
		l.discarded.lines = l.discarded.lines[:0]
		l.current = &l.discarded
		return true
	}
	l.current = &option{section: l.section, key: key, lines: []string{strip(text[at+1:])}, pos: pos, header: l.header}
	l.options = append(l.options, l.current)
	return true
}

// parseHeader returns the name in a section header. The name extends to the last ']', and any text after it is
// ignored.
func parseHeader(text string) (string, bool) {
	end := strings.LastIndexByte(text, ']')
	if text[0] != '[' || end < 2 {
		return "", false
	}
	return text[1:end], true
}

// commentStart returns the offset of the comment in a line, or -1. Like Python, it searches in rounds for the
// next ';' and the next '#', and stops at the first round in which either follows white space. The leftmost
// comment character therefore does not always win.
func commentStart(line string) int {
	// Most lines contain no comment character.
	if strings.IndexByte(line, ';') < 0 && strings.IndexByte(line, '#') < 0 {
		return -1
	}
	if first := strings.TrimLeftFunc(line, isSpace); first != "" && (first[0] == ';' || first[0] == '#') {
		return 0
	}
	signs := [...]struct {
		char byte
		// next is the offset at which the search continues. It exceeds the line length when no occurrence is
		// left.
		next int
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

// isSpace matches Python's str.isspace: Unicode white space and the four ASCII separator characters.
func isSpace(r rune) bool { return unicode.IsSpace(r) || 0x1c <= r && r <= 0x1f }

func strip(s string) string { return strings.TrimFunc(s, isSpace) }
