package gossip

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"
)

// mobile is a host of a testCluster whose address changes.
type mobile struct {
	c       *testCluster
	mu      sync.Mutex
	at      netip.AddrPort
	changes chan struct{} // changes is nil if the host has no change signals.
}

// dial connects from the host's current address.
func (h *mobile) dial(ctx context.Context, network, address string) (net.Conn, error) {
	h.mu.Lock()
	from := h.at.Addr()
	h.mu.Unlock()
	return h.c.net.dialer(from)(ctx, network, address)
}

func (h *mobile) look(context.Context, string, []netip.Addr) (HostAddresses, error) {
	h.mu.Lock()
	defer h.mu.Unlock()
	return HostAddresses{Interfaces: []netip.Addr{h.at.Addr()}, Routes: []netip.Addr{h.at.Addr()}, HasPeers: true}, nil
}

// move gives the host a new address. Traffic to or from the old address is lost.
func (h *mobile) move(to netip.AddrPort) {
	h.mu.Lock()
	from := h.at
	h.at = to
	h.mu.Unlock()
	h.c.net.mu.Lock()
	h.c.net.listeners[to] = h.c.net.listeners[from]
	delete(h.c.net.listeners, from)
	h.c.net.mu.Unlock()
	h.c.net.partition(77, from.Addr())
	h.c.net.partition(0, to.Addr())
	if h.changes != nil {
		h.changes <- struct{}{}
	}
}

// The address of a host changes twice and then changes back. No peer reports the host as Left, and all its
// entries arrive.
func TestAddressChanges(t *testing.T) {
	for _, signalled := range []bool{true, false} {
		bubble(t, 3, func(t *testing.T, c *testCluster) {
			h := &mobile{c: c, at: testAddr(2)}
			if signalled {
				h.changes = make(chan struct{}, 1)
			}
			c.edit = func(i int, cfg *Config) {
				if i != 2 {
					return
				}
				cfg.Dial = h.dial
				cfg.HostWatcher = &HostWatcher{Lookup: h.look, Changes: func(context.Context) (<-chan struct{}, error) {
					if h.changes == nil {
						return nil, errors.New("no signals here")
					}
					return h.changes, nil
				}}
			}
			meet(c)
			for n, to := range []netip.AddrPort{testAddr(12), testAddr(22), testAddr(2)} {
				c.forget()
				h.move(to)
				c.nodes[2].publish(t)
				settle(time.Second)
				c.nodes[2].member.Tick()
				settle(20 * time.Second)
				for _, i := range []int{1, 3} {
					got, _ := c.nodes[i].events.of(testName(2))
					if slices.Contains(got, "left: it does not respond") ||
						!slices.ContainsFunc(got, func(s string) bool { return strings.HasPrefix(s, "entry") }) {
						t.Errorf("move %d, signalled %v: node %d was told %q", n+1, signalled, i, got)
					}
					if m := c.nodes[i].member.Members(); !slices.ContainsFunc(m, func(m Member) bool {
						return m.Addr == to.String() && m.StreamUp
					}) {
						t.Errorf("move %d, signalled %v: node %d has %+v", n+1, signalled, i, m)
					}
				}
				c.expect(1, 3)
			}
			c.net.kill(h.at.Addr())
		})
	}
}

// A node that starts at the address of a local bridge moves to the route to its peers, and stays there in a split.
func TestUnreachedNodeChoosesAgain(t *testing.T) {
	bubble(t, 3, func(t *testing.T, c *testCluster) {
		bridge := netip.MustParseAddrPort("172.17.0.1:9001")
		var hasRoute atomic.Bool
		c.edit = func(i int, cfg *Config) {
			if i != 2 {
				return
			}
			cfg.Advertise = bridge
			cfg.HostWatcher = &HostWatcher{
				Changes: func(context.Context) (<-chan struct{}, error) { return nil, nil },
				Lookup: func(_ context.Context, _ string, peers []netip.Addr) (HostAddresses, error) {
					h := HostAddresses{Interfaces: []netip.Addr{bridge.Addr(), testAddr(2).Addr()}, HasPeers: true}
					if hasRoute.Load() && slices.Contains(peers, testAddr(1).Addr()) {
						h.Routes = []netip.Addr{testAddr(2).Addr()}
					}
					return h, nil
				},
			}
		}
		for i := range 3 {
			c.start(i+1, "A")
		}
		m := c.nodes[2].member
		tickForAMinute := func() {
			for range 12 {
				m.Tick()
				settle(5 * time.Second)
			}
		}
		tickForAMinute()
		if m.CurrentAddr() != bridge || m.isReached() {
			t.Fatalf("without a route, the node is at %s, and isReached is %v", m.CurrentAddr(), m.isReached())
		}
		hasRoute.Store(true)
		tickForAMinute()
		if m.CurrentAddr() != testAddr(2) || !m.isReached() {
			t.Fatalf("with a route, the node is at %s, and isReached is %v", m.CurrentAddr(), m.isReached())
		}
		c.isolate(2)
		tickForAMinute()
		if m.CurrentAddr() != testAddr(2) {
			t.Errorf("a split moved the node to %s", m.CurrentAddr())
		}
	})
}

