package rpc

import (
	"bytes"
	"fmt"
	"strconv"
	"unicode/utf8"
)

// A SyntaxError reports why an XML-RPC document cannot be parsed, and where.
type SyntaxError struct {
	Offset int // Offset is the position of the error in the document, in bytes.
	Reason string
}

// Error implements error.
func (e *SyntaxError) Error() string {
	return fmt.Sprintf("xml-rpc document, byte %d: %s", e.Offset, e.Reason)
}

// tagKind distinguishes opening, self-closing and closing XML tags.
type tagKind int

const (
	openTag  tagKind = iota // An opening tag looks like <a>.
	emptyTag                // A self-closing tag looks like <a/>.
	closeTag                // A closing tag looks like </a>.
)

// A tag is one XML tag. Its name has no namespace prefix, and points into the document's buffer.
type tag struct {
	kind tagKind
	name []byte
}

// opens reports whether t is an opening or self-closing tag with the given name.
func (t tag) opens(name string) bool { return t.kind != closeTag && string(t.name) == name }

// A scanner parses one XML document, alternating between character data and tags. It supports the subset of XML
// that XML-RPC needs, and skips comments, processing instructions and attributes.
type scanner struct {
	buf []byte
	pos int
	// lenient makes the scanner keep control characters instead of rejecting them.
	lenient bool
	// scratch holds text that had to be unescaped, and so cannot be returned as a slice of buf.
	scratch []byte
	names   map[string]string
	// lastStruct is the most recently decoded struct. The next struct probably has the same member names.
	lastStruct Map
}

// textClass classifies a byte of character data by the special handling that it needs.
type textClass uint8

const (
	plainByte textClass = iota
	controlByte
	markupByte // The markup bytes are <, & and the carriage return.
)

var textClasses = func() (classes [256]textClass) {
	for c := range 0x20 {
		classes[c] = controlByte
	}
	classes['\t'], classes['\n'] = plainByte, plainByte
	classes['\r'], classes['<'], classes['&'] = markupByte, markupByte, markupByte
	return classes
}()

func (s *scanner) syntaxError(reason string) error {
	return &SyntaxError{Offset: s.pos, Reason: reason}
}

func (s *scanner) hasPrefix(prefix string) bool {
	return len(s.buf)-s.pos >= len(prefix) && string(s.buf[s.pos:s.pos+len(prefix)]) == prefix
}

// readText returns the unescaped character data up to the next tag. The slice is valid until the next call.
func (s *scanner) readText() ([]byte, error) {
	start := s.pos
	for s.pos < len(s.buf) && textClasses[s.buf[s.pos]] == plainByte {
		s.pos++
	}
	if s.pos+1 < len(s.buf) && s.buf[s.pos] == '<' && s.buf[s.pos+1] != '!' && s.buf[s.pos+1] != '?' {
		return s.buf[start:s.pos], nil
	}
	s.scratch = append(s.scratch[:0], s.buf[start:s.pos]...)
	for {
		if s.pos >= len(s.buf) {
			return nil, s.syntaxError("unexpected end")
		}
		c := s.buf[s.pos]
		switch {
		case c == '<':
			inside, err := s.consumeMarkup()
			if err != nil {
				return nil, err
			}
			if !inside {
				return s.scratch, nil
			}
		case c == '&':
			if err := s.readReference(); err != nil {
				return nil, err
			}
		case c == '\r':
			s.pos++
			if !s.hasPrefix("\n") {
				s.scratch = append(s.scratch, '\n')
			}
		case textClasses[c] == controlByte && !s.lenient:
			return nil, s.syntaxError("control character")
		default:
			s.scratch = append(s.scratch, c)
			s.pos++
		}
	}
}

// consumeMarkup handles a '<' in character data. It skips a comment or a processing instruction, or appends the
// text of a CDATA section to scratch, and returns true. At a tag it returns false and does not advance.
func (s *scanner) consumeMarkup() (bool, error) {
	switch {
	// Fast path: this is an ordinary tag.
	case s.pos+1 < len(s.buf) && s.buf[s.pos+1] != '!' && s.buf[s.pos+1] != '?':
		return false, nil
	case s.hasPrefix("<!--"):
		_, err := s.readDelimited("<!--", "-->")
		return true, err
	case s.hasPrefix("<![CDATA["):
		data, err := s.readDelimited("<![CDATA[", "]]>")
		if err != nil {
			return true, err
		}
		return true, s.appendCDATA(data)
	case s.hasPrefix("<?"):
		_, err := s.readDelimited("<?", "?>")
		return true, err
	case s.hasPrefix("<!DOCTYPE"):
		declaration, err := s.readDelimited("<!DOCTYPE", ">")
		if err != nil || !bytes.ContainsRune(declaration, '[') { // Without a bracket, it defines no entities.
			return true, err
		}
		fallthrough
	case s.hasPrefix("<!"):
		return true, s.syntaxError("document type definitions are refused")
	}
	return false, nil
}

// appendCDATA appends the content of a CDATA section to scratch, and normalizes its line endings.
func (s *scanner) appendCDATA(data []byte) error {
	for i, c := range data {
		switch {
		case c == '\r':
			if i+1 < len(data) && data[i+1] == '\n' {
				continue
			}
			c = '\n'
		case textClasses[c] == controlByte && !s.lenient:
			return s.syntaxError("control character")
		}
		s.scratch = append(s.scratch, c)
	}
	return nil
}

// readDelimited advances past the next closing delimiter, and returns the bytes between the two delimiters.
func (s *scanner) readDelimited(opening, closing string) ([]byte, error) {
	rest := s.buf[s.pos+len(opening):]
	n := bytes.Index(rest, []byte(closing))
	if n < 0 {
		return nil, s.syntaxError("unclosed " + opening)
	}
	s.pos += len(opening) + n + len(closing)
	return rest[:n], nil
}

