package gossip

import (
	"context"
	"net"
	"sync/atomic"
	"testing"
	"time"

	"github.com/supvisors/supvisors/internal/wakeup"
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
		m, peer := c.nodes[1].member, member{name: testName(2), addr: testName(2)}
		skipsStreamPing := m.memberlistConfig().DisableTcpPingsForNode
		if skipsStreamPing(peer.name) {
			t.Error("a small cluster does not repeat a late ping")
		}
		for i := 3; i <= 2*NodesPerScaleStep; i++ {
			m.cfg.known.add(testName(i))
		}
		if !skipsStreamPing(peer.name) {
			t.Error("a large cluster opens a connection for each late ping")
		}
		isSlow.Store(true)
		m.transport.senders.closeConnection(peer.addr)
		if !m.isResponsive(t.Context(), peer, new(atomic.Pointer[time.Time])) {
			t.Error("a peer is lost because its handshake takes longer than a ping")
		}
	})
}
