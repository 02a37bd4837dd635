package device

import (
	"bytes"
	"encoding/json"
	"io"
	"math"
	"mime"
	"net/http"
	"net/url"
	"strconv"
	"strings"
)

// maxBody is the size limit of a request body, in bytes.
const maxBody = 1 << 20

const formType = "application/x-www-form-urlencoded"

// fields holds a parsed request body: JSON values with numbers as json.Number, or the strings of a form.
type fields map[string]any

// readFields reads and parses the request body.
func (c *call) readFields() (fields, error) {
	data, status := c.h.authenticator.Body(c.w, c.r, maxBody)
	switch status {
	case 0:
		return parseFields(c.r.Header.Get("Content-Type"), data)
	case http.StatusBadRequest:
		return nil, &BadRequest{Text: "the body cannot be read"}
	}
	return nil, &httpError{status: status, text: http.StatusText(status)}
}

// parseFields parses a body that is empty, a JSON object or a form. It recognizes JSON regardless of the
// content type, because curl -d labels every body as a form.
func parseFields(kind string, data []byte) (fields, error) {
	data = bytes.TrimSpace(data)
	if len(data) == 0 {
		return fields{}, nil
	}
	if data[0] == '{' {
		d := json.NewDecoder(bytes.NewReader(data))
		d.UseNumber()
		var f fields
		if err := d.Decode(&f); err != nil {
			return nil, &BadRequest{Text: "the body is not JSON: " + err.Error()}
		}
		if _, err := d.Token(); err != io.EOF {
			return nil, &BadRequest{Text: "the body is not JSON: unexpected data after the object"}
		}
		return f, nil
	}
	if media, _, _ := mime.ParseMediaType(kind); media != formType {
		return nil, &BadRequest{Text: "the body is neither a JSON object nor a form"}
	}
	values, err := url.ParseQuery(string(data))
	if err != nil {
		return nil, &BadRequest{Text: "the body is not a form: " + err.Error()}
	}
	f := fields{}
	for name := range values {
		f[name] = values.Get(name)
	}
	return f, nil
}

// flag returns a boolean field such as force. The values true, 1, "1", "true" and "on" are true, in any letter
// case. All other values are false.
func (f fields) flag(name string) bool {
	switch v := f[name].(type) {
	case bool:
		return v
	case json.Number:
		return v == "1"
	case string:
		return isOn(v)
	}
	return false
}

func isOn(text string) bool {
	text = strings.ToLower(text) // Python clients send "True".
	return text == "1" || text == "true" || text == "on"
}

// text returns a string or integer field as a string, or "" if the field is absent.
func (f fields) text(name string) (string, error) {
	switch v := f[name].(type) {
	case nil:
		return "", nil
	case string:
		return v, nil
	case json.Number:
		if n, ok := parseInteger(string(v)); ok {
			return strconv.FormatInt(n, 10), nil
		}
	}
	return "", &BadRequest{Text: name + " must be a number or a name"}
}

// parseInteger parses a whole number in any notation, such as 1000, 1000.0 or 1e3.
func parseInteger(text string) (int64, bool) {
	if n, err := strconv.ParseInt(text, 10, 64); err == nil {
		return n, true
	}
	const exact = 1 << 53 // A float64 represents all integers below this limit exactly.
	x, err := strconv.ParseFloat(text, 64)
	if err != nil || x != math.Trunc(x) || math.Abs(x) >= exact {
		return 0, false
	}
	return int64(x), true
}

// bodyApp returns the group name of the application in the body's appId field, if the client may access it.
func (c *call) bodyApp(f fields) (string, error) {
	given, err := f.text("appId")
	if err != nil {
		return "", err
	}
	if given == "" {
		return "", &BadRequest{Text: "Missing app id"}
	}
	return c.resolveApp(given)
}

// pathApp returns the group name of the application in the path, if the client may access it.
func (c *call) pathApp() (string, error) {
	given, err := url.PathUnescape(c.params["appId"])
	if err != nil {
		return "", &BadRequest{Text: "Invalid app id"}
	}
	return c.resolveApp(given)
}

// readAppAndFields reads the body and returns the application from the path or, if the path has none, from the
// body.
func (c *call) readAppAndFields() (app string, f fields, err error) {
	inPath := c.params["appId"] != ""
	if inPath {
		app, err = c.pathApp()
	}
	if err == nil {
		f, err = c.readFields()
	}
	if err == nil && !inPath {
		app, err = c.bodyApp(f)
	}
	return app, f, err
}

// resolveApp converts an application ID or name to its group name, and checks that the client may access it.
func (c *call) resolveApp(given string) (string, error) {
	name, err := c.h.cfg.Device.AppName(given)
	if err != nil {
		return "", err
	}
	if !c.scope.coversApp(name, c.isReadOnly()) {
		return "", errWrongScope
	}
	return name, nil
}
