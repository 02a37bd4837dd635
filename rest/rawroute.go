package rest

import (
	"reflect"
	"slices"
	"strings"

	"github.com/supvisors/supvisors/rpc"
)

// A RawRoute describes a route that another handler serves beside the gateway, such as an upload or a stream.
type RawRoute struct {
	Verb string
	Path string // Path is a template in which segments in braces are parameters.
	ID   string // ID is the OpenAPI operation ID.
	Doc  string
	// Params lists the parameters of the path and of the query.
	Params []rpc.Param
	// HasUpload is true if the body of the request is a file.
	HasUpload bool
	// Produces lists the media types of a successful response.
	Produces []string
	// Line, if not nil, has the type of one line of an application/x-ndjson response.
	Line any
}

// openAPIOperation describes the route.
func (r RawRoute) openAPIOperation(s *schemaBuilder) rpc.Map {
	parameters := []any{}
	for i, p := range r.Params {
		where := "query"
		if strings.Contains(r.Path, "{"+p.Name+"}") {
			where = "path"
		}
		parameters = append(parameters, object("name", p.Name, "in", where, "required", where == "path",
			"description", p.Doc, "schema", paramSchema(&r.Params[i])))
	}
	binary := object("type", "string", "format", "binary")
	content := rpc.Map{}
	for _, media := range r.Produces {
		schema := binary
		switch media {
		case "text/plain":
			schema = object("type", "string")
		case "application/x-ndjson":
			schema = s.typeSchema(reflect.TypeOf(r.Line))
		case "application/json":
			schema = object("type", "object")
		}
		content = append(content, rpc.Member{Name: media, Value: object("schema", schema)})
	}
	refusal := object("description", "a JSON object whose message says why the request is invalid")
	// If any response is declared as JSON, some generated clients discard a successful response of another type.
	if slices.Contains(r.Produces, "application/json") {
		body := object("application/json", object("schema", s.typeSchema(failureType)))
		refusal = append(refusal, rpc.Member{Name: "content", Value: body})
	}
	namespace, _, _ := strings.Cut(strings.TrimPrefix(r.Path, "/"), "/")
	operation := object("tags", []any{namespace}, "operationId", r.ID, "summary", r.Doc, "parameters", parameters,
		"responses", object("200", object("description", "success", "content", content), "400", refusal))
	if r.HasUpload {
		body := object("required", true, "content", object("application/octet-stream", object("schema", binary)))
		operation = append(operation, rpc.Member{Name: "requestBody", Value: body})
	}
	return operation
}
