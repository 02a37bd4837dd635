package rules

import (
	"strings"
	"testing"

	"golang.org/x/text/encoding/htmlindex"
)

// TestCharsets checks that each encoding label selects the same encoding as in browsers.
func TestCharsets(t *testing.T) {
	names := 0
	for _, c := range charsets {
		for _, name := range strings.Fields(c.names) {
			names++
			if want, err := htmlindex.Get(name); err != nil || lookupCharset(name) != want {
				t.Errorf("%s is %v, not %v, %v", name, lookupCharset(name), want, err)
			}
		}
	}
	if names != 223 {
		t.Errorf("%d names", names)
	}
	if lookupCharset("ebcdic") != nil || lookupCharset("") != nil {
		t.Error("there are more")
	}
}
