package gossip

import (
	"strings"
	"testing"
	"time"
)

// After a power cut, the only node whose address the others know may be the last to start.
func TestLateSeedIsFoundQuickly(t *testing.T) {
	bubble(t, 2, func(t *testing.T, c *testCluster) {
		c.edit = func(_ int, cfg *Config) {
			cfg.Discovery, cfg.Peers = true, []Peer{{Addr: testName(1)}}
		}
		c.start(2, "A")
		settle(7 * time.Second)
		c.start(1, "A")
		settle(2 * time.Second)
		if got, _ := c.nodes[2].events.of(testName(1)); !strings.Contains(strings.Join(got, ","), "joined") {
			t.Errorf("node 2 was told %q", got)
		}
	})
}
