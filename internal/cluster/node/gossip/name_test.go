package gossip

import (
	"context"
	"errors"
	"fmt"
	"net"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"
)

// cloneHost is the number of the host that is a clone of node 1.
const cloneHost = 9

// withClone makes cloneHost a clone of node 1 that advertises the address of the given host.
func withClone(c *testCluster, advertised int) {
	c.edit = func(i int, cfg *Config) {
		if i == cloneHost {
			cfg.Name, cfg.Advertise = testName(1), testAddr(advertised)
			cfg.Keyring = NewKeyring("secret", cfg.Name)
		}
	}
}

// forEachClone runs a test with a clone that has its own address, and with one that advertises its original's. The
// nodes have met with the epoch "C", and the clone has not started.
func forEachClone(t *testing.T, size int, test func(t *testing.T, c *testCluster)) {
	for _, advertised := range []int{cloneHost, 1} {
		t.Run(fmt.Sprintf("%d nodes, address %d", size, advertised), func(t *testing.T) {
			bubble(t, size, func(t *testing.T, c *testCluster) {
				withClone(c, advertised)
				for i := range size {
					c.start(i+1, "C")
				}
				settle(5 * time.Second)
				test(t, c)
			})
		})
	}
}

// cloneIsTaken is the event with which the clone yields to its original.
var cloneIsTaken = fmt.Sprintf("taken: %s here, %s there", testAddr(cloneHost), testAddr(1))

// expectName checks the events of node i about its own name.
func (c *testCluster) expectName(i int, want ...string) {
	c.t.Helper()
	if got, _ := c.nodes[i].events.of(""); !slices.Equal(got, want) {
		c.t.Errorf("node %d was told %q, expected %q", i, got, want)
	}
}

// expectFollowed checks that node i follows the given run of node p.
func (c *testCluster) expectFollowed(i, p int, epoch string) {
	c.t.Helper()
	if m, _ := c.nodes[i].member.findMember(testName(p)); !m.StreamUp || m.Meta.Epoch != epoch {
		c.t.Errorf("node %d follows %+v, expected the epoch %s", i, m, epoch)
	}
}

func (c *testCluster) expectClones(i int, want ...Clone) {
	c.t.Helper()
	if got := c.nodes[i].member.Clones(); !slices.Equal(got, want) {
		c.t.Errorf("node %d lists the clones %+v, expected %+v", i, got, want)
	}
}

// tick lets time pass, in which all nodes tick.
func (c *testCluster) tick(d time.Duration) {
	const period = 5 * time.Second
	for range d / period {
		for _, n := range c.nodes {
			n.member.Tick()
		}
		settle(period)
	}
}

// A clone receives no data from the peers, whichever daemon started first. The peers list it until it is switched off.
func TestCloneIsRefused(t *testing.T) {
	for _, epoch := range []string{"A", "E"} {
		for _, size := range []int{2, 3} {
			forEachClone(t, size, func(t *testing.T, c *testCluster) {
				clone := c.start(cloneHost, epoch)
				settle(time.Second)
				c.expectName(cloneHost, cloneIsTaken)
				c.tick(time.Minute)
				c.expectName(cloneHost, cloneIsTaken)
				c.expectName(1)
				isData := func(event string) bool { return strings.HasPrefix(event, "snapshot") }
				if got, _ := clone.events.of(testName(2)); slices.ContainsFunc(got, isData) {
					t.Errorf("the clone was told %q", got)
				}
				isLoss := func(event string) bool { return strings.HasPrefix(event, "left") }
				if got, _ := c.nodes[2].events.of(testName(1)); slices.ContainsFunc(got, isLoss) {
					t.Errorf("node 2 was told %q", got)
				}
				listed := Clone{Name: testName(1), Source: testAddr(cloneHost).Addr().String(), Original: testName(1)}
				c.expectClones(1, listed)
				c.expectClones(2, listed)
				c.kill(cloneHost)
				settle(nameTimeout)
				c.expectClones(1)
				c.expectClones(2)
			})
		}
	}
}