// longestReference limits the length of a character reference in bytes. It leaves room for some leading zeros.
const longestReference = 16

// readReference consumes one character or entity reference, such as &amp;, and appends the character to
// scratch.
func (s *scanner) readReference() error {
	window := s.buf[s.pos+1 : min(len(s.buf), s.pos+longestReference)]
	n := bytes.IndexByte(window, ';')
	if n < 0 {
		return s.syntaxError("unclosed reference")
	}
	name := string(window[:n])
	r, ok := entities[name]
	if !ok && len(name) > 1 && name[0] == '#' {
		r, ok = s.parseCharacterCode(name[1:])
	}
	if !ok {
		return s.syntaxError("unknown reference")
	}
	s.scratch = utf8.AppendRune(s.scratch, r)
	s.pos += n + 2
	return nil
}

var entities = map[string]rune{"lt": '<', "gt": '>', "amp": '&', "apos": '\'', "quot": '"'}

// parseCharacterCode parses the decimal or hexadecimal number in a character reference such as &#13;.
func (s *scanner) parseCharacterCode(digits string) (rune, bool) {
	base := 10
	if digits[0] == 'x' {
		base = 16
		digits = digits[1:]
	}
	n, err := strconv.ParseUint(digits, base, 21)
	if err != nil || n == 0 || !utf8.ValidRune(rune(n)) {
		return 0, false
	}
	if n < 0x20 && textClasses[n] == controlByte && !s.lenient {
		return 0, false
	}
	return rune(n), true
}

// readTag returns the next tag. Only white space, comments and processing instructions may precede the tag.
func (s *scanner) readTag() (tag, error) {
	if err := s.skipToTag(); err != nil {
		return tag{}, err
	}
	if s.pos >= len(s.buf) {
		return tag{}, s.syntaxError("unexpected end")
	}
	rest := s.buf[s.pos+1:] // skipToTag has stopped at a '<'.
	kind := openTag
	if len(rest) > 0 && rest[0] == '/' {
		kind = closeTag
		rest = rest[1:]
	}
	n := 0
	for n < len(rest) && nameBytes[rest[n]] {
		n++
	}
	name := rest[:n]
	s.pos = len(s.buf) - len(rest) + n
	if n == 0 {
		return tag{}, s.syntaxError("tag without name")
	}
	if prefix := bytes.IndexByte(name, ':'); prefix >= 0 {
		name = name[prefix+1:]
	}
	if n < len(rest) && rest[n] == '>' { // Fast path: the tag has no attributes.
		s.pos++
		return tag{kind: kind, name: name}, nil
	}
	return s.skipAttributes(tag{kind: kind, name: name})
}

// skipToTag skips white space, comments and processing instructions, up to the next tag or the end of the
// input.
func (s *scanner) skipToTag() error {
	for s.skipSpace() {
		if s.buf[s.pos] != '<' || s.hasPrefix("<![") {
			return s.syntaxError("text where a tag should be")
		}
		if passed, err := s.consumeMarkup(); err != nil || !passed {
			return err
		}
	}
	return nil
}

// skipSpace skips white space, and reports whether any input remains.
func (s *scanner) skipSpace() bool {
	for s.pos < len(s.buf) && isSpace(s.buf[s.pos]) {
		s.pos++
	}
	return s.pos < len(s.buf)
}

// skipAttributes consumes the rest of a tag after its name. It marks the tag as self-closing if it ends with
// "/>".
func (s *scanner) skipAttributes(t tag) (tag, error) {
	for {
		s.skipSpace()
		switch {
		case s.hasPrefix(">"):
			s.pos++
			return t, nil
		case t.kind == openTag && s.hasPrefix("/>"):
			s.pos += 2
			t.kind = emptyTag
			return t, nil
		case t.kind == closeTag:
			return t, s.syntaxError("unclosed tag")
		}
		for s.pos < len(s.buf) && nameBytes[s.buf[s.pos]] && s.buf[s.pos] != '=' {
			s.pos++
		}
		if !s.hasPrefix(`="`) && !s.hasPrefix(`='`) {
			return t, s.syntaxError("attribute without value")
		}
		n := bytes.IndexByte(s.buf[s.pos+2:], s.buf[s.pos+1])
		if n < 0 {
			return t, s.syntaxError("unclosed attribute")
		}
		s.pos += n + 3
	}
}

// expectClose consumes the closing tag of the named element.
func (s *scanner) expectClose(name string) error {
	s.skipSpace()
	if end := s.pos + len("</>") + len(name); end <= len(s.buf) && s.buf[end-1] == '>' &&
		string(s.buf[s.pos+2:end-1]) == name && s.hasPrefix("</") {
		s.pos = end // Fast path: the tag is exactly </name>.
		return nil
	}
	t, err := s.readTag()
	if err != nil {
		return err
	}
	if t.kind != closeTag || string(t.name) != name {
		return s.syntaxError("</" + name + "> expected")
	}
	return nil
}

// expectEnd checks that only white space, comments and processing instructions follow the root element.
func (s *scanner) expectEnd() error {
	if err := s.skipToTag(); err != nil {
		return err
	}
	if s.pos < len(s.buf) {
		return s.syntaxError("text after the document")
	}
	return nil
}

func isSpace(c byte) bool { return c == ' ' || c == '\n' || c == '\t' || c == '\r' }

// nameBytes is true for the bytes that may appear in the name of a tag or an attribute.
var nameBytes = func() (in [256]bool) {
	for c := ' ' + 1; c < 256; c++ {
		in[c] = c != '>' && c != '/' && c != '<'
	}
	return in
}()
