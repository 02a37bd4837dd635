package rest

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"mime"
	"mime/multipart"
	"net/url"
	"strings"

	"github.com/supvisors/supvisors/rpc"
)

// parseFields returns the fields of a JSON object or a form, including repeated ones. It recognizes JSON by its first
// character, because curl -d declares every body as a form.
func parseFields(contentType string, body []byte) (rpc.Map, error) {
	media, attributes, _ := mime.ParseMediaType(contentType) // A malformed header counts as none.
	switch text := string(bytes.TrimSpace(body)); {
	case text == "" || text == "null" || text == "[]":
		return nil, nil
	case text[0] == '{':
		return parseObject(body)
	case media == "multipart/form-data":
		return parseMultipart(body, attributes["boundary"])
	case text[0] != '[' && (media == "" || media == "application/x-www-form-urlencoded"):
		return parseForm(string(body))
	default:
		return nil, fmt.Errorf("%.60q is neither a JSON object nor declared as a form", text)
	}
}

// parseObject parses a JSON object. If the value of a member is unusable, the error names the member.
func parseObject(body []byte) (rpc.Map, error) {
	value, err := rpc.ParseJSON(body)
	if fields, ok := value.(rpc.Map); ok {
		return fields, nil
	}
	var members map[string]json.RawMessage
	if json.Unmarshal(body, &members) == nil {
		for name, member := range members {
			if _, err := rpc.ParseJSON(member); err != nil {
				return nil, fmt.Errorf("%.60q: %w", name, err)
			}
		}
	}
	return nil, fmt.Errorf("invalid JSON: %w", err)
}

// parseForm parses a query or a URL-encoded form, and keeps the order of its fields.
func parseForm(text string) (rpc.Map, error) {
	var fields rpc.Map
	for pair := range strings.SplitSeq(text, "&") {
		values, err := url.ParseQuery(pair)
		if err != nil {
			name, _, _ := strings.Cut(pair, "=")
			return nil, fmt.Errorf("%.60q: %w", name, err)
		}
		for name := range values {
			fields = append(fields, rpc.Member{Name: name, Value: values.Get(name)})
		}
		if len(fields) > maxFormFields {
			return nil, fmt.Errorf("it has more than %d fields", maxFormFields)
		}
	}
	return fields, nil
}

// maxFormFields limits the memory that a form of many short fields takes.
const maxFormFields = 10000

func parseMultipart(body []byte, boundary string) (rpc.Map, error) {
	var fields rpc.Map
	parts := multipart.NewReader(bytes.NewReader(body), boundary)
	for {
		part, err := parts.NextPart()
		if err == io.EOF { // A wrapped io.EOF means that the form is incomplete.
			return fields, nil
		}
		if err != nil {
			return nil, err
		}
		value, err := io.ReadAll(part)
		if err != nil {
			return nil, err
		}
		fields = append(fields, rpc.Member{Name: part.FormName(), Value: string(value)})
	}
}
