package draft

import (
	"testing"
	"time"
)

func TestParseSpan(t *testing.T) {
	for text, want := range map[string]time.Duration{
		"5": 5 * time.Second, "1min 5s": 65 * time.Second, "1h30m": 90 * time.Minute, "0.5 s": time.Second / 2,
		"infinity": Forever, "": 0, "5 parsecs": 0, "-1": 0, "999999y": 0,
	} {
		if got, err := ParseSpan(text); got != want || (err != nil) != (want == 0) {
			t.Errorf("%q: %v, %v; want %v", text, got, err, want)
		}
	}
}
