package rpc

import (
	"encoding/base64"
	"encoding/binary"
	"errors"
	"fmt"
	"math"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode/utf8"
)

// The documents have the line breaks of Python's xmlrpc.client.
const (
	header     = "<?xml version='1.0'?>\n"
	replyStart = header + "<methodResponse>\n"
	replyEnd   = "</methodResponse>\n"
	paramStart = "<param>\n"
	paramEnd   = "</param>\n"
	valueEnd   = "</value>\n"
)

// errNil is the error for a value that XML-RPC has no form for.
var errNil = errors.New("encode nil: it has no xml-rpc form")

// encoder writes values. The zero value writes well-formed XML.
type encoder struct {
	keepsControls bool // control characters are written as they are, instead of U+FFFD
}

// EncodeCall writes a request.
func EncodeCall(method string, args ...any) ([]byte, error) {
	var e encoder
	b := append([]byte(nil), header+"<methodCall>\n<methodName>"...)
	b = e.appendText(b, method)
	b = append(b, "</methodName>\n<params>\n"...)
	for i, arg := range args {
		b = append(b, paramStart...)
		var err error
		b, err = e.appendValue(b, arg, 0)
		if err != nil {
			return nil, fmt.Errorf("parameter %d of %s: %w", i+1, method, err)
		}
		b = append(b, paramEnd...)
	}
	return append(b, "</params>\n</methodCall>\n"...), nil
}

// EncodeReply writes a response with a value.
func EncodeReply(value any) ([]byte, error) { return AppendReply(nil, value) }

// AppendReply appends a response with a value.
func AppendReply(b []byte, value any) ([]byte, error) { return encoder{}.appendReply(b, value) }

// EncodeLenientReply is like [EncodeReply], but keeps control characters, such as the colour codes of a log.
// [DecodeReply] reads the result. Other XML parsers refuse it if it has such a character.
func EncodeLenientReply(value any) ([]byte, error) {
	return encoder{keepsControls: true}.appendReply(nil, value)
}

func (e encoder) appendReply(b []byte, value any) ([]byte, error) {
	b = append(b, replyStart+"<params>\n"+paramStart...)
	b, err := e.appendValue(b, value, 0)
	if err != nil {
		return nil, err
	}
	return append(b, paramEnd+"</params>\n"+replyEnd...), nil
}

// EncodeFault writes a response with a fault.
func EncodeFault(f *Fault) []byte {
	b := append([]byte(nil), replyStart+"<fault>\n"...)
	b, _ = encoder{}.appendReflect(b, reflect.ValueOf(*f), 0) // an int and a string always have a form
	return append(b, "</fault>\n"+replyEnd...)
}

const (
	structStart = "<value><struct>\n"
	structEnd   = "</struct>" + valueEnd
	memberEnd   = "</member>\n"
	stringStart = "<value><string>"
	stringEnd   = "</string>" + valueEnd
	intStart    = "<value><int>"
	intEnd      = "</int>" + valueEnd
	arrayStart  = "<value><array><data>\n"
	arrayEnd    = "</data></array>" + valueEnd
)

// appendValue writes one <value>. The common types need no reflection.
func (e encoder) appendValue(b []byte, value any, depth int) ([]byte, error) {
	switch v := value.(type) {
	case nil:
		return nil, errNil
	case string:
		return e.appendString(b, v), nil
	case int:
		return appendInt(b, int64(v)), nil
	case bool:
		return appendBool(b, v), nil
	case float64:
		return appendFloat(b, v), nil
	case []byte:
		return appendBase64(b, v), nil
	case time.Time:
		return appendTime(b, v)
	case Map:
		return e.appendMap(b, v, depth+1)
	case []any:
		return appendArray(b, len(v), depth+1, func(b []byte, i int) ([]byte, error) {
			return e.appendValue(b, v[i], depth+1)
		})
	case []string:
		return appendArray(b, len(v), depth+1,
			func(b []byte, i int) ([]byte, error) { return e.appendString(b, v[i]), nil })
	}
	return e.appendReflect(b, reflect.ValueOf(value), depth)
}

