package rpc

import (
	"errors"
	"reflect"

	"github.com/kolo/xmlrpc"
)

// decodeInto decodes a response into the variable that out points to.
//
// The library kolo/xmlrpc decodes a single flat struct, which is the result of most calls between nodes. This
// package decodes everything else. The library gets dynamic values wrong (an empty string becomes nil, and an
// untyped string is an error), takes seven times as long for long lists of structs, and rejects some responses,
// such as a log with control characters from Supervisor.
func decodeInto(out any, reply []byte) error {
	if isFlatStruct(out) {
		err := decodeFlat(out, reply)
		var fault *Fault
		if err == nil || errors.As(err, &fault) {
			return err
		}
	}
	value, err := DecodeReply(reply)
	if err != nil || out == nil {
		return err
	}
	return Assign(out, value)
}

// decodeFlat decodes a response with kolo/xmlrpc. After an error other than a fault, the caller tries
// DecodeReply.
func decodeFlat(out any, reply []byte) error {
	response := xmlrpc.Response(reply)
	err := response.Err()
	var fault xmlrpc.FaultError
	if errors.As(err, &fault) {
		return &Fault{Code: fault.Code, Text: fault.String}
	}
	if err != nil {
		return err
	}
	return response.Unmarshal(out)
}

// isFlatStruct reports whether target points to a struct that has only strings, signed integers, floats and
// booleans.
func isFlatStruct(target any) bool {
	t := reflect.TypeOf(target)
	if t == nil || t.Kind() != reflect.Pointer || t.Elem().Kind() != reflect.Struct || reflect.ValueOf(target).IsNil() {
		return false
	}
	for i := range t.Elem().NumField() {
		switch t.Elem().Field(i).Type.Kind() {
		case reflect.String, reflect.Bool, reflect.Int, reflect.Int8, reflect.Int16, reflect.Int32, reflect.Int64,
			reflect.Float32, reflect.Float64:
		default:
			return false
		}
	}
	return true
}
