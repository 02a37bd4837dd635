package cluster

import (
	"testing"

	"github.com/supvisors/supvisors/internal/process"
)

// TestSameNick checks that of two discovered nodes with the same nick, the node that started first keeps the
// nick, in any order of discovery. When that node is gone, the other gets the nick.
func TestSameNick(t *testing.T) {
	epochs := map[string]string{"n4": "18a0", "n5": "18b0", "n6": "fff"} // The clock of n6 has not been set yet.
	for _, order := range [][]string{{"n4", "n5", "n6"}, {"n6", "n5", "n4"}, {"n5", "n6", "n4"}} {
		l := newLab(t, "", func(cfg *Config) { cfg.Discovery = true })
		report := func(identifier string) {
			r := l.report("n2")
			r.Identity, r.Epoch = Identity{Identifier: identifier, Nick: "radar"}, epochs[identifier]
			l.step(PeerReport{Report: r})
		}
		// hear delivers the Reports of the listed nodes, and of any nodes that the Core then asks to resync.
		hear := func(list ...string) {
			for ; len(list) > 0; list = append(list[1:], l.resyncs()...) {
				report(list[0])
			}
		}
		want := func(identifier string) {
			t.Helper()
			if v := l.c.View().Resolve("radar"); len(v) != 1 || v[0].Identifier != identifier ||
				v[0].State != InstanceRunning {
				t.Errorf("%v: radar is not %s: %v", order, identifier, l.c.self.modes.Instances)
			}
		}
		for _, identifier := range order {
			l.step(PeerJoined{Identity: Identity{Identifier: identifier, Nick: identifier}})
			hear(identifier)
		}
		want("n4")
		l.step(PeerLeft{Identifier: "n4", Reason: "gone"})
		hear(l.resyncs()...)
		want("n5")
	}
}

// TestNameTaken checks that a node whose name is in use elsewhere stays in OFF, rejects orders and shows the
// reason.
func TestNameTaken(t *testing.T) {
	l := operation(t, "", nil, "shop:db")
	l.step(NameTaken{Here: "10.0.0.9:1", There: "10.0.0.1:1"})
	l.wantState(Off)
	const reason = "its name is in use by the node at 10.0.0.1:1; its own address is 10.0.0.9:1"
	if got := l.c.View().Self.Problem; got != reason || !l.logged(reason) {
		t.Errorf("it says %q", got)
	}
	l.step(LocalTick{})
	l.step(OrderReceived{ID: 1, Order: Order{From: "n2", To: "n1", Term: 99, Action: StartProcess}})
	if e, ok := l.effects[len(l.effects)-1].(Refuse); !ok || e.Reason != "this instance does not participate in the cluster: "+reason {
		t.Errorf("an order: %+v", l.effects)
	}
	l.step(NameTaken{})
	if l.c.self.state != InstanceRunning || l.c.View().Self.Problem != "" {
		t.Errorf("it is %s: %s", l.c.self.state, l.c.View().Self.Problem)
	}
}

// TestCloneStopsItsCopies checks that a clone stops what the cluster or the configuration has started there, but only
// once its original has responded.
func TestCloneStopsItsCopies(t *testing.T) {
	const shop = `<application name="shop"><programs>
		<program name="migrate"><wait_exit>true</wait_exit></program></programs></application>`
	l := operation(t, shop, nil, "shop:db", "shop:late", "shop:byhand", "shop:migrate", "plain:plain")
	run := func(name string, origin Origin) {
		info := stopped(name)
		info.State, info.Origin = process.Running, origin
		l.step(LocalProcess{Info: info})
	}
	run("shop:db", OriginCluster)
	run("shop:migrate", OriginCluster)
	run("shop:byhand", OriginUser)
	run("plain:plain", OriginNode)
	l.step(NameTaken{Here: "10.0.0.9:1", There: "10.0.0.1:1"})
	l.wantOrders()
	l.step(NameTaken{Here: "10.0.0.9:1", There: "10.0.0.1:1", IsConfirmed: true})
	l.wantOrders("stop_process shop:db on n1")
	run("shop:late", OriginNode)
	l.wantOrders("stop_process shop:late on n1")
	l.step(NameTaken{})
	run("shop:db", OriginCluster)
	l.wantOrders()
}
