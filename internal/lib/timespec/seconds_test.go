package timespec

import (
	"strconv"
	"testing"
)

func TestSecondsWithUnits(t *testing.T) {
	for text, want := range map[string]float64{
		"90": 90, "0.5": 0.5, "0s": 0, "500ms": 0.5, "2000ms": 2, "1.5s": 1.5, "2m": 120, "1.1h": 3960, "1h30m": 5400,
		"1.1d": 95040, "1d12h": 129600,
	} {
		if got, err := ParseSeconds(text); err != nil || got != want {
			t.Errorf("ParseSeconds(%q) = %v, %v, want %v", text, got, err, want)
		}
		isWhole := want == float64(int(want))
		if got, err := WithUnits(strconv.Atoi)(text); (err == nil) != isWhole || isWhole && got != int(want) {
			t.Errorf("%q as whole seconds = %v, %v", text, got, err)
		}
	}
	for _, text := range []string{"", "s", ".d", "1..2s", "-1s", "1M", "1w", "1h30", "5us", "999999d", "9999999999h"} {
		if got, err := ParseSeconds(text); err == nil {
			t.Errorf("ParseSeconds(%q) = %v, want an error", text, got)
		}
	}
}