// Nodes whose stored addresses are all outdated find each other by name. After a split, they find each other at the
// addresses that they advertised last, although the names have stopped resolving.
func TestRejoinByNameAndLastAddress(t *testing.T) {
	bubble(t, 2, func(t *testing.T, c *testCluster) {
		var isDNSDown atomic.Bool
		c.edit = func(i int, cfg *Config) {
			other := 3 - i
			cfg.Name = fmt.Sprintf("host%d:9001", i)
			cfg.Keyring = NewKeyring("secret", cfg.Name)
			cfg.Peers = []Peer{{Name: fmt.Sprintf("host%d:9001", other), Addr: testAddr(other + 50).String()}}
			cfg.Resolve = func(context.Context, string) ([]netip.Addr, error) {
				if isDNSDown.Load() {
					return nil, &net.DNSError{IsNotFound: true}
				}
				return []netip.Addr{testAddr(other).Addr()}, nil
			}
		}
		m := c.start(1, "A").member
		c.start(2, "A")
		settle(time.Second)
		if !m.isReached() {
			t.Fatal("the nodes have not met by name")
		}
		isDNSDown.Store(true)
		c.isolate(2)
		settle(5 * time.Minute)
		if members := m.Members(); len(members) > 0 {
			t.Fatalf("in the split, node 1 has %+v", members)
		}
		c.net.partition(0, testAddr(2).Addr())
		settle(30 * time.Second)
		if len(m.Members()) != 1 {
			t.Error("the nodes have not met at their last addresses")
		}
	})
}

// Both nodes advertise a second network that does not connect them, and have stored each other's addresses there. They
// move to the network on which they find each other by name.
func TestChooseRouteToResponsivePeer(t *testing.T) {
	bubble(t, 2, func(t *testing.T, c *testCluster) {
		isolated := func(i int) netip.AddrPort { return netip.MustParseAddrPort(fmt.Sprintf("192.168.9.%d:9001", i)) }
		c.edit = func(i int, cfg *Config) {
			other := 3 - i
			cfg.Advertise = isolated(i)
			cfg.Peers = []Peer{{Name: testName(other), Addr: isolated(other).String()}}
			sources := map[netip.Addr]netip.Addr{
				isolated(other).Addr(): isolated(i).Addr(),
				testAddr(other).Addr(): testAddr(i).Addr(),
			}
			cfg.HostWatcher = &HostWatcher{
				Changes: func(context.Context) (<-chan struct{}, error) { return nil, nil },
				Lookup: func(_ context.Context, _ string, peers []netip.Addr) (HostAddresses, error) {
					h := HostAddresses{Interfaces: []netip.Addr{isolated(i).Addr(), testAddr(i).Addr()}, HasPeers: true}
					for _, peer := range peers {
						h.Routes = append(h.Routes, sources[peer])
					}
					return h, nil
				},
			}
		}
		members := []*Membership{c.start(1, "A").member, c.start(2, "A").member}
		for range 12 {
			settle(5 * time.Second)
			for _, m := range members {
				m.Tick()
			}
		}
		for i, m := range members {
			if m.CurrentAddr() != testAddr(i+1) || !m.isReached() {
				t.Errorf("node %d is at %s, and isReached is %v", i+1, m.CurrentAddr(), m.isReached())
			}
		}
	})
}
