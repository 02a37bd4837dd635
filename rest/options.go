package rest

import (
	"fmt"
	"net/http"
	"net/url"
	"reflect"
	"slices"
	"strings"

	"github.com/supvisors/supvisors/rpc"
)

// isStrict reports whether the routes of a method use every part of a request or refuse it. The other routes ignore
// unknown input, as Supvisors' gateway does.
func isStrict(method string) bool { return strings.HasPrefix(method, "ops.") }

// isHarmless reports whether a strict route accepts a field that is none of its options. Scripts send wait=true with
// every request, and browsers' libraries add the cache buster _.
func isHarmless(name, value string) bool {
	if name == "wait" {
		waits, err := parseBool(value)
		return err == nil && waits
	}
	return name == "_"
}

// isHarmlessQuery reports whether all fields of a query are harmless.
func isHarmlessQuery(query url.Values) bool {
	for name, values := range query {
		if slices.ContainsFunc(values, func(value string) bool { return !isHarmless(name, value) }) {
			return false
		}
	}
	return true
}

// options holds the values that a request to a strict route has given, by name.
type options struct {
	route  *route
	values map[string]any
}

// readStrictParams is like readParams for a strict route.
func (g *Gateway) readStrictParams(w http.ResponseWriter, req *http.Request, r *route) (params []any, ok bool) {
	var body []byte
	if req.Body != nil && req.Body != http.NoBody {
		var status int
		body, status = g.reader.Body(w, req, maxBody)
		if status != 0 {
			g.writeError(w, status, http.StatusText(status))
			return nil, false
		}
	}
	o := options{route: r, values: map[string]any{}}
	for i, s := range r.sources {
		if s.from != inPath {
			continue
		}
		o.values[s.name], ok = g.readSegment(w, req, &r.method.Params[i], s.name)
		if !ok {
			return nil, false
		}
	}
	params, err := o.bind(req, body)
	if err != nil {
		g.writeFault(w, rpc.NewFault(rpc.IncorrectParameters, err.Error()))
		return nil, false
	}
	return params, true
}

// bind adds the query and the body to the values from the path, and returns the parameters of the method.
func (o options) bind(req *http.Request, body []byte) ([]any, error) {
	query, err := parseForm(req.URL.RawQuery)
	if err != nil {
		return nil, fmt.Errorf("the query cannot be read: %w", err)
	}
	var fields rpc.Map
	var wholeBody any
	switch o.route.body {
	case fieldsBody:
		fields, err = parseFields(req.Header.Get("Content-Type"), body)
	case textBody:
		wholeBody = string(body)
	case jsonBody:
		wholeBody, err = rpc.ParseJSON(body)
	}
	if err != nil {
		return nil, fmt.Errorf("the body cannot be read: %w", err)
	}
	for _, part := range []rpc.Map{query, fields} {
		if err := o.add(part); err != nil {
			return nil, err
		}
	}
	return o.params(wholeBody), nil
}

// add adds the fields of the query or of the body. Repeating a list within one of them extends the list. Any other
// repetition must have the same value.
func (o options) add(fields rpc.Map) error {
	lists := map[string][]any{}
	for _, f := range fields {
		p, err := o.lookUp(f.Name)
		if err != nil && isHarmless(f.Name, fmt.Sprint(f.Value)) {
			continue
		}
		if err != nil {
			return err
		}
		value, err := convertOption(p, f.Value)
		if err != nil {
			return fmt.Errorf("%s: %w", f.Name, err)
		}
		if list, isList := value.([]any); isList {
			lists[f.Name] = append(lists[f.Name], list...)
		} else if err := o.set(f.Name, value); err != nil {
			return err
		}
	}
	for name, list := range lists {
		if err := o.set(name, list); err != nil {
			return err
		}
	}
	return nil
}

func (o options) set(name string, value any) error {
	if earlier, ok := o.values[name]; ok && !reflect.DeepEqual(earlier, value) {
		return fmt.Errorf("%s is given twice with different values", name)
	}
	o.values[name] = value
	return nil
}

// lookUp returns the parameter, or the member of a parameter, that a field of a request names.
func (o options) lookUp(name string) (*rpc.Param, error) {
	var known []string
	for _, p := range o.route.namedParams() {
		if p.name == name {
			return p.Param, nil
		}
		if p.where != "path" {
			known = append(known, p.name)
		}
	}
	if known == nil {
		return nil, fmt.Errorf("unknown option %.60q; this route has no options", name)
	}
	return nil, fmt.Errorf("unknown option %.60q; the options are %s", name, strings.Join(known, ", "))
}

// convertOption converts a text or a JSON value to the type of p.
func convertOption(p *rpc.Param, value any) (any, error) {
	if p.Kind == rpc.Boolean && slices.Contains(queryFields, p.Name) {
		return parseBool(fmt.Sprint(value)) // wait has the same spellings on all routes.
	}
	wrongType := fmt.Errorf("the value is not of type %s", p.TypeWord())
	// XML-RPC converts true to 1, which would turn {"back": true} into a rollback to version 1.
	if _, isBool := value.(bool); isBool && p.TypeWord() == "int" {
		return nil, wrongType
	}
	// Binding p as the only member of a struct applies the conversions of the method table.
	holder := rpc.Method{Params: []rpc.Param{{Kind: rpc.Struct, Members: []rpc.Param{*p}}}}
	args, err := holder.Bind(rpc.Map{{Name: p.Name, Value: value}})
	if err != nil {
		return nil, wrongType
	}
	value, _ = args.Struct(0).Get(p.Name)
	list, _ := value.([]any)
	for i, item := range list {
		if _, ok := item.(string); !ok {
			return nil, fmt.Errorf("element %d is not a string", i+1)
		}
	}
	return value, nil
}

// params arranges the values as the parameters of the method.
func (o options) params(wholeBody any) []any {
	params := make([]any, len(o.route.sources))
	for i, s := range o.route.sources {
		p := &o.route.method.Params[i]
		value, isGiven := o.values[s.name]
		switch {
		case s.from == fixedValue:
			value = s.value
		case s.from == inBody:
			value = wholeBody
		case s.from == inMembers:
			members := rpc.Map{}
			for _, m := range p.Members {
				if given, ok := o.values[m.Name]; ok {
					members = append(members, rpc.Member{Name: m.Name, Value: given})
				}
			}
			value = members
		case !isGiven && p.Optional:
			value = p.Default
		case !isGiven:
			value = "" // Fields are optional in REST, even if the RPC method requires the parameter.
		}
		params[i] = value
	}
	return params
}
