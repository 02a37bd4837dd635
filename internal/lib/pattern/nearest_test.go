package pattern

import "testing"

func TestNearest(t *testing.T) {
	names := []string{"status", "start", "stop", "restart", "history", "join-token", "logs", "fg"}
	for word, want := range map[string]string{
		"statsu":      "status",
		"histroy":     "history",
		"satrt":       "start",
		"stopp":       "stop",
		"join-tokens": "join-token",
		"join_token":  "join-token",
		"log":         "logs",
		"stat":        "start",
		"foo":         "",
		"":            "",
		"f":           "fg",
		"stop":        "stop",
	} {
		if got := Nearest(word, names); got != want {
			t.Errorf("%q: %q, want %q", word, got, want)
		}
	}
	if got := Nearest("sto", []string{"stop", "stow"}); got != "" {
		t.Errorf("two are as near: %q", got)
	}
}
