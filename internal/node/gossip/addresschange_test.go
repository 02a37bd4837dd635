package gossip

import (
	"context"
	"errors"
	"net"
	"net/netip"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"
)

func TestChoose(t *testing.T) {
	ips := func(list ...string) (all []netip.Addr) {
		for _, s := range list {
			all = append(all, netip.MustParseAddr(s))
		}
		return all
	}
	for _, c := range []struct {
		what       string
		now        string
		had        bool
		own, named []netip.Addr
		route      string
		want       string
	}{
		{"nothing changes", "10.0.0.2", true, ips("127.0.0.1", "10.0.0.2"), ips("10.0.0.2"), "10.0.0.2", "10.0.0.2"},
		{"another address beside it, for which the name stands", "10.0.0.2", true, ips("10.0.0.2", "10.0.0.3"),
			ips("10.0.0.3"), "10.0.0.3", "10.0.0.2"},
		{"the name follows at once", "10.0.0.2", true, ips("127.0.0.1", "10.0.0.3"), ips("10.0.0.3"), "10.0.0.3",
			"10.0.0.3"},
		{"the name follows later", "10.0.0.2", true, ips("127.0.0.1", "10.0.0.3"), ips("10.0.0.2"), "10.0.0.3",
			"10.0.0.3"},
		{"the name stands for nothing", "10.0.0.2", true, ips("127.0.0.1", "10.0.0.3"), nil, "10.0.0.3", "10.0.0.3"},
		{"no peer is known", "10.0.0.2", true, ips("127.0.0.1", "10.0.0.3"), nil, "0.0.0.0", "10.0.0.3"},
		{"two interfaces: the peers are behind one", "10.0.0.2", true, ips("192.168.0.9", "10.0.0.3"), ips("127.0.1.1"),
			"10.0.0.3", "10.0.0.3"},
		{"two interfaces: the name tells", "10.0.0.2", true, ips("192.168.0.9", "10.0.0.3"), ips("10.0.0.3"),
			"192.168.0.9", "10.0.0.3"},
		{"the interface is down", "10.0.0.2", true, ips("127.0.0.1", "::1"), ips("10.0.0.2"), "0.0.0.0", "10.0.0.2"},
		{"IPv6", "2001:db8::2", true, ips("::1", "fe80::1", "2001:db8::3"), ips("2001:db8::2"), "2001:db8::3",
			"2001:db8::3"},
		{"only a link-local address is left", "2001:db8::2", true, ips("::1", "fe80::1"), ips("2001:db8::2"), "0.0.0.0",
			"2001:db8::2"},
		{"started before the network", "127.0.1.1", true, ips("127.0.0.1", "10.0.0.3"), ips("127.0.1.1"), "10.0.0.3",
			"10.0.0.3"},
		{"a port mapping", "192.0.2.7", false, ips("172.17.0.2"), ips("192.0.2.7"), "172.17.0.2", "192.0.2.7"},
		{"a port mapping whose host moves", "192.0.2.7", false, ips("172.17.0.2"), ips("192.0.2.8"), "172.17.0.2",
			"192.0.2.8"},
		{"a port mapping whose name is gone for a while", "192.0.2.7", false, ips("172.17.0.2"), nil, "172.17.0.2",
			"192.0.2.7"},
	} {
		w := HostAddresses{Interfaces: c.own, Resolved: c.named, Route: netip.MustParseAddr(c.route)}
		if got := w.Choose(netip.MustParseAddr(c.now), c.had); got.String() != c.want {
			t.Errorf("%s: %s, want %s", c.what, got, c.want)
		}
	}
}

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

func (h *mobile) look(context.Context, string, []Member) (HostAddresses, error) {
	h.mu.Lock()
	defer h.mu.Unlock()
	return HostAddresses{Interfaces: []netip.Addr{h.at.Addr()}, Route: h.at.Addr()}, nil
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
