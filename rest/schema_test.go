package rest

import (
	"bytes"
	"reflect"
	"strings"
	"testing"
)

func TestSchemasOfTypesWithTheSameName(t *testing.T) {
	s := newSchemaBuilder("")
	first, second := reflect.TypeFor[bytes.Reader](), reflect.TypeFor[strings.Reader]()
	got := []any{s.structRef(first), s.structRef(second), s.structRef(first)}
	want := []any{object("$ref", "Reader"), object("$ref", "Reader2"), object("$ref", "Reader")}
	if !reflect.DeepEqual(got, want) {
		t.Errorf("references = %v, want %v", got, want)
	}
}
