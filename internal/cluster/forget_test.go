package cluster

import (
	"slices"
	"strings"
	"testing"
	"time"
)

// TestForgetInstance checks that all nodes forget a lost node, and that a configured or running node is kept.
func TestForgetInstance(t *testing.T) {
	l := operation(t, "", nil, "a")
	l.c.cfg.Discovery = true
	l.step(PeerJoined{Identity: Identity{Identifier: "n4", Nick: "n4"}})
	l.step(PeerReport{Report: l.report("n4", "a", "b")})
	for name, want := range map[string]string{
		"n4": "FAILED: n4 is not lost, it is ",
		"n3": "NOT_APPLICABLE: n3 is in supvisors_list",
		"x":  "BAD_NAME: ",
	} {
		if got := l.ask(ForgetInstance{name}); !strings.HasPrefix(got, want) {
			t.Errorf("%s: %s", name, got)
		}
	}
	l.step(PeerLeft{Identifier: "n4", Reason: "failed"})
	if l.c.View().Instance("n4") == nil {
		t.Fatal("n4 was never there")
	}
	if got := l.ask(ForgetInstance{"n4"}); got != "true" {
		t.Errorf("%s", got)
	}
	if v := l.c.View(); v.Instance("n4") != nil || v.Application("b") != nil {
		t.Error("n4 is still there")
	}
	orders := l.orders()
	if len(orders) != 2 || !strings.HasPrefix(orders[0], "forget ") || !strings.HasSuffix(orders[0], "on n2 n4") {
		t.Errorf("orders %q", orders)
	}
	l.step(PeerJoined{Identity: Identity{Identifier: "n5", Nick: "n5"}})
	l.step(PeerLeft{Identifier: "n5", Reason: "failed"})
	l.step(OrderReceived{
		ID:    1,
		Order: Order{From: "n2", Term: l.c.self.modes.Term, Action: ForgetLost, ExtraArgs: "n5"},
	})
	if l.c.View().Instance("n5") != nil {
		t.Error("n5 is still there")
	}
}

// TestForgetOld checks that a discovered node is forgotten some time after its loss, and that configured and
// isolated nodes are kept.
func TestForgetOld(t *testing.T) {
	l := operation(t, "", nil, "a")
	l.c.cfg.Discovery = true
	for _, nick := range []string{"n4", "n5", "n6"} {
		l.step(PeerJoined{Identity: Identity{Identifier: nick, Nick: nick}})
		if nick != "n4" { // n4 never sends a Report.
			l.step(PeerReport{Report: l.report(nick, "a")})
		}
	}
	heard := l.c.now
	for _, nick := range []string{"n3", "n4", "n5", "n6"} {
		l.step(PeerLeft{Identifier: nick, Reason: "failed"})
	}
	l.c.setInstance(l.c.byID["n6"], InstanceIsolated)
	for _, step := range []struct {
		since time.Time
		want  []string
	}{{heard, []string{"n1", "n2", "n3", "n5", "n6"}}, {heard.Add(1), []string{"n1", "n2", "n3", "n6"}}} {
		l.ask(ForgetOld{step.since})
		var got []string
		for _, n := range l.c.View().Instances {
			got = append(got, n.Identifier)
		}
		if !slices.Equal(got, step.want) {
			t.Errorf("got %q, want %q", got, step.want)
		}
	}
}
