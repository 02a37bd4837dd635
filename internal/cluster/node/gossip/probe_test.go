package gossip

import (
	"slices"
	"strings"
	"testing"
	"time"
)

// isSuspected reports whether the last Suspicion event about a peer has raised a suspicion.
func (r *recorder) isSuspected(name string) (isSuspected bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, s := range r.suspicions {
		if s.Name == name {
			isSuspected = s.IsSuspected
		}
	}
	return isSuspected
}

func (c *testCluster) expectNoLoss() {
	c.t.Helper()
	c.each(func(i, p int) {
		events, _ := c.nodes[i].events.of(testName(p))
		if slices.ContainsFunc(events, func(text string) bool { return strings.HasPrefix(text, "left") }) {
			c.t.Errorf("node %d has lost node %d: %q", i, p, events)
		}
	})
}

func TestDropoutRaisesOnlySuspicion(t *testing.T) {
	bubble(t, 2, func(t *testing.T, c *testCluster) {
		meet(c)
		c.isolate(2)
		settle(6 * time.Second)
		if !c.nodes[1].events.isSuspected(testName(2)) {
			t.Error("the silent node is not suspected")
		}
		c.heal()
		settle(time.Minute)
		if c.nodes[1].events.isSuspected(testName(2)) {
			t.Error("the node is still suspected although it responds")
		}
		c.expectNoLoss()
	})
}

func TestLatePingsLoseNoNodeAndOpenNoConnection(t *testing.T) {
	const duration = 2 * time.Minute
	for _, roundTrip := range []time.Duration{500 * time.Millisecond, 2 * time.Second} {
		t.Run(roundTrip.String(), func(t *testing.T) {
			bubble(t, 2, func(t *testing.T, c *testCluster) {
				meet(c)
				c.net.mu.Lock()
				c.net.latency = roundTrip / 2
				clear(c.net.dials)
				c.net.mu.Unlock()
				settle(duration)
				c.expectNoLoss()
				c.net.mu.Lock()
				defer c.net.mu.Unlock()
				// Only exchanges of the full state need a connection, and so does one test of the link.
				limit := int(duration/DefaultTimings().PushPull+duration/refutationTimeout) + 2
				if got := c.net.dials[testAddr(2)]; got > limit {
					t.Errorf("got %d new connections, want at most %d", got, limit)
				}
			})
		})
	}
}
