package discovery

import (
	"reflect"
	"slices"
	"testing"
)

// Users' templates refer to the fields of Endpoint by name, so the compiler cannot detect that a rename breaks them.
func TestEndpointFieldNamesAreStable(t *testing.T) {
	var got []string
	for _, field := range reflect.VisibleFields(reflect.TypeFor[Endpoint]()) {
		if field.IsExported() {
			got = append(got, field.Name)
		}
	}
	want := []string{"Service", "Address", "Port", "Name", "Node", "OtherAddresses"}
	if !slices.Equal(got, want) {
		t.Errorf("Endpoint has the fields %v, want %v", got, want)
	}
}
