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

// These XML fragments have line breaks in the same places as the output of Python's xmlrpc.client.
const (
	header     = "<?xml version='1.0'?>\n"
	replyStart = header + "<methodResponse>\n"
	replyEnd   = "</methodResponse>\n"
	paramStart = "<param>\n"
	paramEnd   = "</param>\n"
	valueEnd   = "</value>\n"
)

// errNil reports an attempt to encode nil, which XML-RPC cannot represent.
var errNil = errors.New("encode nil: it has no xml-rpc form")

// An encoder appends values to a buffer as XML. The zero value writes well-formed XML.
type encoder struct {
	// keepsControls makes the encoder write control characters unchanged instead of replacing them with U+FFFD.
	keepsControls bool
}

// EncodeCall returns the XML-RPC request that calls method with args.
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

// EncodeReply returns the XML-RPC response that contains value.
func EncodeReply(value any) ([]byte, error) { return AppendReply(nil, value) }

// AppendReply is like [EncodeReply], but appends the response to b and returns the extended buffer.
func AppendReply(b []byte, value any) ([]byte, error) { return encoder{}.appendReply(b, value) }

// EncodeLenientReply is like [EncodeReply], but keeps control characters, such as the colour codes of a log.
// [DecodeReply] can read the result. Other XML parsers reject it if it contains such a character.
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

// EncodeFault returns the XML-RPC response that reports the fault f.
func EncodeFault(f *Fault) []byte {
	b := append([]byte(nil), replyStart+"<fault>\n"...)
	b, _ = encoder{}.appendReflect(b, reflect.ValueOf(*f), 0) // Encoding an int and a string cannot fail.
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

// appendValue appends one <value> element. It handles the common types without reflection.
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

// appendReflect appends one <value> element for a Go value of any supported type.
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
			return nil, fmt.Errorf("encode %d: the number does not fit in 64 bits", v.Uint())
		}
		return appendInt(b, int64(v.Uint())), nil
	case reflect.Float32, reflect.Float64:
		return appendFloat(b, v.Float()), nil
	case reflect.Pointer, reflect.Interface:
		if v.IsNil() {
			return nil, errNil
		}
		// A pointer counts as a level of nesting, so that a cycle of pointers ends with an error.
		depth++
		if depth > 2*maxDepth {
			return nil, errDepth
		}
		return e.appendReflect(b, v.Elem(), depth)
	case reflect.Slice, reflect.Array:
		if v.Type() == mapType { // A Map is a Go slice, but represents an XML-RPC struct.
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

// errDepth reports a value that is nested more deeply than the decoder would accept.
var errDepth = fmt.Errorf("encode: nested deeper than %d", maxDepth)

func bytesOf(v reflect.Value) []byte {
	if v.Kind() == reflect.Slice {
		return v.Bytes()
	}
	data := make([]byte, v.Len())
	reflect.Copy(reflect.ValueOf(data), v)
	return data
}

// appendArray appends an array of n elements. It calls item to append each element.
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

// appendGoMap appends a map with string keys as a struct. It sorts the keys, so that the output is
// deterministic.
func (e encoder) appendGoMap(b []byte, v reflect.Value, depth int) ([]byte, error) {
	if v.Type().Key().Kind() != reflect.String {
		return nil, fmt.Errorf("encode %s: map keys must be strings", v.Type())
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
	fields := layoutOf(v.Type()).fields
	for i := range fields {
		f := &fields[i]
		value := v.FieldByIndex(f.index)
		// Strings and ints have fast paths with precomputed XML tags, because nearly all members have these
		// types.
		switch kind := value.Kind(); {
		case f.omitEmpty && value.IsZero():
		case kind == reflect.String:
			b = append(e.appendText(append(b, f.typedPrefix...), value.String()), stringEnd+memberEnd...)
		case kind == reflect.Int && fitsInt32(value.Int()):
			b = append(strconv.AppendInt(append(b, f.typedPrefix...), value.Int(), 10), intEnd+memberEnd...)
		default:
			var err error
			b, err = e.appendReflect(append(b, f.memberPrefix...), value, depth)
			if err != nil {
				return nil, fmt.Errorf("member %s: %w", f.name, err)
			}
			b = append(b, memberEnd...)
		}
	}
	return append(b, structEnd...), nil
}

// appendMemberName appends the opening <member> tag and the <name> element of a struct member.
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

// appendInt appends an integer. A value that needs more than 32 bits is written as <i8>, which Python can read.
func appendInt(b []byte, n int64) []byte {
	if !fitsInt32(n) {
		b = append(b, "<value><i8>"...)
		b = strconv.AppendInt(b, n, 10)
		return append(b, "</i8>"+valueEnd...)
	}
	b = append(b, intStart...)
	b = strconv.AppendInt(b, n, 10)
	return append(b, intEnd...)
}

func fitsInt32(n int64) bool { return int64(int32(n)) == n }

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

// appendTime appends t in its own time zone, because dateTime.iso8601 has no field for the zone.
func appendTime(b []byte, t time.Time) ([]byte, error) {
	if t.Year() < 0 || t.Year() > 9999 {
		return nil, fmt.Errorf("encode %s: the year must be from 0 to 9999", t)
	}
	b = append(b, "<value><dateTime.iso8601>"...)
	b = t.AppendFormat(b, timeLayouts[0])
	return append(b, "</dateTime.iso8601>"+valueEnd...), nil
}

// base64Line is the number of bytes that Python encodes on one line of base64, which has 76 characters.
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

// mayNeedEscape is true for the bytes that appendText must examine before it copies them.
var mayNeedEscape = func() (bytes [256]bool) {
	for c := range bytes {
		bytes[c] = c >= utf8.RuneSelf || textClasses[c] != plainByte || c == '>'
	}
	return bytes
}()

// isPlain reports whether the first eight bytes of s are ASCII from the space upwards, other than <, > and &.
// It tests all eight bytes at once.
func isPlain(s string) bool {
	const each, high = 0x0101010101010101, 0x8080808080808080
	w := binary.LittleEndian.Uint64([]byte(s))
	// Each term has the high bit of some byte set if w contains the kind of byte that the term is named after.
	// Subtracting from a smaller byte sets that bit. The characters < and > differ only in the bit with value 2.
	nonASCII := w
	control := w - ' '*each
	ampersand := (w ^ '&'*each) - each
	angleBracket := ((w | 2*each) ^ '>'*each) - each
	return (nonASCII|control|ampersand|angleBracket)&high == 0
}

// appendText appends s as escaped character data. Characters that XML forbids become U+FFFD. A carriage return
// is written as a character reference, because XML parsers turn a literal one into a line feed.
func (e encoder) appendText(b []byte, s string) []byte {
	start := 0
	for i := 0; ; {
		for ; i+8 <= len(s) && isPlain(s[i:i+8]); i += 8 {
		}
		for i < len(s) && !mayNeedEscape[s[i]] {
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
		case !e.keepsControls: // Only control characters reach this case.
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