// appendReflect writes one <value> of any Go type.
func (e encoder) appendReflect(b []byte, v reflect.Value, depth int) ([]byte, error) {
	switch v.Kind() {
	case reflect.String:
		return e.appendString(b, v.String()), nil
	case reflect.Int, reflect.Int8, reflect.Int16, reflect.Int32, reflect.Int64:
		return appendInt(b, v.Int()), nil
	case reflect.Bool:
		return appendBool(b, v.Bool()), nil
	case reflect.Uint, reflect.Uint8, reflect.Uint16, reflect.Uint32, reflect.Uint64, reflect.Uintptr:
		if v.Uint() > math.MaxInt64 {
			return nil, fmt.Errorf("encode %d: beyond 64 bit", v.Uint())
		}
		return appendInt(b, int64(v.Uint())), nil
	case reflect.Float32, reflect.Float64:
		return appendFloat(b, v.Float()), nil
	case reflect.Pointer, reflect.Interface:
		if v.IsNil() {
			return nil, errNil
		}
		// a pointer is a level too: a ring of pointers must end
		depth++
		if depth > 2*maxDepth {
			return nil, errDepth
		}
		return e.appendReflect(b, v.Elem(), depth)
	case reflect.Slice, reflect.Array:
		if v.Type() == mapType { // a slice by its form only
			return e.appendMap(b, v.Interface().(Map), depth+1)
		}
		if v.Type().Elem().Kind() == reflect.Uint8 {
			return appendBase64(b, bytesOf(v)), nil
		}
		return appendArray(b, v.Len(), depth+1, func(b []byte, i int) ([]byte, error) {
			return e.appendReflect(b, v.Index(i), depth+1)
		})
	case reflect.Map:
		return e.appendGoMap(b, v, depth+1)
	case reflect.Struct:
		if v.Type() == timeType {
			return appendTime(b, v.Interface().(time.Time))
		}
		return e.appendStruct(b, v, depth+1)
	}
	return nil, fmt.Errorf("encode %s: it has no xml-rpc form", v.Type())
}

// errDepth is the error for values nested deeper than a reader would take.
var errDepth = fmt.Errorf("encode: nested deeper than %d", maxDepth)

func bytesOf(v reflect.Value) []byte {
	if v.Kind() == reflect.Slice {
		return v.Bytes()
	}
	data := make([]byte, v.Len())
	reflect.Copy(reflect.ValueOf(data), v)
	return data
}

// appendArray writes an array of n values.
func appendArray(b []byte, n, depth int, item func(b []byte, i int) ([]byte, error)) ([]byte, error) {
	if depth > maxDepth {
		return nil, errDepth
	}
	b = append(b, arrayStart...)
	for i := range n {
		var err error
		b, err = item(b, i)
		if err != nil {
			return nil, err
		}
	}
	return append(b, arrayEnd...), nil
}

func (e encoder) appendMap(b []byte, m Map, depth int) ([]byte, error) {
	if depth > maxDepth {
		return nil, errDepth
	}
	b = append(b, structStart...)
	for _, member := range m {
		b = e.appendMemberName(b, member.Name)
		var err error
		b, err = e.appendValue(b, member.Value, depth)
		if err != nil {
			return nil, fmt.Errorf("member %s: %w", member.Name, err)
		}
		b = append(b, memberEnd...)
	}
	return append(b, structEnd...), nil
}

// appendGoMap writes a map with string keys as a struct, sorted so that equal maps give equal documents.
func (e encoder) appendGoMap(b []byte, v reflect.Value, depth int) ([]byte, error) {
	if v.Type().Key().Kind() != reflect.String {
		return nil, fmt.Errorf("encode %s: its keys are no strings", v.Type())
	}
	keys := v.MapKeys()
	slices.SortFunc(keys, func(a, b reflect.Value) int { return strings.Compare(a.String(), b.String()) })
	members := make(Map, len(keys))
	for i, key := range keys {
		members[i] = Member{Name: key.String(), Value: v.MapIndex(key).Interface()}
	}
	return e.appendMap(b, members, depth)
}

func (e encoder) appendStruct(b []byte, v reflect.Value, depth int) ([]byte, error) {
	if depth > maxDepth {
		return nil, errDepth
	}
	b = append(b, structStart...)
	fields := planOf(v.Type()).fields
	for i := range fields {
		f := &fields[i]
		value := v.FieldByIndex(f.index)
		switch kind := value.Kind(); { // nearly all members are strings and ints, and their tags are most of a document
		case f.omitEmpty && value.IsZero():
		case kind == reflect.String:
			b = append(e.appendText(append(b, f.typed...), value.String()), stringEnd+memberEnd...)
		case kind == reflect.Int && isShort(value.Int()):
			b = append(strconv.AppendInt(append(b, f.typed...), value.Int(), 10), intEnd+memberEnd...)
		default:
			var err error
			b, err = e.appendReflect(append(b, f.start...), value, depth)
			if err != nil {
				return nil, fmt.Errorf("member %s: %w", f.name, err)
			}
			b = append(b, memberEnd...)
		}
	}
	return append(b, structEnd...), nil
}

