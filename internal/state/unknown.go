package state

import (
	"encoding/json"
	"reflect"
	"strings"
)

// keepUnknown preserves JSON fields that a Go type does not know. The map "object" is the JSON encoding of the
// value "from", and "old" is the JSON that was stored before. Each field of "old" that the value's type does
// not declare is copied to "object", also within nested structs. Declared fields that were omitted because they
// are empty are not copied. The result is true if a field was copied.
func keepUnknown(object, old map[string]json.RawMessage, from any) bool {
	return mergeUnknown(object, old, reflect.TypeOf(from))
}

func mergeUnknown(object, old map[string]json.RawMessage, t reflect.Type) (hasCopied bool) {
	for t.Kind() == reflect.Pointer {
		t = t.Elem()
	}
	if t.Kind() != reflect.Struct || len(old) == 0 {
		return false
	}
	known := knownFields(t)
	for name, value := range old {
		// Package encoding/json matches field names case-insensitively.
		field, ok := known[strings.ToLower(name)]
		if !ok {
			object[name] = value
			hasCopied = true
			continue
		}
		if kind := field.kind.Kind(); kind == reflect.Map || kind == reflect.Slice {
			continue
		}
		var inner, oldInner map[string]json.RawMessage
		if json.Unmarshal(object[field.name], &inner) == nil && inner != nil &&
			json.Unmarshal(value, &oldInner) == nil {
			hasCopied = mergeUnknown(inner, oldInner, field.kind) || hasCopied
			if merged, err := json.Marshal(inner); err == nil {
				object[field.name] = merged
			}
		}
	}
	return hasCopied
}

type knownField struct {
	name string // name is the field's name in JSON.
	kind reflect.Type
}

// knownFields returns the fields that encoding/json writes for a struct, by lower-case name.
func knownFields(t reflect.Type) map[string]knownField {
	known := make(map[string]knownField)
	for _, f := range reflect.VisibleFields(t) {
		name, _, _ := strings.Cut(f.Tag.Get("json"), ",")
		if name == "-" || !f.IsExported() || f.Anonymous && name == "" {
			continue
		}
		if name == "" {
			name = f.Name
		}
		known[strings.ToLower(name)] = knownField{name: name, kind: f.Type}
	}
	return known
}

// newLike returns a pointer to a new value of the type that into points to.
func newLike(into any) any { return reflect.New(reflect.TypeOf(into).Elem()).Interface() }
