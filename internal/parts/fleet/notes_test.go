package fleet

import (
	"slices"
	"strings"
	"testing"
)

func TestReportsAreLimited(t *testing.T) {
	names := strings.Split("abcdefghijkl", "")
	if got, want := listNames(names[:maxListed]), "a, b, c, d, e, f, g, h, i, j"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
	if got, want := listNames(names), "a, b, c, d, e, f, g, h, i, j and 2 more"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
	want := slices.Concat(names[:maxListed], []string{"and 2 more"})
	if got := limitLines(names); !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
	if got := names[maxListed]; got != "k" {
		t.Errorf("limitLines has overwritten its argument with %q", got)
	}
}
