package ops

import (
	"slices"
	"testing"
)

func TestSummaryLines(t *testing.T) {
	for name, test := range map[string]struct {
		why  Why[any]
		want []string
	}{
		"current daemon":  {why: Why[any]{State: "FATAL", Text: "other", Summary: []string{"a"}}, want: []string{"a"}},
		"older daemon":    {why: Why[any]{State: "FATAL", Text: "a\nb\n\nrecord"}, want: []string{"a", "b"}},
		"unknown process": {why: Why[any]{Text: "\nrecord"}},
	} {
		if got := test.why.SummaryLines(); !slices.Equal(got, test.want) {
			t.Errorf("%s: got %q, want %q", name, got, test.want)
		}
	}
}
