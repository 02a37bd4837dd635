package rpc

import (
	"bytes"
	"encoding/base64"
	"fmt"
	"strconv"
	"strings"
	"time"
	"unicode/utf8"
)

// maxDepth limits the nesting of arrays and structs, for both encoding and decoding.
const maxDepth = 100

// reasonTooDeep is the Reason of the SyntaxError for a document that exceeds maxDepth.
var reasonTooDeep = fmt.Sprintf("values are nested deeper than %d", maxDepth)

// DecodeCall parses an XML-RPC request. It is as strict as Supervisor's parser: it returns a [*SyntaxError] if
// the document is malformed or the method name is missing or empty. A request without <params> has no
// parameters.
func DecodeCall(body []byte) (method string, params []any, err error) {
	if !utf8.Valid(body) {
		return "", nil, &SyntaxError{Reason: "not UTF-8"}
	}
	s := newScanner(body)
	if err := s.expectRoot("methodCall"); err != nil {
		return "", nil, err
	}
	for {
		t, err := s.readTag()
		switch {
		case err != nil:
			return "", nil, err
		case t.opens("methodName") && method == "":
			text, err := s.readScalar(t)
			if err != nil {
				return "", nil, err
			}
			method = string(bytes.TrimSpace(text))
		case t.opens("params") && params == nil:
			params, err = s.readParams(t)
			if err != nil {
				return "", nil, err
			}
		case t.kind == closeTag && string(t.name) == "methodCall":
			if method == "" {
				return "", nil, s.syntaxError("no method name")
			}
			if params == nil { // A missing <params> element is the same as an empty one.
				params = []any{}
			}
			return method, params, s.expectEnd()
		default:
			return "", nil, s.syntaxError("unexpected <" + string(t.name) + ">")
		}
	}
}

// DecodeReply parses an XML-RPC response and returns its value, or nil if it has none. If the response is a
// fault, the error is a [*Fault].
//
// DecodeReply tolerates two defects of servers: it keeps control characters, and replaces invalid UTF-8 with
// U+FFFD.
func DecodeReply(body []byte) (any, error) {
	if !utf8.Valid(body) {
		body = bytes.ToValidUTF8(body, []byte("\uFFFD"))
	}
	s := newScanner(body)
	s.lenient = true
	if err := s.expectRoot("methodResponse"); err != nil {
		return nil, err
	}
	t, err := s.readTag()
	if err != nil {
		return nil, err
	}
	var value any
	switch {
	case t.opens("params"):
		params, err := s.readParams(t)
		if err != nil {
			return nil, err
		}
		if len(params) > 1 {
			return nil, s.syntaxError("more than one value")
		}
		if len(params) == 1 {
			value = params[0]
		}
	case t.opens("fault") && t.kind == openTag:
		value, err = s.readWrappedValue("fault", 0)
		if err != nil {
			return nil, err
		}
	default:
		return nil, s.syntaxError("<params> or <fault> expected")
	}
	if err := s.expectClose("methodResponse"); err != nil {
		return nil, err
	}
	if err := s.expectEnd(); err != nil {
		return nil, err
	}
	if t.opens("fault") {
		return nil, s.toFault(value)
	}
	return value, nil
}

// toFault converts the value of a <fault> element to a *Fault. It returns a syntax error if a member is
// missing.
func (s *scanner) toFault(value any) error {
	members, _ := value.(Map)
	code, _ := members.Get("faultCode")
	text, _ := members.Get("faultString")
	n, isInt := code.(int)
	str, isString := text.(string)
	if !isInt || !isString {
		return s.syntaxError("fault without code or text")
	}
	return &Fault{Code: n, Text: str}
}

func newScanner(body []byte) *scanner {
	return &scanner{buf: bytes.TrimPrefix(body, []byte("\uFEFF")), names: map[string]string{}}
}

// expectRoot consumes the opening tag of the root element, which must have the given name.
func (s *scanner) expectRoot(name string) error {
	t, err := s.readTag()
	if err != nil {
		return err
	}
	if !t.opens(name) || t.kind == emptyTag {
		return s.syntaxError("<" + name + "> expected")
	}
	return nil
}

