package pattern

import (
	"strings"
	"testing"
)

func TestCheckRegexpSize(t *testing.T) {
	for _, c := range []struct {
		name, text string
		isRefused  bool
	}{
		{"usual", `(GET|POST) /\w{1,1000} 5\d\d`, false},
		{"list of identifiers", strings.Repeat("0123456789abcdef|", 900), false},
		{"invalid", "(", false},
		{"long", strings.Repeat("x", maxRegexpBytes+1), true},
		{"many repetitions", strings.Repeat("x{1000}", 100), true},
		{"repeated text", "(" + strings.Repeat("x", 100) + "){1000,}", true},
	} {
		if err := CheckRegexpSize(c.text); (err != nil) != c.isRefused {
			t.Errorf("%s: got %v", c.name, err)
		}
	}
}
