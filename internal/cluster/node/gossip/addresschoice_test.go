package gossip

import (
	"net/netip"
	"strings"
	"testing"
)

func parseAddrs(list string) (addrs []netip.Addr) {
	for s := range strings.FieldsSeq(list) {
		addrs = append(addrs, netip.MustParseAddr(s))
	}
	return addrs
}

func TestChoose(t *testing.T) {
	proven := func(ip string) Advertisement {
		return Advertisement{Addr: netip.MustParseAddr(ip), WasOwned: true, WasReached: true, IsDirect: true}
	}
	guessed := func(ip string) Advertisement { return Advertisement{Addr: netip.MustParseAddr(ip), WasOwned: true} }
	mapped := func(ip string) Advertisement { return Advertisement{Addr: netip.MustParseAddr(ip), WasReached: true} }
	for _, c := range []struct {
		what               string
		current            Advertisement
		own, named, routes string
		defaultRoute       string
		isAlone            bool
		want               string
	}{
		{what: "nothing changes", current: proven("10.0.0.2"),
			own: "127.0.0.1 10.0.0.2", named: "10.0.0.2", routes: "10.0.0.2", want: "10.0.0.2"},
		{what: "the name and the route have moved to a second address", current: proven("10.0.0.2"),
			own: "10.0.0.2 10.0.0.3", named: "10.0.0.3", routes: "10.0.0.3", want: "10.0.0.3"},
		{what: "a split, with an address on the route that is not the name's", current: proven("10.0.0.2"),
			own: "10.0.0.2 10.1.0.2", named: "10.1.0.2", routes: "10.1.0.2 10.0.0.2", want: "10.0.0.2"},
		{what: "a split, with the name's address off the route", current: proven("10.0.0.2"),
			own: "10.0.0.2 10.1.0.2", named: "10.0.0.2", routes: "10.1.0.2", want: "10.0.0.2"},
		{what: "the name follows at once", current: proven("10.0.0.2"),
			own: "127.0.0.1 10.0.0.3", named: "10.0.0.3", routes: "10.0.0.3", want: "10.0.0.3"},
		{what: "the name follows later", current: proven("10.0.0.2"),
			own: "127.0.0.1 10.0.0.3", named: "10.0.0.2", routes: "10.0.0.3", want: "10.0.0.3"},
		{what: "the name does not resolve", current: proven("10.0.0.2"),
			own: "127.0.0.1 10.0.0.3", routes: "10.0.0.3", want: "10.0.0.3"},
		{what: "no peer is known", current: proven("10.0.0.2"), own: "127.0.0.1 10.0.0.3", isAlone: true, want: "10.0.0.3"},
		{what: "no peer is known, and the network came after the bridge", current: guessed("172.17.0.1"),
			own: "127.0.0.1 10.0.0.3 172.17.0.1", isAlone: true, want: "10.0.0.3"},
		{what: "no peer is known, and the bridge is the first interface",
			own: "172.17.0.1 10.0.0.3", defaultRoute: "10.0.0.3", isAlone: true, want: "10.0.0.3"},
		{what: "two interfaces: the peers are behind one", current: proven("10.0.0.2"),
			own: "192.168.0.9 10.0.0.3", named: "127.0.1.1", routes: "10.0.0.3", want: "10.0.0.3"},
		{what: "two interfaces: the name decides", current: proven("10.0.0.2"),
			own: "192.168.0.9 10.0.0.3", named: "10.0.0.3", routes: "192.168.0.9", want: "10.0.0.3"},
		{what: "the interface is down", current: proven("10.0.0.2"),
			own: "127.0.0.1 ::1", named: "10.0.0.2", want: "10.0.0.2"},
		{what: "only a bridge is left", current: proven("10.0.0.2"),
			own: "127.0.0.1 172.17.0.1", named: "10.0.0.2", want: "10.0.0.2"},
		{what: "only a bridge is left, and the name resolves to all addresses", current: proven("10.0.0.2"),
			own: "127.0.0.1 172.17.0.1", named: "172.17.0.1", want: "10.0.0.2"},
		{what: "started at a bridge", current: guessed("172.17.0.1"),
			own: "172.17.0.1 10.0.0.3", routes: "10.0.0.3", want: "10.0.0.3"},
		{what: "started at a bridge, and the name resolves to all addresses", current: guessed("172.17.0.1"),
			own: "172.17.0.1 10.0.0.3", named: "172.17.0.1 10.0.0.3", routes: "10.0.0.3", want: "10.0.0.3"},
		{what: "the start prefers the route to the first interface",
			own: "10.0.2.15 10.0.0.3", named: "127.0.1.1", routes: "10.0.0.3", want: "10.0.0.3"},
		{what: "IPv6", current: proven("2001:db8::2"),
			own: "::1 fe80::1 2001:db8::3", named: "2001:db8::2", routes: "2001:db8::3", want: "2001:db8::3"},
		{what: "only a link-local address is left", current: proven("2001:db8::2"),
			own: "::1 fe80::1", named: "2001:db8::2", isAlone: true, want: "2001:db8::2"},
		{what: "started before the network", current: guessed("127.0.1.1"),
			own: "127.0.0.1 10.0.0.3", named: "127.0.1.1", routes: "10.0.0.3", want: "10.0.0.3"},
		{what: "a port mapping", current: mapped("192.0.2.7"),
			own: "172.17.0.2", named: "192.0.2.7", routes: "172.17.0.2", want: "192.0.2.7"},
		{what: "a port mapping whose host moves", current: mapped("192.0.2.7"),
			own: "172.17.0.2", named: "192.0.2.8", routes: "172.17.0.2", want: "192.0.2.8"},
		{what: "a port mapping whose name is gone for a while", current: mapped("192.0.2.7"),
			own: "172.17.0.2", routes: "172.17.0.2", want: "192.0.2.7"},
		{what: "a port mapping whose name did not resolve at the start", current: guessed("172.17.0.2"),
			own: "172.17.0.2", named: "192.0.2.7", routes: "172.17.0.2", want: "192.0.2.7"},
	} {
		h := HostAddresses{
			Interfaces:   parseAddrs(c.own),
			Resolved:     parseAddrs(c.named),
			Routes:       parseAddrs(c.routes),
			HasPeers:     !c.isAlone,
			DefaultRoute: bestAddr(parseAddrs(c.defaultRoute)),
		}
		if got := h.Choose(c.current); got.String() != c.want {
			t.Errorf("%s: got %s, want %s", c.what, got, c.want)
		}
	}
}
