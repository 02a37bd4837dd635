package rules

import (
	"bytes"
	"encoding/xml"
	"errors"
	"fmt"
	"io"
	"regexp"
	"strings"
	"sync"
	"unicode/utf8"

	"golang.org/x/text/encoding/htmlindex"
	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/transform"
)

// element is an XML element with its position in the file.
type element struct {
	file         string
	line, column int
	parent       *element // parent is nil for the root element.
	space, name  string
	attrs        []xml.Attr
	text         strings.Builder // text is the element's own character data, without comments.
	children     []*element
}

// path returns the XPath of the element.
func (e *element) path() string {
	step := "/" + e.name
	for _, a := range e.attrs {
		if a.Name.Local == "name" || a.Name.Local == "pattern" {
			step += fmt.Sprintf("[@%s=%q]", a.Name.Local, a.Value)
			break
		}
	}
	if e.parent == nil {
		return step
	}
	return e.parent.path() + step
}

// attr returns the value of the named attribute and whether the attribute is present.
func (e *element) attr(name string) (string, bool) {
	for _, a := range e.attrs {
		if a.Name.Space == "" && a.Name.Local == name {
			return a.Value, true
		}
	}
	return "", false
}

func (e *element) position() string { return fmt.Sprintf("%s:%d:%d", e.file, e.line, e.column) }

// parseTree parses an XML document into a tree. The Problem is nil if the document is well-formed.
func parseTree(file string, data []byte) (*element, *Problem) {
	text, marked := decodeBOM(data)
	decoder := xml.NewDecoder(bytes.NewReader(text))
	decoder.CharsetReader = charsetReader
	if marked { // A byte order mark overrides the encoding in the XML declaration.
		decoder.CharsetReader = func(_ string, input io.Reader) (io.Reader, error) { return input, nil }
	}
	var root, current *element
	for {
		line, column := decoder.InputPos()
		tok, err := decoder.Token()
		if err == nil {
			switch tok := tok.(type) {
			case xml.StartElement:
				e := &element{
					file:   file,
					line:   line,
					column: column,
					parent: current,
					space:  tok.Name.Space,
					name:   tok.Name.Local,
					attrs:  tok.Copy().Attr,
				}
				switch {
				case current != nil:
					current.children = append(current.children, e)
				case root == nil:
					root = e
				default:
					err = fmt.Errorf("second root element <%s>", e.name)
				}
				current = e
			case xml.EndElement:
				current = current.parent
			case xml.CharData:
				switch {
				case current != nil:
					current.text.Write(tok)
				case len(bytes.TrimSpace(tok)) > 0:
					err = errors.New("text outside of the root element")
				}
			case xml.Directive:
				decoder.Entity = parseEntities(tok)
			case xml.ProcInst:
				if tok.Target == "xml" && (line != 1 || column != 1) {
					err = errors.New("the XML declaration is not at the start of the file")
				}
			}
		}
		if err == io.EOF && root != nil {
			return root, nil
		}
		if err != nil {
			return nil, malformedProblem(file, line, column, decoder, err)
		}
	}
}

// decodeBOM converts data with a byte order mark to UTF-8 without the mark, and reports whether it did so. It
// returns other data unchanged. XML allows UTF-16 without a mark if the file declares UTF-16LE or UTF-16BE, and stored
// sets may have such files.
func decodeBOM(data []byte) (text []byte, marked bool) {
	switch {
	case bytes.HasPrefix(data, []byte("<\x00")):
		data = append([]byte("\xff\xfe"), data...)
	case bytes.HasPrefix(data, []byte("\x00<")):
		data = append([]byte("\xfe\xff"), data...)
	}
	text, _, err := transform.Bytes(unicode.BOMOverride(transform.Nop), data)
	if err != nil { // The data ends in the middle of a character.
		return data, false
	}
	return text, !bytes.Equal(text, data)
}

// entityText matches the DOCTYPE entity declarations whose value is plain text.
var entityText = sync.OnceValue(func() *regexp.Regexp {
	return regexp.MustCompile(`<!ENTITY\s+([\pL_][\pL\pN_.-]*)\s+(?:"([^"&%<]*)"|'([^'&%<]*)')\s*>`)
})

// parseEntities returns the plain-text entities that a DOCTYPE declares. Other entities remain undefined.
func parseEntities(doctype []byte) map[string]string {
	known := map[string]string{}
	for _, m := range entityText().FindAllSubmatch(doctype, -1) {
		if _, first := known[string(m[1])]; !first {
			known[string(m[1])] = string(m[2]) + string(m[3])
		}
	}
	return known
}

// malformedProblem returns the Problem for a file that is not well-formed XML. The line and column are the
// start of the last token.
func malformedProblem(file string, line, column int, decoder *xml.Decoder, err error) *Problem {
	var syntax *xml.SyntaxError
	switch {
	case err == io.EOF:
		err = errors.New("no root element")
	case errors.As(err, &syntax):
		line, column = decoder.InputPos()
		column = max(column, 1) // The column is below 1 after the decoder has unread a newline.
		err = errors.New(syntax.Msg)
		if syntax.Msg == "invalid UTF-8" {
			err = errors.New(syntax.Msg + `: save the file as UTF-8, or declare its encoding, ` +
				`as in <?xml version="1.0" encoding="windows-1252"?>`)
		}
	}
	return &Problem{File: file, Line: line, Column: column, Text: "malformed XML: " + err.Error()}
}

// charsetReader converts input from the encoding in the XML declaration to UTF-8.
func charsetReader(name string, input io.Reader) (io.Reader, error) {
	label := strings.ToLower(strings.TrimSpace(name))
	// decodeBOM has already converted real UTF-16, so a file that still declares it is read as UTF-8.
	if label == "us-ascii" || label == "ascii" || label == "utf-16" {
		return input, nil
	}
	page, err := htmlindex.Get(strings.Replace(label, "latin-", "latin", 1)) // Python also accepts latin-1.
	if err != nil {
		return nil, fmt.Errorf("encoding %q is not supported: save the file as UTF-8 and declare that", name)
	}
	data, err := io.ReadAll(page.NewDecoder().Reader(input))
	if before, _, invalid := bytes.Cut(data, []byte(string(utf8.RuneError))); invalid {
		return nil, fmt.Errorf("line %d is not in this encoding", 1+bytes.Count(before, []byte("\n")))
	}
	return bytes.NewReader(data), err
}