// A clone that has started while it was cut off yields when it is connected, although its daemon is the older one.
func TestCloneIsConnectedLater(t *testing.T) {
	forEachClone(t, 3, func(t *testing.T, c *testCluster) {
		c.isolate(cloneHost)
		c.start(cloneHost, "A")
		c.tick(time.Minute)
		c.expectName(cloneHost)
		c.net.partition(0, testAddr(cloneHost).Addr())
		c.tick(time.Minute)
		c.expectName(cloneHost, cloneIsTaken)
		c.expectName(1)
		c.expectFollowed(2, 1, "C")
	})
}

// A clone keeps waiting while its original or a peer restarts, and while it reaches no other host.
func TestCloneKeepsWaiting(t *testing.T) {
	for name, disturb := range map[string]func(t *testing.T, c *testCluster) (epoch string){
		"the original is killed": func(_ *testing.T, c *testCluster) string {
			c.kill(1)
			settle(6 * time.Second)
			c.start(1, "F")
			return "F"
		},
		"the original reloads": func(t *testing.T, c *testCluster) string {
			c.nodes[1].leave(t)
			c.kill(1)
			settle(time.Second)
			c.start(1, "F")
			return "F"
		},
		"the only peer reboots": func(_ *testing.T, c *testCluster) string {
			c.kill(2)
			c.tick(time.Minute)
			c.start(2, "F")
			return "C"
		},
		"the clone is cut off": func(_ *testing.T, c *testCluster) string {
			c.isolate(cloneHost)
			return "C"
		},
	} {
		t.Run(name, func(t *testing.T) {
			forEachClone(t, 2, func(t *testing.T, c *testCluster) {
				c.start(cloneHost, "D")
				c.tick(time.Minute)
				epoch := disturb(t, c)
				c.tick(time.Minute)
				c.expectName(cloneHost, cloneIsTaken)
				c.expectName(1)
				c.expectFollowed(2, 1, epoch)
			})
		})
	}
}

// A clone that advertises the address of its original needs no peer to find it.
func TestCloneOfOnlyNode(t *testing.T) {
	bubble(t, 1, func(t *testing.T, c *testCluster) {
		withClone(c, 1)
		c.start(1, "C")
		c.start(cloneHost, "A")
		c.tick(time.Minute)
		c.expectName(cloneHost, cloneIsTaken)
		c.expectName(1)
		c.kill(1)
		c.tick(time.Minute)
		c.expectName(cloneHost, cloneIsTaken, "free")
	})
}

// blockDials makes the connection attempts of a host to another host time out.
func blockDials(c *testCluster, from, to int, isBlocked func() bool) {
	edit := c.edit
	c.edit = func(i int, cfg *Config) {
		if edit != nil {
			edit(i, cfg)
		}
		dial := cfg.Dial
		cfg.Dial = func(ctx context.Context, network, addr string) (net.Conn, error) {
			if i == from && addr == testName(to) && isBlocked() {
				return nil, errors.New("no route to host")
			}
			return dial(ctx, network, addr)
		}
	}
}

// The peers' verdict is enough for a clone that cannot connect to its original.
func TestCloneThatCannotReachOriginal(t *testing.T) {
	forEachClone(t, 2, func(t *testing.T, c *testCluster) {
		blockDials(c, cloneHost, 1, func() bool { return true })
		c.start(cloneHost, "A")
		c.tick(time.Minute)
		c.expectName(cloneHost, cloneIsTaken)
	})
}

// A clone gets no data while the peers wait for a silent original, which may be in an upgrade in place.
func TestCloneWaitsForSilentOriginal(t *testing.T) {
	forEachClone(t, 2, func(t *testing.T, c *testCluster) {
		c.isolate(1)
		clone := c.start(cloneHost, "E")
		settle(4 * time.Second)
		c.expect(cloneHost, 2, "joined C", "failed: "+ErrNameInUse.Error())
		c.expectName(cloneHost)
		c.heal()
		c.tick(time.Minute)
		if got := clone.member.NameTaken(); got.There != testName(1) {
			t.Errorf("the clone has %+v", got)
		}
		c.expectName(1)
	})
}

