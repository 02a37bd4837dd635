package console

import "testing"

func TestHasColours(t *testing.T) {
	for value, want := range map[string]bool{"": true, "1": false} {
		t.Setenv("NO_COLOR", value)
		if got := (&Console{terminal: true}).HasColours(); got != want {
			t.Errorf("NO_COLOR=%s: got %v, want %v", value, got, want)
		}
	}
}
