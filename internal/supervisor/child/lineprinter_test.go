package child

import (
	"bytes"
	"strings"
	"testing"
)

func TestPrinted(t *testing.T) {
	var out bytes.Buffer
	p := &linePrinter{out: &out, name: "web"}
	long := strings.Repeat("x", maxPartialLine)
	for _, c := range []struct{ data, want string }{
		{"a\nb", "web | a\n"},
		{"c", ""},
		{"\n\nd\n", "web | bc\nweb | \nweb | d\n"},
		{long, "web | " + long + "\n"}, // An overlong line is printed without waiting for its end.
		{"e\n", "web | e\n"},
	} {
		out.Reset()
		if _, err := p.Write([]byte(c.data)); err != nil || out.String() != c.want {
			t.Errorf("%.9q: %.99q, %v", c.data, out.String(), err)
		}
	}
}
