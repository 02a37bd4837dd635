package agent

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"io"
	"net/http"
	"net/url"
	"reflect"
	"slices"
	"strings"
)

// readBody reads the request body, up to the route's size limit.
func (c *call) readBody() ([]byte, error) {
	data, status := c.authenticator.Body(c.w, c.r, cmp.Or(c.bodyLimit, maxBody))
	switch status {
	case 0:
		return data, nil
	case http.StatusRequestEntityTooLarge:
		return nil, errTooLarge
	case http.StatusRequestTimeout:
		return nil, errTooSlow
	}
	return nil, &BadInput{Input: "body", Text: "the body cannot be read"}
}

// decode parses the request body as JSON, regardless of its content type, into a struct or a slice of structs.
// Field names are case-insensitive, unknown fields are ignored, and numbers stay json.Number. Errors refer to
// the object as objectName, or as "body" if objectName is empty.
func (c *call) decode(objectName string, into any) error {
	data, err := c.readBody()
	if err != nil {
		return err
	}
	prefix := objectName + "."
	if objectName == "" {
		objectName = "body"
		prefix = ""
	}
	firstByte := byte('{')
	form := "object"
	if reflect.TypeOf(into).Elem().Kind() == reflect.Slice {
		firstByte = '['
		form = "list"
	}
	data = bytes.TrimSpace(data)
	if len(data) == 0 || data[0] != firstByte {
		return &BadInput{Input: objectName, Text: "the body must be a JSON " + form}
	}
	d := json.NewDecoder(bytes.NewReader(data))
	d.UseNumber()
	err = d.Decode(into)
	if e, ok := errors.AsType[*json.UnmarshalTypeError](err); ok {
		if field := withoutIndexes(e.Field); field != "" {
			return &BadInput{Input: prefix + field, Text: field + " must be " + describeType(e.Type)}
		}
	}
	if err != nil {
		return &BadInput{Input: objectName, Text: "the body is not JSON: " + err.Error()}
	}
	if _, err := d.Token(); err != io.EOF {
		return &BadInput{Input: objectName, Text: "the body is not JSON: unexpected data after the " + form}
	}
	return nil
}

// inField prefixes the field path of a type error with name. Package json adds no path to the errors of UnmarshalJSON
// methods.
func inField(name string, err error) error {
	if e, ok := errors.AsType[*json.UnmarshalTypeError](err); ok {
		e.Field = strings.TrimSuffix(name+"."+e.Field, ".")
	}
	return err
}

// withoutIndexes removes the array indexes from a field path, so that "inputs.0.name" becomes "inputs.name".
func withoutIndexes(path string) string {
	isIndex := func(element string) bool { return strings.Trim(element, "0123456789") == "" }
	return strings.Join(slices.DeleteFunc(strings.Split(path, "."), isIndex), ".")
}

// describeType describes the JSON value that a field of type t accepts, for an error message.
func describeType(t reflect.Type) string {
	switch t.Kind() {
	case reflect.Bool:
		return "true or false"
	case reflect.String:
		return "a text"
	case reflect.Slice:
		return "a list"
	}
	return "an object"
}

// queryFlag parses a query parameter that must be "true" or "false". It returns fallback if the parameter is
// absent.
func (c *call) queryFlag(name string, fallback bool) (bool, error) {
	query, err := url.ParseQuery(c.r.URL.RawQuery)
	if err != nil {
		// The parse error is omitted, because it may contain the API key.
		return false, &BadInput{Input: "url", Text: "the query cannot be read"}
	}
	switch values := query[name]; {
	case len(values) == 0:
		return fallback, nil
	case len(values) == 1 && values[0] == "true":
		return true, nil
	case len(values) == 1 && values[0] == "false":
		return false, nil
	}
	return false, &BadInput{Input: "url." + name, Text: name + " must be true or false"}
}

// pathParam returns the unescaped value of a path parameter.
func (c *call) pathParam(name string) (string, error) {
	value, err := url.PathUnescape(c.params[name])
	if err != nil || strings.Contains(value, "\x00") {
		return "", &BadInput{Input: name, Text: "the path cannot be read"}
	}
	return value, nil
}
