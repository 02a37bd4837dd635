package reference

import (
	"maps"
	"path"
	"reflect"
	"slices"
	"strings"

	"github.com/supvisors/supvisors/rpc"
)

// mapType is a slice in Go, but a struct with arbitrary members in a response.
var mapType = reflect.TypeFor[rpc.Map]()

// structName returns the name of a struct in the reference and in members.txt. The name includes the package where the
// Go name alone says too little, as in CrashReport.
func structName(t reflect.Type) string {
	switch pkg := path.Base(t.PkgPath()); pkg {
	case "api", "supvisors", "why", "ops", "cluster":
		return t.Name()
	case "output":
		return "Log" + t.Name() // OutputLine is a type of package ops.
	default:
		return strings.ToUpper(pkg[:1]) + pkg[1:] + t.Name()
	}
}

// describeType returns the type as a client sees it, such as "array of string". formatStruct supplies the text for a
// struct with fixed members.
func describeType(t reflect.Type, formatStruct func(reflect.Type) string) string {
	if t == mapType {
		return rpc.Struct.String()
	}
	switch t.Kind() {
	case reflect.Struct:
		return formatStruct(t)
	case reflect.Pointer:
		return describeType(t.Elem(), formatStruct)
	case reflect.Slice:
		return "array of " + describeType(t.Elem(), formatStruct)
	case reflect.Map:
		return "struct of " + describeType(t.Elem(), formatStruct)
	case reflect.Bool:
		return rpc.Boolean.String()
	case reflect.Int, reflect.Int64:
		return rpc.Int.String()
	case reflect.Float64:
		return rpc.Double.String()
	case reflect.String:
		return rpc.String.String()
	}
	return rpc.Any.String()
}

// resultTypes returns the types that m can return.
func resultTypes(m *rpc.Method) (types []reflect.Type) {
	for _, value := range []any{m.Result.Type, m.Result.Or} {
		if value != nil {
			types = append(types, reflect.TypeOf(value))
		}
	}
	return types
}

// describeResultType applies describeType to the result of m.
func describeResultType(m *rpc.Method, formatStruct func(reflect.Type) string) string {
	var names []string
	for _, t := range resultTypes(m) {
		names = append(names, describeType(t, formatStruct))
	}
	return strings.Join(names, " or ")
}

// resultStructs returns the structs that occur in the results of the methods, outermost first.
func resultStructs(methods ...*rpc.Method) (structs []reflect.Type) {
	for _, m := range methods {
		for _, t := range resultTypes(m) {
			structs = appendStructs(structs, t)
		}
	}
	return structs
}

// appendStructs appends the structs that occur in t and are not yet in the list.
func appendStructs(list []reflect.Type, t reflect.Type) []reflect.Type {
	if t == mapType || slices.Contains(list, t) {
		return list
	}
	switch t.Kind() {
	case reflect.Pointer, reflect.Slice, reflect.Map:
		return appendStructs(list, t.Elem())
	case reflect.Struct:
		list = append(list, t)
		for _, f := range rpc.Fields(t) {
			list = appendStructs(list, f.Type)
		}
	}
	return list
}

// A member is a member of a struct in a result. Its meaning is empty if members.txt lacks it.
type member struct {
	rpc.Field
	meaning string
}

// listMembers returns the members of a struct in the order of the response.
func listMembers(t reflect.Type) (members []member) {
	meanings := lookupMeanings(t)
	for _, f := range rpc.Fields(t) {
		meaning := meanings[f.Name]
		if f.OmitEmpty && meaning != "" {
			meaning += " (may be absent)"
		}
		members = append(members, member{Field: f, meaning: meaning})
	}
	return members
}

// lookupMeanings returns the meanings of the members of t, including those of the structs that it embeds.
func lookupMeanings(t reflect.Type) map[string]string {
	meanings := map[string]string{}
	for f := range t.Fields() {
		if f.Anonymous && f.Type.Kind() == reflect.Struct {
			maps.Copy(meanings, lookupMeanings(f.Type))
		}
	}
	maps.Copy(meanings, memberGlossary.lookup(structName(t)))
	return meanings
}