// readParams reads the values in a <params> element. On success the slice is never nil.
func (s *scanner) readParams(t tag) ([]any, error) {
	params := []any{}
	if t.kind == emptyTag {
		return params, nil
	}
	for {
		t, err := s.readTag()
		if err != nil {
			return nil, err
		}
		if t.kind == closeTag && string(t.name) == "params" {
			return params, nil
		}
		if !t.opens("param") || t.kind == emptyTag {
			return nil, s.syntaxError("<param> with a value expected")
		}
		value, err := s.readWrappedValue("param", 0)
		if err != nil {
			return nil, err
		}
		params = append(params, value)
	}
}

// readWrappedValue reads the single <value> in the named element, and then the element's closing tag. The
// caller has consumed the opening tag.
func (s *scanner) readWrappedValue(name string, depth int) (any, error) {
	t, err := s.readTag()
	if err != nil {
		return nil, err
	}
	if !t.opens("value") {
		return nil, s.syntaxError("<value> expected")
	}
	value, err := s.readValue(t, depth)
	if err != nil {
		return nil, err
	}
	return value, s.expectClose(name)
}

// readValue reads the content of a <value> element: either one typed element, or plain text, which is a string.
func (s *scanner) readValue(t tag, depth int) (any, error) {
	if t.kind == emptyTag {
		return "", nil
	}
	text, err := s.readText()
	if err != nil {
		return nil, err
	}
	if s.hasPrefix("</") {
		str := string(text)
		return str, s.expectClose("value")
	}
	if len(bytes.TrimSpace(text)) > 0 {
		return nil, s.syntaxError("text beside a typed value")
	}
	t, err = s.readTag()
	if err != nil {
		return nil, err
	}
	value, err := s.readTyped(t, depth)
	if err != nil {
		return nil, err
	}
	return value, s.expectClose("value")
}

// readTyped reads a typed element, such as <int> or <array>, whose opening tag is t.
func (s *scanner) readTyped(t tag, depth int) (any, error) {
	switch string(t.name) {
	case "array":
		return s.readArray(t, depth+1)
	case "struct":
		return s.readStruct(t, depth+1)
	}
	text, err := s.readScalar(t)
	if err != nil {
		return nil, err
	}
	if string(t.name) == "string" {
		return string(text), nil
	}
	value, err := parseScalar(string(t.name), string(text))
	if err != nil {
		return nil, s.syntaxError(err.Error())
	}
	return value, nil
}

// readScalar returns the text of an element without children. The slice is valid until the next call of
// readText.
func (s *scanner) readScalar(t tag) ([]byte, error) {
	if t.kind == emptyTag {
		return nil, nil
	}
	text, err := s.readText()
	if err != nil {
		return nil, err
	}
	return text, s.expectClose(string(t.name))
}

// readArray reads an <array> element. An array without a <data> element is empty.
func (s *scanner) readArray(t tag, depth int) (any, error) {
	values := []any{}
	if depth > maxDepth {
		return nil, s.syntaxError(reasonTooDeep)
	}
	if t.kind == emptyTag {
		return values, nil
	}
	t, err := s.readTag()
	if err != nil {
		return nil, err
	}
	if t.kind == closeTag && string(t.name) == "array" {
		return values, nil
	}
	if !t.opens("data") {
		return nil, s.syntaxError("<data> expected")
	}
	for t.kind == openTag { // The loop is skipped for <data/>, which has no values.
		v, err := s.readTag()
		if err != nil {
			return nil, err
		}
		if v.kind == closeTag && string(v.name) == "data" {
			break
		}
		if !v.opens("value") {
			return nil, s.syntaxError("<value> expected")
		}
		value, err := s.readValue(v, depth)
		if err != nil {
			return nil, err
		}
		values = append(values, value)
	}
	return values, s.expectClose("array")
}

