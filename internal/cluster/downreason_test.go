package cluster

import (
	"encoding/json"
	"slices"
	"testing"
	"time"

	"github.com/supvisors/supvisors/internal/lib/caller"
	"github.com/supvisors/supvisors/internal/process"
)

// TestDownReasons checks that each way of going down has its own reason, is recorded once, and counts as unplanned
// only if no user requested it.
func TestDownReasons(t *testing.T) {
	for _, tt := range []struct {
		name   string
		tune   func(*Config)
		leave  func(*lab)
		want   string
		missed bool
	}{
		{"it ends", nil, func(l *lab) {
			l.step(PeerLeft{"n2", "it is shutting down", true})
		}, "n2 was shut down", false},
		{"alice shuts it down", nil, func(l *lab) {
			l.delta("n2", Delta{Shutdown: &NodeShutdown{By: caller.Caller{User: "alice"}}})
			l.process("n2", "loose", process.Stopping, process.Stopped)
			// The host may disappear before its exit message arrives.
			l.step(PeerLeft{"n2", "it does not respond", false})
		}, "n2 was shut down by alice", false},
		{"alice restarts it", nil, func(l *lab) {
			l.delta("n2", Delta{Shutdown: &NodeShutdown{Restart: true, By: caller.Caller{User: "alice"}}})
			l.step(PeerJoined{Identity: Identity{Identifier: "n2"}, Run: "n2#2"})
		}, "n2 is being restarted by alice", false},
		{"it is silent", nil, func(l *lab) {
			l.step(PeerLeft{"n2", "it does not respond", false})
		}, "n2 is lost: it does not respond", true},
		{"it is fenced out", func(cfg *Config) { cfg.AutoFence = true }, func(l *lab) {
			l.step(PeerLeft{"n2", "it does not respond", false})
		},
			"n2 is lost: it does not respond; it is fenced out", true},
		{"it fences this one out", nil, func(l *lab) {
			m := l.modes(Operation, "n1")
			m.Instances["n1"] = InstanceIsolated
			l.peerModes("n2", m)
		}, "n2 is lost: " + reasonFenced, true},
		{"another run", nil, func(l *lab) {
			l.step(PeerJoined{Identity: Identity{Identifier: "n2"}, Run: "n2#2"})
		}, "n2 is lost: it was restarted", true},
		{"it leaves the cluster", nil, func(l *lab) {
			l.stand("n2", Withdrawn)
			l.step(PeerLeft{"n2", "it is shutting down", true})
		}, "n2 has left the cluster", false},
		{"it is revoked", nil, func(l *lab) {
			l.step(LocalRevoked{Nodes: []Identity{{Identifier: "n2"}}})
		}, "n2 was revoked", false},
	} {
		t.Run(tt.name, func(t *testing.T) {
			l := operation(t, "", tt.tune, "loose")
			l.process("n2", "loose", process.Starting, process.Running)
			var read uint64
			l.c.View().UnreadFacts(&read)
			tt.leave(l)
			v := l.c.View()
			news := slices.DeleteFunc(slices.Clone(v.UnreadFacts(&read)), func(f Fact) bool { return f.Kind != ParticipationChanged })
			if len(news) != 1 || news[0].String() != tt.want || news[0].DownReason.IsUnplanned() != tt.missed ||
				!slices.Equal(news[0].DownReason.WasRunning, []process.Namespec{{Group: "loose", Process: "loose"}}) {
				t.Errorf("facts %+v, want %q", news, tt.want)
			}
			if n := v.Instance("n2"); n.State != InstanceChecking && n.DownReason.String() != news[0].DownReason.String() {
				t.Errorf("the View has %q", n.DownReason)
			}
			if more := v.UnreadFacts(&read); len(more) > 0 {
				t.Errorf("told again: %v", more)
			}
		})
	}
}

// TestRefusedHere checks that a node which the cluster rejects shows the reason.
func TestRefusedHere(t *testing.T) {
	l := operation(t, "", nil, "loose")
	l.step(LocalAvailability{Availability: Withdrawn})
	l.step(LocalRefused{Reason: "this host is a copy"})
	if self := l.c.View().Self; self.DownReason.String() != "is refused: this host is a copy" {
		t.Errorf("it says that it %s", self.DownReason)
	}
	l.step(LocalAvailability{Availability: Serving})
	if self := l.c.View().Self; self.DownReason.Kind != Present {
		t.Errorf("it takes part again, and says that it %s", self.DownReason)
	}
}

