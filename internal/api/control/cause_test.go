package control

import "testing"

func TestFindFailing(t *testing.T) {
	web := &Program{Group: "shop", Name: "web"}
	before := []Replica{{Name: "web_0", Node: "n1", Program: web}}
	for _, tt := range []struct {
		name, state, node string
		want              bool
	}{
		{"web_0", "STARTING", "n1", false},
		{"web_0", "BACKOFF", "n1", true},
		{"web_0", "STARTING", "n2", true},
		{"web_0", "RUNNING", "n2", false},
		{"web_1", "FATAL", "n1", false},
	} {
		now := []Replica{{Name: tt.name, State: tt.state, Node: tt.node, Program: web}}
		if _, got := findFailing(before, now); got != tt.want {
			t.Errorf("%+v: got %v", tt, got)
		}
	}
}
