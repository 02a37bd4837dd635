package rest

import (
	"encoding/json"
	"fmt"
	"mime"
	"net/http"
	"net/url"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"

	"github.com/supvisors/supvisors/rpc"
)

// input holds the query and the parsed body of a request.
type input struct {
	body   any            // body is the whole request body as one parameter value, or nil.
	object map[string]any // object holds the fields of a JSON object body.
	query  url.Values
	form   url.Values
}

// field looks up parameter p in the JSON body, the query and the form, in that order, and falls back to its
// default. It returns an error if the value has the wrong type.
func (in *input) field(p *rpc.Param) (any, error) {
	var value any
	switch given, ok := in.object[p.Name]; {
	case ok:
		value = given
	case in.query.Has(p.Name):
		value = in.query.Get(p.Name)
	case in.form.Has(p.Name):
		value = in.form.Get(p.Name)
	case p.Optional:
		return p.Default, nil
	default:
		// Query and body fields are optional in REST, even if the RPC method requires the parameter.
		value = ""
	}
	if p.Kind != rpc.Boolean {
		if text, ok := value.(string); ok {
			return text, nil
		}
		return nil, fmt.Errorf("%v is not a string", value)
	}
	if b, ok := value.(bool); ok {
		return b, nil
	}
	return parseBool(fmt.Sprint(value))
}

// readInput parses the query, and the body according to kind. On failure it writes the error response and
// returns false.
func (g *Gateway) readInput(w http.ResponseWriter, r *http.Request, kind bodyKind) (in *input, ok bool) {
	in = &input{}
	var err error
	in.query, err = parseQuery(r.URL.RawQuery)
	if err != nil {
		g.writeError(w, http.StatusBadRequest, "the query cannot be read: "+err.Error())
		return nil, false
	}
	if r.Method == http.MethodGet || r.Method == http.MethodHead {
		return in, true
	}
	data, status := g.reader.Body(w, r, maxBody)
	if status != 0 {
		g.writeError(w, status, http.StatusText(status))
		return nil, false
	}
	// A missing or malformed Content-Type counts as neither JSON nor a form.
	media, _, _ := mime.ParseMediaType(r.Header.Get("Content-Type"))
	isJSON := media == "application/json" || strings.HasSuffix(media, "+json")
	switch {
	case kind == textBody:
		in.body = string(data)
	case kind == jsonBody:
		in.body, err = rpc.ParseJSON(data)
		if err != nil {
			g.writeJSON(w, http.StatusBadRequest, failure{
				Message: "INCORRECT_PARAMETERS: the body is not JSON: " + err.Error(),
				Code:    rpc.IncorrectParameters,
				Hint:    suggestBody(r.URL.Path),
			})
			return nil, false
		}
	case isJSON:
		_ = json.Unmarshal(data, &in.object) // Supvisors' gateway also treats invalid JSON as an empty body.
	case media == "application/x-www-form-urlencoded":
		in.form, _ = parseQuery(string(data))
	}
	return in, true
}

// literalInQuery matches a semicolon and a percent sign, the latter with its digits if it begins an escape.
var literalInQuery = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(`;|%([[:xdigit:]]{2})?`) })

// parseQuery is like url.ParseQuery, but takes a semicolon and a lone percent sign literally, as Supvisors' gateway does.
func parseQuery(query string) (url.Values, error) {
	return url.ParseQuery(literalInQuery().ReplaceAllStringFunc(query, func(match string) string {
		if len(match) > 1 {
			return match
		}
		return url.QueryEscape(match)
	}))
}

// parseSegment converts a path segment to the type of parameter p. The error describes the expected value, and
// the caller reports it with status 404.
func parseSegment(p *rpc.Param, text string) (any, error) {
	if p.Values != nil {
		if slices.Contains(p.Values, text) {
			return text, nil
		}
		return nil, fmt.Errorf("%s is not one of %s", text, strings.Join(p.Values, ", "))
	}
	switch word := p.TypeWord(); word {
	case "int":
		if n, err := strconv.ParseInt(text, 10, 64); err == nil && text[0] != '+' {
			return rpc.Integer(n), nil
		}
		return nil, fmt.Errorf("%s is not an integer", text)
	case "double":
		if f, err := strconv.ParseFloat(text, 64); err == nil && strings.Trim(text, "-.0123456789") == "" {
			return f, nil
		}
		return nil, fmt.Errorf("%s is not a number", text)
	case "boolean":
		return parseBool(text)
	}
	return text, nil
}

// parseBool accepts the same boolean spellings as Supvisors' gateway.
func parseBool(text string) (bool, error) {
	switch strings.ToLower(text) {
	case "true", "1", "on":
		return true, nil
	case "false", "0", "":
		return false, nil
	}
	//nolint:staticcheck // The capitalized message is the one that Supvisors' gateway sends.
	return false, fmt.Errorf("Invalid literal for boolean(): %s", text)
}
