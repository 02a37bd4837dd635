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
