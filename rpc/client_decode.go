package rpc

import (
	"bytes"
	"errors"
	"reflect"
	"slices"
	"strings"

	"github.com/kolo/xmlrpc"
)

// maxKoloReply is the size in bytes of the largest response for kolo/xmlrpc, which takes about seven times as long as
// DecodeReply.
const maxKoloReply = 256 << 10

// decodeInto decodes a response into the variable that out points to.
//
// The library kolo/xmlrpc decodes the response if it supports both the variable and the document. This package decodes
// all others, and those that the library rejects, such as a log with control characters from Supervisor.
func decodeInto(out any, reply []byte) error {
	if koloSupportsTarget(out) && koloSupportsReply(reply) {
		err := decodeWithKolo(out, reply)
		if _, isFault := errors.AsType[*Fault](err); err == nil || isFault {
			return err
		}
	}
	value, err := DecodeReply(reply)
	if err != nil || out == nil {
		return err
	}
	return Assign(out, value)
}

// decodeWithKolo decodes a response with kolo/xmlrpc, and converts the library's fault to a *Fault.
func decodeWithKolo(out any, reply []byte) error {
	response := xmlrpc.Response(reply)
	err := response.Err()
	if fault, ok := errors.AsType[xmlrpc.FaultError](err); ok {
		return &Fault{Code: fault.Code, Text: fault.String}
	}
	if err != nil {
		return err
	}
	return response.Unmarshal(out)
}

// koloSupportsTarget reports whether kolo/xmlrpc can fill the variable that target points to. The variable must be
// zero, because the library does not replace an earlier value with an empty string.
func koloSupportsTarget(target any) bool {
	v := reflect.ValueOf(target)
	if v.Kind() != reflect.Pointer || v.IsNil() {
		return false
	}
	return v.Elem().IsZero() && koloSupportsType(v.Elem().Type(), nil)
}

// koloSupportsType reports whether kolo/xmlrpc decodes t as Assign does. The result is false for an interface type,
// because the library stores an empty string there as nil. The parameter outer lists the types that enclose t.
func koloSupportsType(t reflect.Type, outer []reflect.Type) bool {
	if slices.Contains(outer, t) {
		return false // The library would not limit the nesting of a recursive type.
	}
	outer = append(outer, t)
	switch t.Kind() {
	case reflect.String, reflect.Bool, reflect.Int, reflect.Int8, reflect.Int16, reflect.Int32, reflect.Int64,
		reflect.Float32, reflect.Float64:
		return true
	case reflect.Slice:
		return koloSupportsType(t.Elem(), outer)
	case reflect.Map:
		return t.Key() == reflect.TypeFor[string]() && koloSupportsType(t.Elem(), outer)
	case reflect.Struct:
		for f := range t.Fields() {
			hasUnknownOption := strings.Contains(strings.TrimSuffix(f.Tag.Get("xmlrpc"), ",omitempty"), ",")
			if f.Anonymous || hasUnknownOption || !koloSupportsType(f.Type, outer) {
				return false
			}
		}
		return true
	}
	return false
}

// koloValueStarts lists the beginnings of the values that kolo/xmlrpc decodes correctly, in Python's layout. Without
// reporting an error, the library trims an untyped string, leaves base64 encoded, and turns an empty list into nil.
var koloValueStarts = []string{
	"<value><string>", "<value><int>", "<value><i4>", "<value><i8>", "<value><boolean>", "<value><double>",
	"<value><struct>", "<value><array><data>\n<value>",
}

// koloSupportsReply reports whether kolo/xmlrpc either decodes a response correctly or rejects it.
func koloSupportsReply(reply []byte) bool {
	// The library does not read to the end of the document, and cuts a string at a comment or a CDATA section.
	isComplete := bytes.HasSuffix(reply, []byte(replyEnd))
	if len(reply) > maxKoloReply || !isComplete || bytes.Contains(reply, []byte("<!")) {
		return false
	}
	supported := 0
	for _, start := range koloValueStarts {
		supported += bytes.Count(reply, []byte(start))
	}
	return supported == bytes.Count(reply, []byte("<value"))
}
