package gossip

import (
	"slices"
	"testing"
	"time"
)

// A partitioned node declares all other nodes dead, and spreads that when it reconnects. The other nodes, which
// never lost contact, must not report each other as Left.
func TestHealingLosesNoPeer(t *testing.T) {
	for _, cancel := range []time.Duration{4 * time.Second, 6 * time.Second, 9 * time.Second, time.Minute} {
		t.Run(cancel.String(), func(t *testing.T) {
			bubble(t, 4, func(t *testing.T, c *testCluster) {
				meet(c)
				for range 5 {
					c.forget()
					c.isolate(2)
					settle(cancel)
					c.heal()
					settle(time.Minute)
					c.each(func(i, p int) {
						if i != 2 && p != 2 {
							c.expect(i, p)
						}
					})
				}
			})
		})
	}
}

func TestPeerThatOnlyItsStreamProvesAlive(t *testing.T) {
	bubble(t, 3, func(t *testing.T, c *testCluster) {
		meet(c)
		c.forget()
		if err := c.nodes[3].member.list.Load().Shutdown(); err != nil {
			t.Fatal(err)
		}
		lost := func() bool {
			texts, _ := c.nodes[1].events.of(testName(3))
			return slices.Contains(texts, "left: it does not respond")
		}
		for range 100 {
			c.nodes[3].publish(t)
			settle(DefaultTimings().Probe / 2)
		}
		if lost() {
			t.Error("it is lost while it publishes")
		}
		c.isolate(3)
		settle(defaultNodeTimeout + 2*time.Second)
		if !lost() {
			t.Error("it is not lost when it is silent")
		}
	})
}

func TestContact(t *testing.T) {
	for _, c := range []struct {
		what   string
		before Contact
		event  func(c *Contact) ContactAction
		want   ContactAction
		after  Contact
	}{
		{"a peer that is there is called dead", Contact{IsJoined: true}, (*Contact).DeclaredDead, ProbePeer,
			Contact{IsJoined: true, isDeclaredDead: true, isProbing: true}},
		{"again, before it has answered", Contact{IsJoined: true, isProbing: true}, (*Contact).DeclaredDead, KeepPeer,
			Contact{IsJoined: true, isDeclaredDead: true, isProbing: true}},
		{"a peer that took leave is called dead", Contact{}, (*Contact).DeclaredDead, RemovePeer, Contact{isDeclaredDead: true}},
		{"it answers", Contact{IsJoined: true, isDeclaredDead: true, isProbing: true}, answer(true), ProbePeer,
			Contact{IsJoined: true, isDeclaredDead: true, isProbing: true}},
		{"it does not", Contact{IsJoined: true, isDeclaredDead: true, isProbing: true}, answer(false), RemovePeer,
			Contact{IsJoined: true, isDeclaredDead: true}},
		{"it does not, but has contradicted", Contact{IsJoined: true, isProbing: true}, answer(false), KeepPeer,
			Contact{IsJoined: true}},
	} {
		after := c.before
		if got := c.event(&after); got != c.want || after != c.after {
			t.Errorf("%s: %v and %+v, want %v and %+v", c.what, got, after, c.want, c.after)
		}
	}
}

func answer(answers bool) func(c *Contact) ContactAction {
	return func(c *Contact) ContactAction { return c.ProbeFinished(answers) }
}
