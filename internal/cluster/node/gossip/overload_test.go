package gossip

import (
	"context"
	"net"
	"sync/atomic"
	"testing"

	"github.com/supvisors/supvisors/internal/lib/wakeup"
)

func TestLargeClusterAwaitsSlowHandshake(t *testing.T) {
	bubble(t, 2, func(t *testing.T, c *testCluster) {
		var isSlow atomic.Bool
		c.edit = func(_ int, cfg *Config) {
			dial := cfg.Dial
			cfg.Dial = func(ctx context.Context, network, addr string) (net.Conn, error) {
				if isSlow.Load() {
					wakeup.Sleep(ctx, DefaultTimings().ProbeTimeout*3/2)
				}
				if err := ctx.Err(); err != nil {
					return nil, err
				}
				return dial(ctx, network, addr)
			}
		}
		meet(c)
		m, other := c.nodes[1].member, member{name: testName(2), addr: testName(2)}
		for i := 3; i <= 2*NodesPerScaleStep; i++ {
			m.cfg.known.add(testName(i))
		}
		if !m.memberlistConfig().DisableTcpPings {
			t.Error("a large cluster opens a connection for each late ping")
		}
		isSlow.Store(true)
		m.transport.senders.closeConnection(other.addr)
		if !m.isResponsive(&peer{}, other) {
			t.Error("a peer is lost because its handshake takes longer than a ping")
		}
	})
}
