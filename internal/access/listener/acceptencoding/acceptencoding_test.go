package acceptencoding

import (
	"net/http"
	"testing"
)

func TestGzip(t *testing.T) {
	for _, tt := range []struct {
		values []string
		want   bool
	}{
		{nil, false},
		{[]string{""}, false},
		{[]string{"gzip"}, true},
		{[]string{"deflate, GZIP ; Q=0.5"}, true},
		{[]string{"br", "gzip"}, true},
		{[]string{"gzip;q=0"}, false},
		{[]string{"gzip; q=0.000, br"}, false},
		{[]string{"*"}, true},
		{[]string{"*;q=0"}, false},
		{[]string{"*, gzip;q=0"}, false},
		{[]string{"gzip;q=0, *"}, false},
		{[]string{"gzip, *;q=0"}, true},
		{[]string{"identity, br"}, false},
		{[]string{"gzip;q=x"}, false},
		{[]string{"notgzip"}, false},
	} {
		if got := Gzip(http.Header{"Accept-Encoding": tt.values}); got != tt.want {
			t.Errorf("%q: %v", tt.values, got)
		}
	}
}
