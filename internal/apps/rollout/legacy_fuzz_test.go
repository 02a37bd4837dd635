package rollout

import (
	"slices"
	"strings"
	"testing"
)

// FuzzLegacyFailure checks that the cause keeps its headline, and that a program's output is never taken for advice.
func FuzzLegacyFailure(f *testing.F) {
	f.Add("web has failed\nthe last lines of its check:\n| a\nthe host lacks php", "the host \n| b\ntemplate:")
	f.Fuzz(func(t *testing.T, text, output string) {
		headline, _, _ := strings.Cut(text, "\n")
		if got := parseLegacyFailure(text); !strings.HasPrefix(got.Cause, headline) {
			t.Errorf("the cause is %q", got.Cause)
		}
		lines := strings.Split(output, "\n")
		got := parseLegacyFailure(headline + "\nthe last lines of web:\n| " + strings.Join(lines, "\n| ") + "\nadvice")
		if got.Cause != headline || !slices.Equal(got.Output, lines) || !slices.Equal(got.Advice, []string{"advice"}) {
			t.Errorf("got %+v", got)
		}
	})
}
