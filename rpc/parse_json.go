package rpc

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
)

// maxJSONDepth limits the nesting of arrays and objects in a JSON document.
const maxJSONDepth = 64

// ParseJSON parses a JSON document into the types that the XML-RPC decoder returns. Integers stay integers, and
// an object becomes a [Map] with its members in order. Empty input returns nil, and a JSON null is an error.
func ParseJSON(data []byte) (any, error) {
	if len(bytes.TrimSpace(data)) == 0 {
		return nil, nil
	}
	d := json.NewDecoder(bytes.NewReader(data))
	d.UseNumber()
	value, err := decodeJSONValue(d, 0)
	if err != nil {
		return nil, err
	}
	if _, err := d.Token(); err != io.EOF {
		return nil, errors.New("unexpected data after the value")
	}
	return value, nil
}

func decodeJSONValue(d *json.Decoder, depth int) (any, error) {
	if depth > maxJSONDepth {
		return nil, fmt.Errorf("it is nested deeper than %d", maxJSONDepth)
	}
	token, err := d.Token()
	if err == io.EOF {
		err = io.ErrUnexpectedEOF
	}
	if err != nil {
		return nil, err
	}
	switch t := token.(type) {
	case json.Number:
		if n, err := t.Int64(); err == nil {
			return Integer(n), nil
		}
		return t.Float64()
	case json.Delim:
		if t == '[' {
			list := []any{}
			for d.More() {
				item, err := decodeJSONValue(d, depth+1)
				if err != nil {
					return nil, err
				}
				list = append(list, item)
			}
			_, err := d.Token()
			return list, err
		}
		members := Map{}
		for d.More() {
			name, err := d.Token()
			if err != nil {
				return nil, err
			}
			value, err := decodeJSONValue(d, depth+1)
			if err != nil {
				return nil, err
			}
			members = append(members, Member{Name: name.(string), Value: value})
		}
		_, err := d.Token()
		return members, err
	case nil:
		return nil, errors.New("null is not allowed here")
	}
	return token, nil
}
