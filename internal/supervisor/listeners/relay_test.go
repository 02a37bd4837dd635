package listeners

import "testing"

// TestResultsArePrinted checks the formatting of results from listeners like those of the Python package
// supervisor-stdout.
func TestResultsArePrinted(t *testing.T) {
	for _, c := range []struct{ result, want string }{
		{"processname:web groupname:web pid:7 channel:stdout\none\ntwo\n", "web stdout | one\nweb stdout | two\n"},
		{"processname:web groupname:web pid:7 channel:stderr\nno end", "web stderr | no end\n"},
		{"web stdout | made by the listener\n", "web stdout | made by the listener\n"},
		{"", ""},
	} {
		if got := string(formatRelayed(c.result)); got != c.want {
			t.Errorf("%q is printed as %q, not %q", c.result, got, c.want)
		}
	}
}
