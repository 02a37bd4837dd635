package cluster

import (
	"testing"
	"time"
)

func waitingForPython(t *testing.T) *lab {
	t.Helper()
	l := newLab(t, shopRules, withSyncTimeout, "shop:db")
	l.step(PythonPeers{Identifiers: []string{"n3"}})
	if !l.logged("n3 runs the Python Supervisor") {
		t.Error("the wait is not logged")
	}
	l.wait(time.Minute)
	l.wantState(Synchronization)
	return l
}

func TestStartingNodeWaitsForPythonNode(t *testing.T) {
	l := waitingForPython(t)
	l.step(PythonPeers{})
	l.wantState(Synchronization) // The host may return with this daemon.
	l.wait(15 * time.Second)
	l.wantState(Operation)
}

func TestEndSyncIgnoresPythonNode(t *testing.T) {
	l := waitingForPython(t)
	if got := l.ask(EndSync{}); got != "true" {
		t.Errorf("end_sync: got %q", got)
	}
	l.wait(15 * time.Second)
	l.wantState(Operation)
}

func TestStartingNodeJoinsClusterBesidePythonNode(t *testing.T) {
	l := waitingForPython(t)
	l.step(PeerJoined{Identity: Identity{Identifier: "n2", Nick: "n2"}})
	r := l.report("n2")
	r.Modes = l.modes(Operation, "n2").with("n3", InstanceStopped)
	l.step(PeerReport{Report: r})
	l.wantState(Operation)
}