// appendMemberName opens a member of a struct and writes its name.
func (e encoder) appendMemberName(b []byte, name string) []byte {
	b = append(b, "<member>\n<name>"...)
	b = e.appendText(b, name)
	return append(b, "</name>\n"...)
}

func (e encoder) appendString(b []byte, s string) []byte {
	b = append(b, stringStart...)
	b = e.appendText(b, s)
	return append(b, stringEnd...)
}

// appendInt writes integers beyond 32 bit as i8, which the readers of Python take too.
func appendInt(b []byte, n int64) []byte {
	if !isShort(n) {
		b = append(b, "<value><i8>"...)
		b = strconv.AppendInt(b, n, 10)
		return append(b, "</i8>"+valueEnd...)
	}
	b = append(b, intStart...)
	b = strconv.AppendInt(b, n, 10)
	return append(b, intEnd...)
}

func isShort(n int64) bool { return int64(int32(n)) == n }

func appendBool(b []byte, v bool) []byte {
	if v {
		return append(b, "<value><boolean>1</boolean>"+valueEnd...)
	}
	return append(b, "<value><boolean>0</boolean>"+valueEnd...)
}

func appendFloat(b []byte, v float64) []byte {
	b = append(b, "<value><double>"...)
	b = appendNumber(b, v)
	return append(b, "</double>"+valueEnd...)
}

// appendTime writes the time of day that t shows: the type has no room for a zone.
func appendTime(b []byte, t time.Time) ([]byte, error) {
	if t.Year() < 0 || t.Year() > 9999 {
		return nil, fmt.Errorf("encode %s: the year has no four digits", t)
	}
	b = append(b, "<value><dateTime.iso8601>"...)
	b = t.AppendFormat(b, timeLayouts[0])
	return append(b, "</dateTime.iso8601>"+valueEnd...), nil
}

// base64Line is how many bytes Python writes on one line of base64: 76 characters.
const base64Line = 57

func appendBase64(b, data []byte) []byte {
	b = append(b, "<value><base64>\n"...)
	for len(data) > 0 {
		n := min(len(data), base64Line)
		b = base64.StdEncoding.AppendEncode(b, data[:n])
		b = append(b, '\n')
		data = data[n:]
	}
	return append(b, "</base64>"+valueEnd...)
}

// marked are the bytes that are not just written, or may not be.
var marked = func() (bytes [256]bool) {
	for c := range bytes {
		bytes[c] = c >= utf8.RuneSelf || textClasses[c] != plainByte || c == '>'
	}
	return bytes
}()

// isPlain reports whether eight bytes are printable ASCII without <, > and &. It looks at all of them at once.
func isPlain(s string) bool {
	const each, high = 0x0101010101010101, 0x8080808080808080
	w := binary.LittleEndian.Uint64([]byte(s))
	// A byte gets its high bit if it has it, or if it is below what is subtracted. < and > differ only in the bit 2.
	return (w|(w-' '*each)|((w^'&'*each)-each)|(((w|2*each)^'>'*each)-each))&high == 0
}

// appendText writes character data. What XML cannot hold becomes U+FFFD; a carriage return is written as a reference, since
// readers turn a bare one into a line feed.
func (e encoder) appendText(b []byte, s string) []byte {
	start := 0
	for i := 0; ; {
		for ; i+8 <= len(s) && isPlain(s[i:i+8]); i += 8 {
		}
		for i < len(s) && !marked[s[i]] {
			i++
		}
		if i == len(s) {
			return append(b, s[start:]...)
		}
		replacement, size := "", 1
		switch c := s[i]; {
		case c >= utf8.RuneSelf:
			var r rune
			r, size = utf8.DecodeRuneInString(s[i:])
			if r == utf8.RuneError || r == 0xFFFE || r == 0xFFFF {
				replacement = "\uFFFD"
			}
		case c == '&':
			replacement = "&amp;"
		case c == '<':
			replacement = "&lt;"
		case c == '>':
			replacement = "&gt;"
		case c == '\r':
			replacement = "&#13;"
		case !e.keepsControls: // a control character
			replacement = "\uFFFD"
		}
		if replacement != "" {
			b = append(b, s[start:i]...)
			b = append(b, replacement...)
			start = i + size
		}
		i += size
	}
}
