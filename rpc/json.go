package rpc

import (
	"encoding/base64"
	"fmt"
	"math"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode/utf8"
)

// AppendJSON appends the JSON encoding of an XML-RPC value to b. The output is what Python would write for the
// value that its XML-RPC client received: members keep their names and order, and a float always has a decimal
// point or an exponent.
//
// Bytes are written as a base64 string, a time in the format of XML-RPC, and NaN and infinities as null.
func AppendJSON(b []byte, value any) ([]byte, error) {
	if text, ok := value.(string); ok && len(text) > chunkSize {
		// Growing the buffer step by step would allocate several times the size of a long log.
		b = slices.Grow(b, len(text)+len(text)/8)
	}
	return appendJSON(b, reflect.ValueOf(value), 0)
}

func appendJSON(b []byte, v reflect.Value, depth int) ([]byte, error) {
	if depth > maxDepth {
		return nil, errDepth
	}
	switch v.Kind() {
	case reflect.Invalid:
		return append(b, "null"...), nil
	case reflect.String:
		return appendQuoted(b, v.String()), nil
	case reflect.Int, reflect.Int8, reflect.Int16, reflect.Int32, reflect.Int64:
		return strconv.AppendInt(b, v.Int(), 10), nil
	case reflect.Uint, reflect.Uint8, reflect.Uint16, reflect.Uint32, reflect.Uint64, reflect.Uintptr:
		return strconv.AppendUint(b, v.Uint(), 10), nil
	case reflect.Bool:
		return strconv.AppendBool(b, v.Bool()), nil
	case reflect.Float32, reflect.Float64:
		if f := v.Float(); !math.IsNaN(f) && !math.IsInf(f, 0) {
			return appendNumber(b, f), nil
		}
		return append(b, "null"...), nil
	case reflect.Pointer, reflect.Interface:
		return appendJSON(b, v.Elem(), depth+1)
	case reflect.Slice, reflect.Array:
		return appendJSONList(b, v, depth)
	case reflect.Map:
		if v.Type().Key().Kind() != reflect.String {
			return nil, fmt.Errorf("encode %s: map keys must be strings", v.Type())
		}
		keys := v.MapKeys()
		slices.SortFunc(keys, func(a, b reflect.Value) int { return strings.Compare(a.String(), b.String()) })
		return appendObject(b, len(keys), depth, func(i int) (string, reflect.Value) {
			return keys[i].String(), v.MapIndex(keys[i])
		})
	case reflect.Struct:
		if v.Type() == timeType {
			return appendQuoted(b, v.Interface().(time.Time).Format(timeLayouts[0])), nil
		}
		return appendJSONStruct(b, v, depth)
	}
	return nil, fmt.Errorf("encode %s: it has no json form", v.Type())
}

func appendJSONList(b []byte, v reflect.Value, depth int) ([]byte, error) {
	switch {
	case v.Type() == mapType:
		m := v.Interface().(Map)
		return appendObject(b, len(m), depth, func(i int) (string, reflect.Value) {
			return m[i].Name, reflect.ValueOf(m[i].Value)
		})
	case v.Type().Elem().Kind() == reflect.Uint8:
		return appendQuoted(b, base64.StdEncoding.EncodeToString(bytesOf(v))), nil
	}
	b = append(b, '[')
	for i := range v.Len() {
		if i > 0 {
			b = append(b, ", "...)
		}
		var err error
		b, err = appendJSON(b, v.Index(i), depth+1)
		if err != nil {
			return nil, err
		}
	}
	return append(b, ']'), nil
}

func appendJSONStruct(b []byte, v reflect.Value, depth int) ([]byte, error) {
	var included []*field
	fields := layoutOf(v.Type()).fields
	for i := range fields {
		if f := &fields[i]; !f.omitEmpty || !v.FieldByIndex(f.index).IsZero() {
			included = append(included, f)
		}
	}
	return appendObject(b, len(included), depth, func(i int) (string, reflect.Value) {
		return included[i].name, v.FieldByIndex(included[i].index)
	})
}

// appendObject appends a JSON object with n members. It calls member for the name and the value of each.
func appendObject(b []byte, n, depth int, member func(i int) (string, reflect.Value)) ([]byte, error) {
	b = append(b, '{')
	for i := range n {
		if i > 0 {
			b = append(b, ", "...)
		}
		name, value := member(i)
		b = append(appendQuoted(b, name), ": "...)
		var err error
		b, err = appendJSON(b, value, depth+1)
		if err != nil {
			return nil, fmt.Errorf("member %s: %w", name, err)
		}
	}
	return append(b, '}'), nil
}

// appendQuoted appends s as a JSON string. Invalid UTF-8 becomes U+FFFD. HTML characters are not escaped.
func appendQuoted(b []byte, s string) []byte {
	b = append(b, '"')
	start := 0
	for i := countPlainBytes(s); i < len(s); i += countPlainBytes(s[i:]) {
		escape, size := "", 1
		switch c := s[i]; {
		case c >= utf8.RuneSelf:
			var r rune
			r, size = utf8.DecodeRuneInString(s[i:])
			if r == utf8.RuneError && size == 1 {
				escape = "\uFFFD"
			}
		case c == '"':
			escape = `\"`
		case c == '\\':
			escape = `\\`
		case c == '\n':
			escape = `\n`
		case c == '\r':
			escape = `\r`
		case c == '\t':
			escape = `\t`
		case c < ' ':
			escape = `\u00` + hexByte(c)
		}
		if escape != "" {
			b = append(b, s[start:i]...)
			b = append(b, escape...)
			start = i + size
		}
		i += size
	}
	b = append(b, s[start:]...)
	return append(b, '"')
}

// countPlainBytes returns the length of the ASCII text at the start of s that needs no escape in JSON. It is not inlined,
// so that its loop keeps its variables in registers.
//
//go:noinline
func countPlainBytes(s string) int {
	for i := range len(s) {
		if c := s[i]; c-' ' >= utf8.RuneSelf-' ' || c == '"' || c == '\\' {
			return i
		}
	}
	return len(s)
}

func hexByte(c byte) string {
	const digits = "0123456789abcdef"
	return string([]byte{digits[c>>4], digits[c&15]})
}

// appendNumber formats a float like Python's repr. It uses the fewest digits that identify the value, and an
// exponent only for very large or very small values.
func appendNumber(b []byte, v float64) []byte {
	switch size := math.Abs(v); {
	case math.IsNaN(v):
		b = append(b, "nan"...)
	case math.IsInf(v, 0):
		b = append(b, strings.TrimPrefix(strings.ToLower(strconv.FormatFloat(v, 'g', -1, 64)), "+")...)
	case size != 0 && (size < 1e-4 || size >= 1e16):
		b = strconv.AppendFloat(b, v, 'e', -1, 64)
	case v == math.Trunc(v):
		b = strconv.AppendFloat(b, v, 'f', 1, 64)
	default:
		b = strconv.AppendFloat(b, v, 'f', -1, 64)
	}
	return b
}
