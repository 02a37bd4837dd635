package rolloutview

import "testing"

// FuzzLegacyLine checks that the note for an older daemon's line gives scripts that line unchanged.
func FuzzLegacyLine(f *testing.F) {
	for _, line := range []string{
		"host1: going back", "host1: restarted web_0, web_1; judged web_0", "version 2 is withdrawn\ntrace",
		"host1: waiting for web_0 (last answer: 500)", "host1: web: no requests", ": good",
	} {
		f.Add(line, "")
	}
	f.Fuzz(func(t *testing.T, line, cause string) {
		if got := parseLine(line, cause).Line(); got != line {
			t.Errorf("the line %q becomes %q", line, got)
		}
	})
}