// readStruct reads a <struct> element and returns it as a Map.
func (s *scanner) readStruct(t tag, depth int) (any, error) {
	members := make(Map, 0, min(len(s.lastStruct), maxPreallocatedMembers))
	if depth > maxDepth {
		return nil, s.syntaxError(reasonTooDeep)
	}
	if t.kind == emptyTag {
		return members, nil
	}
	for {
		t, err := s.readTag()
		if err != nil {
			return nil, err
		}
		if t.kind == closeTag && string(t.name) == "struct" {
			s.lastStruct = members
			return members, nil
		}
		if !t.opens("member") || t.kind == emptyTag {
			return nil, s.syntaxError("<member> expected")
		}
		t, err = s.readTag()
		if err != nil {
			return nil, err
		}
		if !t.opens("name") {
			return nil, s.syntaxError("<name> expected")
		}
		text, err := s.readScalar(t)
		if err != nil {
			return nil, err
		}
		name := s.intern(text, len(members))
		value, err := s.readWrappedValue("member", depth)
		if err != nil {
			return nil, err
		}
		members = append(members, Member{Name: name, Value: value})
	}
}

// maxPreallocatedMembers limits the initial capacity of a decoded struct, which is guessed from the previous
// struct. Without the limit, one large struct followed by many small ones would allocate a lot of memory.
const maxPreallocatedMembers = 64

// maxNames limits how many distinct member names of a document are interned.
const maxNames = 256

// intern returns the name of the struct member at the given index as a string. Members with the same name share
// one string, which saves allocations.
func (s *scanner) intern(text []byte, at int) string {
	// Fast path: the previous struct has the same name at this index.
	if at < len(s.lastStruct) && s.lastStruct[at].Name == string(text) {
		return s.lastStruct[at].Name
	}
	if name, ok := s.names[string(text)]; ok {
		return name
	}
	name := string(text)
	if len(s.names) < maxNames {
		s.names[name] = name
	}
	return name
}

// A conversionError reports that the text of an element is not valid for the element's type.
type conversionError struct{ typeName string }

func (e conversionError) Error() string { return "bad <" + e.typeName + ">" }

// parseScalar converts the text of a scalar element other than <string>. It ignores white space around numbers.
func parseScalar(typeName, text string) (any, error) {
	var value any
	var err error
	switch typeName {
	case "int", "i4", "i8", "i1", "i2", "biginteger":
		var n int64
		n, err = strconv.ParseInt(strings.TrimSpace(text), 10, 64)
		value = Integer(n)
	case "boolean":
		value, err = parseBool(strings.TrimSpace(text))
	case "double", "float":
		value, err = strconv.ParseFloat(strings.TrimSpace(text), 64)
	case "base64":
		value, err = base64.StdEncoding.DecodeString(strings.Map(dropSpace, text))
	case "dateTime.iso8601":
		value, err = parseTime(strings.TrimSpace(text))
	case "nil":
		if text != "" {
			err = conversionError{typeName: typeName}
		}
	default:
		return nil, conversionError{typeName: typeName}
	}
	if err != nil {
		return nil, conversionError{typeName: typeName}
	}
	return value, nil
}

func parseBool(text string) (bool, error) {
	switch text {
	case "1", "true":
		return true, nil
	case "0", "false":
		return false, nil
	}
	return false, conversionError{typeName: "boolean"}
}

func dropSpace(r rune) rune {
	if r < utf8.RuneSelf && isSpace(byte(r)) {
		return -1
	}
	return r
}

// timeLayouts are the accepted formats of dateTime.iso8601. The encoder writes the first, which is the format
// of the XML-RPC specification.
var timeLayouts = []string{
	"20060102T15:04:05", "20060102T15:04:05Z07:00", "2006-01-02T15:04:05", "2006-01-02T15:04:05Z07:00",
	"20060102T150405",
}

func parseTime(text string) (time.Time, error) {
	for _, layout := range timeLayouts {
		if t, err := time.Parse(layout, text); err == nil {
			return t.UTC(), nil
		}
	}
	return time.Time{}, conversionError{typeName: "dateTime.iso8601"}
}