// TestStaleGossip checks that a node which was shut down does not count as lost if gossip briefly reports it
// again.
func TestStaleGossip(t *testing.T) {
	l := operation(t, "", nil)
	l.step(PeerLeft{"n2", "it is shutting down", true})
	var read uint64
	l.c.View().UnreadFacts(&read)
	l.step(PeerJoined{Identity: Identity{Identifier: "n2"}})
	l.step(PeerLeft{"n2", "it does not respond", false})
	if v := l.c.View(); len(v.UnreadFacts(&read)) > 0 || v.Instance("n2").DownReason.Kind != WasShutDown {
		t.Errorf("%+v", v.Instance("n2").DownReason)
	}
	l.join("n2")
	if v := l.c.View(); v.Instance("n2").DownReason.Kind != Present {
		t.Errorf("it is back: %+v", v.Instance("n2").DownReason)
	}
}

// TestNoReturn checks that a node which does not return from a restart is reported as lost exactly once.
func TestNoReturn(t *testing.T) {
	l := operation(t, "", nil)
	l.delta("n2", Delta{Tick: &Tick{Counter: 1}})
	l.delta("n2", Delta{Shutdown: &NodeShutdown{Restart: true, By: caller.Caller{User: "alice"}}})
	l.step(PeerLeft{"n2", "it is shutting down", true})
	var read uint64
	l.c.View().UnreadFacts(&read)
	var got []string
	for range 30 {
		l.wait(tickPeriod)
		l.step(LocalTick{})
		for _, f := range l.c.View().UnreadFacts(&read) {
			if f.Node.Nick == "n2" {
				got = append(got, f.String())
			}
		}
		if l.now.Sub(labStart) < restartTimeout && len(got) > 0 {
			t.Fatalf("lost after %s", l.now.Sub(labStart))
		}
	}
	if want := []string{"n2 is lost: it has not come back since it was restarted by alice"}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

// TestDownReasonNamesUser checks that the reason names the user who shut the node down.
func TestDownReasonNamesUser(t *testing.T) {
	for want, a := range map[string]DownReason{
		"was shut down by alice from 10.0.0.7": {
			Kind: WasShutDown,
			By:   caller.Caller{User: "alice", Address: "10.0.0.7"},
		},
		"was shut down by a signal":   {Kind: WasShutDown, By: caller.Caller{API: caller.Signal}},
		"is being restarted by alice": {Kind: WasRestarted, By: caller.Caller{User: "alice"}},
	} {
		if got := a.String(); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

// TestDownReasonSurvivesRestore checks that down reasons survive Save and Restore.
func TestDownReasonSurvivesRestore(t *testing.T) {
	l := operation(t, "", nil)
	l.step(PeerLeft{"n2", "it is shutting down", true})
	data, err := json.Marshal(l.c.Save(l.now))
	if err != nil {
		t.Fatal(err)
	}
	var saved Saved
	if err := json.Unmarshal(data, &saved); err != nil {
		t.Fatal(err)
	}
	c, err := Restore(l.now, l.c.cfg, saved)
	if err != nil {
		t.Fatal(err)
	}
	const want = "was shut down"
	if v := c.View(); v.Instance("n2").DownReason.String() != want || v.Instance("n3").DownReason.Kind != Present {
		t.Errorf("n2 %q, want %q; n3 %+v", v.Instance("n2").DownReason, want, v.Instance("n3").DownReason)
	}
}

// TestFactsAreBounded checks that the list of facts is bounded, and that a reader far behind gets the latest facts
// once.
func TestFactsAreBounded(t *testing.T) {
	l := operation(t, "", nil)
	first := l.c.View()
	was := slices.Clone(first.Facts)
	for range 3 * minFacts {
		l.wait(time.Second)
		l.step(PeerLeft{"n2", "it does not respond", false})
		l.join("n2")
		l.step(LocalTick{})
	}
	var read uint64
	v := l.c.View()
	if n := len(v.UnreadFacts(&read)); n < minFacts || n > 2*minFacts || len(v.UnreadFacts(&read)) > 0 {
		t.Errorf("%d facts", n)
	}
	if len(was) != len(first.Facts) || was[0].Number != first.Facts[0].Number {
		t.Error("a View that was given out has changed")
	}
}
