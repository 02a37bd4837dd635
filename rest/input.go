package rest

import (
	"encoding/json"
	"fmt"
	"mime"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"

	"github.com/supvisors/supvisors/rpc"
)

// input is what a request brings besides its path.
type input struct {
	whole  any            // the body as a value; nil without one
	object map[string]any // of a JSON body
	query  url.Values
	form   url.Values
}

// field returns a parameter from the JSON body, the query or the form, in this order, or its default. The error is that of a value
// which does not fit.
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
	default: // the fields are optional here, whatever the row says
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

// readInput reads the body as the route wants it. When it cannot be had, the answer is given and ok is false.
func (g *Gateway) readInput(w http.ResponseWriter, r *http.Request, kind bodyKind) (in *input, ok bool) {
	in = &input{}
	var err error
	in.query, err = url.ParseQuery(r.URL.RawQuery)
	if err != nil {
		g.refuse(w, http.StatusBadRequest, "the query cannot be read: "+err.Error())
		return nil, false
	}
	if r.Method == http.MethodGet || r.Method == http.MethodHead {
		return in, true
	}
	data, status := g.reader.Body(w, r, maxBody)
	if status != 0 {
		g.refuse(w, status, http.StatusText(status))
		return nil, false
	}
	media, _, _ := mime.ParseMediaType(r.Header.Get("Content-Type")) // what has none, or a wrong one, is neither
	isJSON := media == "application/json" || strings.HasSuffix(media, "+json")
	switch {
	case kind == textBody:
		in.whole = string(data)
	case kind == jsonBody:
		in.whole, err = rpc.ParseJSON(data)
		if err != nil {
			g.answer(w, http.StatusBadRequest, failure{
				Message: "INCORRECT_PARAMETERS: the body is not JSON: " + err.Error(),
				Code:    rpc.IncorrectParameters,
			})
			return nil, false
		}
	case isJSON:
		_ = json.Unmarshal(data, &in.object) // as with Supvisors' gateway, a broken body is none
	case media == "application/x-www-form-urlencoded":
		in.form, _ = url.ParseQuery(string(data))
	}
	return in, true
}

// fromPath reads a segment of a path as a parameter of a row. The error says what is expected; such a path leads nowhere.
func fromPath(p *rpc.Param, text string) (any, error) {
	if p.Values != nil {
		if slices.Contains(p.Values, text) {
			return text, nil
		}
		return nil, fmt.Errorf("%s is none of %s", text, strings.Join(p.Values, ", "))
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

// parseBool reads a boolean as Supvisors' gateway does.
func parseBool(text string) (bool, error) {
	switch strings.ToLower(text) {
	case "true", "1", "on":
		return true, nil
	case "false", "0", "":
		return false, nil
	}
	return false, fmt.Errorf("Invalid literal for boolean(): %s", text) //nolint:staticcheck // the words of Supvisors' gateway
}
