package gossip

import (
	"context"
	"encoding/json"
	"fmt"
	"net"
	"slices"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"
)

const testTimeout = time.Second

// meetWithTimeout starts all nodes with a NodeTimeout, and forgets the events of the start.
func meetWithTimeout(c *testCluster, timeout time.Duration) {
	c.edit = func(_ int, cfg *Config) { cfg.NodeTimeout = timeout }
	meet(c)
	c.forget()
}

// measureLoss returns when node i reported a peer as unresponsive. It fails the test if there was no such
// event.
func measureLoss(c *testCluster, i, peer int) time.Duration {
	c.t.Helper()
	texts, times := c.nodes[i].events.of(testName(peer))
	at := slices.Index(texts, "left: it does not respond")
	if at < 0 {
		c.t.Fatalf("node %d has not lost node %d: %q", i, peer, texts)
	}
	return times[at]
}

func expectNoLoss(c *testCluster) {
	c.t.Helper()
	if c.logs.count("node left") > 0 {
		c.t.Errorf("a node was lost:\n%s", c.logs)
	}
}

func TestSilentNodeIsLostAfterNodeTimeout(t *testing.T) {
	for _, timeout := range []time.Duration{time.Second / 2, time.Second, 10 * time.Second, time.Minute} {
		t.Run(timeout.String(), func(t *testing.T) {
			bubble(t, 3, func(t *testing.T, c *testCluster) {
				meetWithTimeout(c, timeout)
				settle(time.Minute)
				expectNoLoss(c)
				c.forget()
				c.isolate(3)
				settle(2 * timeout)
				for _, i := range []int{1, 2} {
					if after := measureLoss(c, i, 3); after < timeout*3/4 || after > timeout*11/10 {
						t.Errorf("node %d lost the silent node after %v", i, after)
					}
				}
				c.heal()
				settle(time.Minute)
				c.each(func(i, p int) {
					if member, _ := c.nodes[i].member.findMember(testName(p)); !member.Joined || !member.StreamUp {
						t.Errorf("node %d has node %d as %+v after the network has healed", i, p, member)
					}
				})
			})
		})
	}
}

func TestEachNodeAppliesItsOwnTimeout(t *testing.T) {
	bubble(t, 3, func(t *testing.T, c *testCluster) {
		timeouts := map[int]time.Duration{1: testTimeout, 2: 10 * testTimeout} // Node 3 has no timeout.
		c.edit = func(i int, cfg *Config) { cfg.NodeTimeout = timeouts[i] }
		meet(c)
		c.forget()
		c.isolate(3)
		settle(time.Minute)
		for i, timeout := range timeouts {
			if after := measureLoss(c, i, 3); after < timeout*3/4 || after > timeout*11/10 {
				t.Errorf("node %d with a timeout of %v lost the silent node after %v", i, timeout, after)
			}
		}
	})
}

// An in-place upgrade closes the streams, and the port then accepts no connections until the new binary runs.
func TestUpgradeInPlaceIsNoSilence(t *testing.T) {
	bubble(t, 2, func(t *testing.T, c *testCluster) {
		const timeout = time.Second / 2
		meetWithTimeout(c, timeout)
		upgraded := c.nodes[2]
		upgraded.log.Close()
		if err := upgraded.member.Shutdown(); err != nil {
			t.Fatal(err)
		}
		settle(3 * timeout)
		upgraded.rejoin(t)
		settle(time.Minute)
		expectNoLoss(c)
	})
}

// cutConn discards what is written to it and what arrives while its link is cut.
type cutConn struct {
	net.Conn
	isCut *atomic.Bool
}

func (c cutConn) Read(p []byte) (int, error) {
	for {
		n, err := c.Conn.Read(p)
		if err != nil || !c.isCut.Load() {
			return n, err
		}
	}
}

func (c cutConn) Write(p []byte) (int, error) {
	if c.isCut.Load() {
		return len(p), nil
	}
	return c.Conn.Write(p)
}

