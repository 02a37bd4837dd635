package gossip

import (
	"context"
	"net"
	"os"
	"slices"
	"sync/atomic"
	"testing"
	"time"
)

func TestOnlyCutLinkIsReportedAsCut(t *testing.T) {
	for fault, want := range map[string]bool{"silent peer": false, "failed host": false, "cut link": true} {
		t.Run(fault, func(t *testing.T) {
			bubble(t, 3, func(t *testing.T, c *testCluster) {
				var isCut atomic.Bool // isCut keeps node 1 from reaching node 2.
				c.edit = func(i int, cfg *Config) {
					cfg.NodeTimeout = time.Minute // A failed host stays joined throughout the test.
					dial := cfg.Dial
					cfg.Dial = func(ctx context.Context, network, addr string) (net.Conn, error) {
						if i == 1 && addr == testName(2) && isCut.Load() {
							return nil, os.ErrDeadlineExceeded
						}
						return dial(ctx, network, addr)
					}
				}
				meet(c)
				c.nodes[2].publish(t)
				settle(time.Second)
				isCut.Store(fault == "cut link")
				if fault == "failed host" {
					c.isolate(2)
				}
				settle(overdueAfter + dialTimeout)
				if events, _ := c.nodes[1].events.of(testName(2)); slices.Contains(events, "cut") != want {
					t.Errorf("got the events %q, want a cut: %t", events, want)
				}
			})
		})
	}
}
