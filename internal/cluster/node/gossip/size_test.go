package gossip

import (
	"errors"
	"net"
	"os"
	"testing"
	"testing/synctest"
	"time"
)

func TestDiscoveredNodesCountForTheTimings(t *testing.T) {
	bubble(t, NodesPerScaleStep, func(t *testing.T, c *testCluster) {
		c.edit = func(_ int, cfg *Config) {
			cfg.Discovery, cfg.Peers = true, []Peer{{Addr: testName(1)}}
		}
		meet(c)
		settle(30 * time.Second)
		listed := Config{Peers: make([]Peer, NodesPerScaleStep), Timings: DefaultTimings()}
		for i, n := range c.nodes {
			if got, want := n.member.cfg.scaleTimeout(time.Second), listed.scaleTimeout(time.Second); got != want {
				t.Errorf("node %d stretches a second to %v, want %v", i, got, want)
			}
		}
		m := c.nodes[1].member
		m.Forget(testName(2))
		if got := m.cfg.scaleTimeout(time.Second); got != time.Second {
			t.Errorf("a second is still %v after a node was forgotten", got)
		}
	})
}

func TestSuspicionGrowsAsNodesJoin(t *testing.T) {
	bubble(t, 1, func(t *testing.T, c *testCluster) {
		settings := c.start(1, "A").member.memberlistConfig()
		small := settings.SuspicionMult
		for i := 2; i <= 2*NodesPerScaleStep; i++ {
			settings.Events.(eventDelegate).countNode(testName(i))
		}
		if got := settings.SuspicionMult; got != small+2 {
			t.Errorf("the multiplier of %d nodes is %d, want %d", 2*NodesPerScaleStep, got, small+2)
		}
	})
}

// After an in-place upgrade, Config.Peers lists both the configured nodes and the peers that the previous
// binary knew.
func TestEachNodeCountsOnce(t *testing.T) {
	peers := []Peer{{Name: "a"}, {Name: "b"}, {Name: "b", Addr: testName(2)}, {Addr: testName(3)}}
	if got := newKnownNodes("a", peers).count(); got != 2 {
		t.Errorf("counted %d nodes, want 2", got)
	}
}

func TestStreamTimeoutFollowsTheSize(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		cfg := Config{known: newKnownNodes(testName(1), nil)}
		tr := transport{scaleTimeout: cfg.scaleTimeout, timeout: DefaultTimings().Stream}
		for i := 2; i <= NodesPerScaleStep; i++ {
			cfg.known.add(testName(i))
		}
		near, far := net.Pipe()
		defer far.Close()
		stream, startedAt := tr.limitStream(near), time.Now()
		if err := stream.SetDeadline(startedAt.Add(maxStreamTimeout)); err != nil {
			t.Fatal(err)
		}
		_, err := stream.Read(make([]byte, 1))
		if waited := time.Since(startedAt); !errors.Is(err, os.ErrDeadlineExceeded) || waited != 2*tr.timeout {
			t.Errorf("the read ended after %v with %v, want a timeout after %v", waited, err, 2*tr.timeout)
		}
	})
}
