package formattest

import "testing"

func TestRoundTrip(t *testing.T) {
	type format struct {
		Name  string `json:"name"`
		Count int    `json:"count"`
		Cache int    `json:"-"`
	}
	for _, tc := range []struct {
		name, golden string
		wantError    bool
	}{
		{name: "unchanged", golden: `{"name": "a", "count": 1}`},
		{name: "field was added", golden: `{"name": "a"}`},
		{name: "field was removed", golden: `{"name": "a", "Cache": 1}`, wantError: true},
		{name: "case has changed", golden: `{"Name": "a"}`, wantError: true},
		{name: "type has changed", golden: `{"count": "1"}`, wantError: true},
	} {
		t.Run(tc.name, func(t *testing.T) {
			if err := roundTrip[format]([]byte(tc.golden)); (err != nil) != tc.wantError {
				t.Errorf("got error %v, want an error: %t", err, tc.wantError)
			}
		})
	}
}