func TestBrokenLinkIsNoSilenceIfAWitnessReachesThePeer(t *testing.T) {
	bubble(t, 3, func(t *testing.T, c *testCluster) {
		var isCut atomic.Bool // isCut cuts the link between nodes 1 and 2.
		c.edit = func(i int, cfg *Config) {
			if i == 3 {
				return // A witness needs no timeout of its own.
			}
			cfg.NodeTimeout = testTimeout
			dial := cfg.Dial
			cfg.Dial = func(ctx context.Context, network, addr string) (net.Conn, error) {
				conn, err := dial(ctx, network, addr)
				if err != nil || addr == testName(3) {
					return conn, err
				}
				return cutConn{Conn: conn, isCut: &isCut}, nil
			}
		}
		meet(c)
		isCut.Store(true)
		settle(time.Minute)
		expectNoLoss(c)
	})
}

func TestSlowSubscriberDoesNotBlameItsPeer(t *testing.T) {
	bubble(t, 2, func(t *testing.T, c *testCluster) {
		meetWithTimeout(c, testTimeout)
		events, block := c.nodes[1].events, make(chan struct{})
		events.mu.Lock()
		events.block = block
		events.mu.Unlock()
		for range 2 * streamBuffer {
			c.nodes[2].publish(t)
		}
		settle(5 * testTimeout)
		close(block)
		settle(5 * testTimeout)
		expectNoLoss(c)
	})
}

func TestPausedNodeDoesNotBlameItsPeer(t *testing.T) {
	for pausedStep := range confirmSteps {
		t.Run(fmt.Sprint(pausedStep), func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				ctx, cancel := context.WithCancel(t.Context())
				defer cancel()
				step := 0
				monitor := newHeartbeatMonitor(testTimeout, func() {
					if step == pausedStep {
						time.Sleep(10 * testTimeout)
						// By the time of the cancellation, the follower would have read its socket.
						time.AfterFunc(testTimeout/100, cancel)
					}
					step++
				})
				monitor.isReading.Store(true)
				if monitor.waitForTimeout(ctx) {
					t.Error("the peer timed out before the follower could read its heartbeats")
				}
			})
		})
	}
}

// followWithTimeout follows node 1 for a while, and returns what the follower has reported.
func followWithTimeout(s *streamTest, duration time.Duration) (reports []any) {
	cfg := Config{Keyring: NewKeyring("secret", testName(2)), Dial: s.net.dialer(testAddr(2).Addr())}
	f := newFollower(&cfg, testName(1), testName(1), "", 0, s.reports)
	f.monitor = newHeartbeatMonitor(testTimeout, func() {})
	ctx, cancel := context.WithTimeout(s.t.Context(), duration)
	defer cancel()
	s.wg.Go(func() { f.run(ctx) })
	for {
		select {
		case r := <-s.reports:
			if ctx.Err() == nil {
				reports = append(reports, r.message)
			}
		case <-ctx.Done():
			return reports
		}
	}
}

func TestHeartbeatsContinueDuringASlowSnapshot(t *testing.T) {
	streamBubble(t, nil, func(t *testing.T, s *streamTest) {
		s.node.log.snapshots.take = func(context.Context) (uint64, json.RawMessage, error) {
			time.Sleep(5 * testTimeout)
			return 0, json.RawMessage(`"all"`), nil
		}
		if reports := followWithTimeout(s, 10*testTimeout); len(reports) != 2 {
			t.Errorf("got %#v, want the opening and a snapshot", reports)
		}
	})
}

func TestParseHeartbeat(t *testing.T) {
	for text, want := range map[string]time.Duration{
		"": 0, "soon": 0, "-1": 0, "0": minHeartbeat, "200": 200 * time.Millisecond, "720000": keepAlive,
	} {
		if got := parseHeartbeat(text); got != want {
			t.Errorf("parseHeartbeat(%q) = %v, want %v", text, got, want)
		}
	}
}
