package rest

import (
	"reflect"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/supvisors/supvisors/rpc"
)

// object builds a JSON object from alternating names and values. It is not inlined, because the API documents
// call it hundreds of times.
//
//go:noinline
func object(pairs ...any) rpc.Map {
	m := make(rpc.Map, 0, len(pairs)/2)
	for i := 0; i < len(pairs); i += 2 {
		m = append(m, rpc.Member{Name: pairs[i].(string), Value: pairs[i+1]})
	}
	return m
}

// schemaBuilder builds JSON schemas for Go types. Each struct type gets a definition under its Go name.
type schemaBuilder struct {
	prefix      string // prefix precedes the type name in a $ref value.
	definitions map[string]any
	types       map[string]reflect.Type // types has the Go type of each definition.
}

func newSchemaBuilder(prefix string) *schemaBuilder {
	return &schemaBuilder{prefix: prefix, definitions: map[string]any{}, types: map[string]reflect.Type{}}
}

// definitionName returns the Go name of t, followed by a number if a type from another package has taken that name.
func (s *schemaBuilder) definitionName(t reflect.Type) string {
	name := t.Name()
	for n := 2; s.types[name] != nil && s.types[name] != t; n++ {
		name = t.Name() + strconv.Itoa(n)
	}
	s.types[name] = t
	return name
}

// resultSchema returns the schema of an RPC method's result.
func (s *schemaBuilder) resultSchema(r rpc.Result) rpc.Map {
	schema := s.typeSchema(reflect.TypeOf(r.Type))
	if r.Or != nil {
		return object("anyOf", []any{schema, s.typeSchema(reflect.TypeOf(r.Or))})
	}
	return schema
}

func (s *schemaBuilder) typeSchema(t reflect.Type) rpc.Map {
	if t == nil {
		return rpc.Map{}
	}
	switch t.Kind() {
	case reflect.Bool:
		return object("type", "boolean")
	case reflect.String:
		return object("type", "string")
	case reflect.Int, reflect.Int8, reflect.Int16, reflect.Int32, reflect.Int64, reflect.Uint, reflect.Uint8,
		reflect.Uint16, reflect.Uint32, reflect.Uint64:
		return object("type", "integer")
	case reflect.Float32, reflect.Float64:
		return object("type", "number")
	case reflect.Pointer:
		return s.typeSchema(t.Elem())
	case reflect.Slice, reflect.Array:
		if t == reflect.TypeFor[rpc.Map]() {
			return object("type", "object")
		}
		if t.Elem().Kind() == reflect.Uint8 {
			return object("type", "string", "format", "byte")
		}
		return object("type", "array", "items", s.typeSchema(t.Elem()))
	case reflect.Map:
		return object("type", "object", "additionalProperties", s.typeSchema(t.Elem()))
	case reflect.Struct:
		if t == reflect.TypeFor[time.Time]() {
			return object("type", "string")
		}
		return s.structRef(t)
	}
	return rpc.Map{}
}

// structRef returns a reference to the definition of struct type t, and adds the definition on first use.
func (s *schemaBuilder) structRef(t reflect.Type) rpc.Map {
	name := s.definitionName(t)
	if _, known := s.definitions[name]; !known {
		s.definitions[name] = nil // The placeholder stops the recursion if the type refers to itself.
		properties, required := rpc.Map{}, []string{}
		for _, f := range rpc.Fields(t) {
			properties = append(properties, rpc.Member{Name: f.Name, Value: s.typeSchema(f.Type)})
			if !f.OmitEmpty {
				required = append(required, f.Name)
			}
		}
		definition := object("type", "object", "properties", properties)
		if len(required) > 0 { // Swagger 2.0 forbids an empty list.
			definition = append(definition, rpc.Member{Name: "required", Value: required})
		}
		s.definitions[name] = definition
	}
	return object("$ref", s.prefix+name)
}

// hasDefault reports whether p has a default worth documenting. For a parameter of kind Any, the empty string
// only marks an omitted value.
func hasDefault(p *rpc.Param) bool { return p.Default != nil && (p.Kind != rpc.Any || p.Default != "") }

// paramSchema returns the JSON schema of an RPC parameter.
func paramSchema(p *rpc.Param) rpc.Map {
	types := map[string]string{
		"int":     "integer",
		"double":  "number",
		"boolean": "boolean",
		"array":   "array",
		"struct":  "object",
	}
	kind, ok := types[p.TypeWord()]
	if !ok {
		kind = "string"
	}
	schema := object("type", kind)
	if kind == "array" { // Swagger 2.0 requires items, and a query holds only strings.
		schema = append(schema, rpc.Member{Name: "items", Value: object("type", "string")})
	}
	if p.Values != nil {
		schema = append(schema, rpc.Member{Name: "enum", Value: slices.Clone(p.Values)})
	}
	if p.Optional && hasDefault(p) {
		schema = append(schema, rpc.Member{Name: "default", Value: p.Default})
	}
	return schema
}

// exampleValue returns a realistic value of parameter p for the API documents.
func exampleValue(p *rpc.Param, name string) any {
	switch {
	case p.Values != nil:
		return p.Values[0]
	case hasDefault(p):
		return p.Default
	case p.TypeWord() == "int":
		return 1
	case p.TypeWord() == "double":
		return 5.0
	case p.Kind == rpc.Boolean:
		return true
	}
	examples := map[string]string{
		"namespec":         "shop:cart",
		"name":             "shop:cart",
		"application_name": "shop",
		"identifier":       "node_a",
		"program_name":     "cart",
		"regex":            "cart",
		"signal":           "HUP",
		"type":             "kind",
	}
	if text, ok := examples[name]; ok {
		return text
	}
	return strings.ReplaceAll(name, "_", "-")
}
