package cluster

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/rules"
)

const olderRefusal = "n3 runs 0.5, and this release works only with 0.7: "

func (l *lab) joinOlder() {
	l.t.Helper()
	l.step(PeerJoined{Identity: Identity{Identifier: "n3", Nick: "n3"}, Version: "0.5.0"})
}

func (l *lab) wantOlder(state InstanceState, remedy string) {
	l.t.Helper()
	n := l.c.View().Instance("n3")
	if n.State != state || !n.IsOlder || !strings.HasPrefix(n.DownReason.Reason, olderRefusal+remedy) {
		l.t.Errorf("n3 is %s (older: %v): %s; want %s with the remedy %q", n.State, n.IsOlder, n.DownReason, state, remedy)
	}
}

func withSyncTimeout(cfg *Config) {
	cfg.Sync[rules.SyncTimeout] = true
	cfg.SyncTimeout = 15 * time.Second
}

func TestStartingNodeWaitsForOlderNode(t *testing.T) {
	l := newLab(t, shopRules, withSyncTimeout, "shop:db")
	l.joinOlder()
	if !l.logged(olderRefusal + "install 0.7 here, or stop all older nodes") {
		t.Error("the refusal is not logged")
	}
	l.wait(time.Minute)
	l.wantState(Synchronization)
	l.wantOlder(InstanceStopped, "install 0.7 here")
	if got := l.ask(EndSync{}); !strings.Contains(got, olderRefusal) {
		t.Errorf("end_sync: got %q, want the refusal", got)
	}

	l.step(PeerLeft{Identifier: "n3", Ended: true})
	l.wantState(Synchronization) // The node may return with this release.
	if n := l.c.View().Instance("n3"); n.IsOlder || n.DownReason.Kind != WasShutDown {
		t.Errorf("after its shutdown, n3 %s (older: %v)", n.DownReason, n.IsOlder)
	}
	l.wait(15 * time.Second)
	l.wantState(Operation)
}

func TestStartingNodeJoinsClusterThatIsolatesOlderNode(t *testing.T) {
	for seen, want := range map[InstanceState]State{InstanceIsolated: Operation, InstanceStopped: Synchronization} {
		l := newLab(t, "", withSyncTimeout)
		l.joinOlder()
		l.step(PeerJoined{Identity: Identity{Identifier: "n2", Nick: "n2"}})
		r := l.report("n2")
		r.Modes = l.modes(Operation, "n2").with("n3", seen)
		l.step(PeerReport{Report: r})
		l.wantState(want)
	}
}

func TestOperatingNodeIsolatesOlderNode(t *testing.T) {
	l := newLab(t, "", withSyncTimeout)
	l.wait(15 * time.Second)
	l.wantState(Operation)
	l.joinOlder()
	l.wantState(Operation)
	l.wantOlder(InstanceIsolated, "stop its daemon")

	l.step(PeerLeft{Identifier: "n3", Ended: true})
	l.join("n3")
	if got := l.c.byID["n3"].state; got != InstanceRunning {
		t.Errorf("with this release, n3 is %s", got)
	}
}

func TestOlderNodeJoinsAfterUpgradeInPlace(t *testing.T) {
	l := newLab(t, "", withSyncTimeout)
	l.joinOlder()
	effects := l.step(PeerVersion{Identifier: "n3", Version: "0.7.0"})
	if !slices.Contains(effects, Effect(Resync{Identifier: "n3"})) {
		t.Errorf("the report of n3 is not requested: %v", effects)
	}
	l.step(PeerReport{Report: l.report("n3")})
	if n := l.c.byID["n3"]; n.state != InstanceRunning || n.downReason.Kind != Present {
		t.Errorf("n3 is %s: %s", n.state, n.downReason)
	}
}

// A node that goes back too far keeps its processes, so they must not start elsewhere.
func TestDowngradedNodeKeepsItsProcesses(t *testing.T) {
	l := operation(t, "", nil, "shop:db")
	l.process("n3", "shop:db", process.Starting, process.Running)
	l.step(PeerVersion{Identifier: "n3", Version: "0.5.0"})
	l.wantOlder(InstanceStopped, "upgrade it to 0.7")
	if got := l.proc("shop:db").state; got != process.Running {
		t.Errorf("its process is %s", got)
	}
}

func TestCheckReleases(t *testing.T) {
	for _, c := range []struct {
		node      savedNode
		isRefused bool
	}{
		{savedNode{State: InstanceRunning, Modes: Modes{Protocol: PreviousProtocol}}, false},
		{savedNode{State: InstanceRunning, Modes: Modes{Protocol: PreviousProtocol - 1}}, true},
		{savedNode{State: InstanceChecked}, true},
		{savedNode{State: InstanceChecking}, false},
		{savedNode{State: InstanceStopped}, false},
	} {
		saved := Saved{Nodes: []savedNode{c.node}}
		if err := saved.CheckReleases(); (err != nil) != c.isRefused {
			t.Errorf("%s with protocol %d: got %v", c.node.State, c.node.Modes.Protocol, err)
		}
	}
}
