package api

import (
	"net/url"
	"slices"
	"strings"
	"testing"
)

// FuzzQueryOptions checks that an accepted query has only known names with one value each, and loses no field.
func FuzzQueryOptions(f *testing.F) {
	for _, query := range []string{"node=a&nodes=b&nodes=c&_=1&wait=ON", "node=a&node=b", "node=%zz", "a;b", "wait=0"} {
		f.Add(query)
	}
	names := []string{"node", "nodes"}
	f.Fuzz(func(t *testing.T, rawQuery string) {
		query, err := parseQueryOptions(rawQuery, names, []string{"nodes"})
		if err != nil {
			return
		}
		for name, values := range query {
			if !slices.Contains(names, name) || len(values) != 1 {
				t.Errorf("%q gives %s=%q", rawQuery, name, values)
			}
		}
		fields, _ := url.ParseQuery(rawQuery) // An error only shortens the list of fields to compare.
		for name, values := range fields {
			for _, value := range values {
				if !isHarmlessField(name, value) && !(query.Has(name) && strings.Contains(query.Get(name), value)) {
					t.Errorf("%q loses %s=%q", rawQuery, name, value)
				}
			}
		}
	})
}
