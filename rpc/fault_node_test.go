package rpc

import "testing"

// Clients and daemons of different releases must agree on this text.
func TestUnknownNodeFault(t *testing.T) {
	if got, want := NewUnknownNodeFault("n9").Text, "BAD_NAME: no node has the name n9"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
	if name, ok := NewUnknownNodeFault("n9").UnknownNode(); name != "n9" || !ok {
		t.Errorf("unknown node: got %q and %v, want n9 and true", name, ok)
	}
	if name, ok := NewFault(BadName, "web").UnknownNode(); ok {
		t.Errorf("unknown process: got the node %q, want none", name)
	}
}

func TestFaultDetail(t *testing.T) {
	for _, tt := range []struct {
		fault *Fault
		want  string
	}{
		{NewFault(BadName, "web", "no such group"), "web: no such group"},
		{NewFault(Failed, "BAD_NAME: web"), "BAD_NAME: web"},
		{NewFault(ShutdownState), "SHUTDOWN_STATE"},
		{&Fault{Code: Failed, Text: "disk: full"}, "disk: full"},
	} {
		if got := tt.fault.Detail(); got != tt.want {
			t.Errorf("%q: got %q, want %q", tt.fault.Text, got, tt.want)
		}
	}
}