// The upgrade in place of a clone does not let it take part, and it still replaces an original that has gone.
func TestCloneUpgradesInPlace(t *testing.T) {
	bubble(t, 2, func(t *testing.T, c *testCluster) {
		withClone(c, cloneHost)
		meet(c)
		clone := c.start(cloneHost, "B")
		c.tick(time.Minute)
		clone.cfg.NameTaken = clone.member.NameTaken()
		if err := clone.member.Shutdown(); err != nil {
			t.Fatal(err)
		}
		c.kill(1)
		clone.rejoin(t)
		c.tick(time.Minute)
		c.expectName(cloneHost, cloneIsTaken, cloneIsTaken, "free")
		c.expectFollowed(2, 1, "B")
	})
}

// If each host has a side of a split, only the one with fewer followers yields, and its side goes over to the other.
func TestClonesOnBothSidesOfSplit(t *testing.T) {
	bubble(t, 4, func(t *testing.T, c *testCluster) {
		withClone(c, cloneHost)
		c.net.partition(1, testAddr(4).Addr(), testAddr(cloneHost).Addr())
		for i := range 4 {
			c.start(i+1, "C")
		}
		c.start(cloneHost, "A")
		c.tick(time.Minute)
		c.expectFollowed(4, 1, "A")
		c.net.partition(0, testAddr(4).Addr(), testAddr(cloneHost).Addr())
		c.tick(2 * time.Minute)
		c.expectName(cloneHost, cloneIsTaken)
		c.expectName(1)
		c.expectFollowed(4, 1, "C")
	})
}

// cutPower ends node i without a sign to its peers, whose connections to it stay open. Its host stays off for d. In that
// time it refuses no connection either, which would prove to a peer that the daemon has ended.
func (c *testCluster) cutPower(i int, d time.Duration) {
	c.isolate(i)
	c.kill(i)
	settle(d)
	c.heal()
}

// A node that returns from a power cut is not refused, although its peers still hold the streams of its last run.
func TestRebootIsNoClone(t *testing.T) {
	for _, isOneWay := range []bool{false, true} {
		bubble(t, 3, func(t *testing.T, c *testCluster) {
			var isBlocked atomic.Bool
			blockDials(c, 2, 1, isBlocked.Load)
			meet(c)
			isBlocked.Store(isOneWay)
			c.cutPower(1, time.Second)
			c.expectFollowed(3, 1, "A")
			c.start(1, "B")
			settle(time.Second)
			c.expectFollowed(1, 3, "A")
			c.tick(30 * time.Second)
			c.expectFollowed(1, 2, "A")
			c.expectName(1)
			c.expectClones(2)
			c.expectClones(3)
		})
	}
}

// A node does not yield to its dead predecessor, which gossip knows at another address.
func TestRestartAtAnotherAddress(t *testing.T) {
	const newHost = 12
	for _, hasMoved := range []bool{true, false} {
		bubble(t, 3, func(t *testing.T, c *testCluster) {
			h := &mobile{c: c, at: testAddr(2), changes: make(chan struct{}, 1)}
			c.edit = func(i int, cfg *Config) {
				switch i {
				case 2:
					changes := func(context.Context) (<-chan struct{}, error) { return h.changes, nil }
					cfg.Dial, cfg.HostWatcher = h.dial, &HostWatcher{Lookup: h.look, Changes: changes}
				case newHost:
					cfg.Name, cfg.Keyring = testName(2), NewKeyring("secret", testName(2))
				}
			}
			meet(c)
			if hasMoved {
				h.move(testAddr(newHost))
				c.tick(20 * time.Second)
				c.net.kill(testAddr(newHost).Addr())
			} else {
				c.isolate(2)
			}
			c.kill(2)
			restarted := c.start(newHost, "B")
			c.tick(time.Minute)
			c.expectName(newHost)
			c.expectFollowed(newHost, 1, "A")
			c.expectFollowed(1, 2, "B")
			// The peers ignore the gossip of the new run as long as they keep the entry of its predecessor.
			if err := restarted.member.Update(Meta{Version: "2", HTTPPort: 9001, Epoch: "B"}); err != nil {
				t.Fatal(err)
			}
			settle(5 * time.Second)
			if m, _ := c.nodes[1].member.findMember(testName(2)); m.Meta.Version != "2" {
				t.Errorf("after a move %v: node 1 has %+v", hasMoved, m)
			}
		})
	}
}
