package appdir

import (
	"fmt"
	"slices"
	"testing"
)

func TestManyNamesBecomeTheirFolder(t *testing.T) {
	var names []string
	for count := 1; count <= maxExactNames; count++ {
		names = addName(names, fmt.Sprint("a/b/", count), count)
	}
	if len(names) != maxExactNames {
		t.Fatalf("got the names %q", names)
	}
	for i, step := range []struct{ name, want string }{{"a/b/c/d", "a/b/*"}, {"a/bc/d", "a/*"}, {"e", "*"}} {
		names = addName(names, step.name, maxExactNames+1+i)
		if !slices.Equal(names, []string{step.want}) {
			t.Errorf("after %s, got %q, want %s", step.name, names, step.want)
		}
	}
}
