package settings

import "testing"

// TestHaltFormat pins the form in which nodes store and send a halt.
func TestHaltFormat(t *testing.T) {
	r := Halt{From: 5, To: 7, FailsVisitors: true}.Record("shop", "web")
	if r.Kind != "halted_restart" || r.Value != "5 7 true" {
		t.Errorf("the record has the kind %q and the value %q", r.Kind, r.Value)
	}
}
