package gossip

import (
	"runtime"
	"slices"
	"testing"
	"time"

	"github.com/hashicorp/memberlist"
)

// requireOwnMembership stops the test unless memberlist considers the node itself alive. Without that entry, memberlist
// cannot refute a suspicion, and panics in Leave and UpdateNode.
func (n *testNode) requireOwnMembership(t *testing.T) {
	t.Helper()
	if !slices.ContainsFunc(n.member.list.Load().Members(), func(m *memberlist.Node) bool { return m.Name == n.name }) {
		t.Fatalf("%s is missing from its own member list", n.name)
	}
}

// During an upgrade in place the port stays open, so the peers' messages about a node are waiting when it starts.
func TestStartWithWaitingGossip(t *testing.T) {
	bubble(t, 2, func(t *testing.T, c *testCluster) {
		meet(c)
		// The messages race with the start, so the test restarts the node many times.
		for range 400 {
			c.kill(2)
			n := c.build(2, "A")
			c.nodes[2] = n
			allow := n.member.allow
			n.member.allow = func(name string) bool {
				// Yielding while memberlist holds its lock makes the race more likely.
				for range 1000 {
					runtime.Gosched()
				}
				return allow(name)
			}
			c.nodes[1].member.exchangeState()
			settle(10 * time.Millisecond)
			if err := n.member.Start(); err != nil {
				t.Fatal(err)
			}
			n.requireOwnMembership(t)
			settle(time.Second)
		}
	})
}

func TestRevokedNodeStartsAndLeaves(t *testing.T) {
	bubble(t, 1, func(t *testing.T, c *testCluster) {
		n := c.build(1, "A")
		c.nodes[1] = n
		n.member.SetRevoked(map[string]bool{n.name: true})
		if err := n.member.Start(); err != nil {
			t.Fatal(err)
		}
		n.requireOwnMembership(t)
		n.leave(t)
	})
}
