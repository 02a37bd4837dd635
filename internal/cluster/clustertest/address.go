package clustertest

import (
	"math/rand/v2"
	"net/netip"
	"slices"
	"time"

	"github.com/supvisors/supvisors/internal/cluster/node/gossip"
)

// A node notices a change of its own address after a delay between these limits: either through a signal or at
// its next tick.
const minNotice, maxNotice = 50 * time.Millisecond, 5 * time.Second

// dockerBridge is an address that every simulated host has, and that no peer can reach.
var dockerBridge = netip.MustParseAddr("172.17.0.1")

// addresses describes where a simulated host is on the network.
type addresses struct {
	// actual is the host's current address, and advertised is the address that its peers use.
	actual, advertised netip.Addr
	// hidden is true if a firewall or NAT blocks all incoming connections.
	hidden bool
}

// isReachable reports whether other nodes can open connections to this node.
func (n *Node) isReachable() bool {
	return n.address.actual == n.address.advertised && !n.address.hidden
}

// reaches reports whether node a can open connections to node b.
func (w *World) reaches(a, b *Node) bool {
	return w.linked(a, b) && b.isReachable() && !slices.Contains(w.wiring.deaf, a)
}

// ChangeAddress gives the node's host a new IP address. Its connections break, and its peers keep using the old
// address until the node advertises the new address.
func (n *Node) ChangeAddress() {
	if n.core == nil {
		return
	}
	w, run := n.w, n.run
	n.address.actual = n.address.actual.Next()
	w.logf(n, "has the address %s", n.address.actual)
	n.dropConnections()
	w.after(w.gossipDelay(minNotice, maxNotice), func() {
		if n.core == nil || n.run != run {
			return
		}
		// DNS still returns the old address at this point.
		host := gossip.HostAddresses{
			Interfaces: []netip.Addr{dockerBridge, n.address.actual},
			Resolved:   []netip.Addr{n.address.advertised},
			Routes:     []netip.Addr{n.address.actual},
			HasPeers:   true,
		}
		current := gossip.Advertisement{Addr: n.address.advertised, WasOwned: true, WasReached: true, IsDirect: true}
		n.address.advertised = host.Choose(current)
		w.gossip()
	})
}

// Hide blocks or unblocks all incoming connections to the node. The node can still connect to its peers.
func (n *Node) Hide(hidden bool) {
	n.w.logf(n, "is hidden: %v", hidden)
	n.address.hidden = hidden
	if hidden {
		n.dropConnections()
	}
	n.w.gossip()
}

// dropConnections closes all connections of the node, in both directions.
func (n *Node) dropConnections() {
	n.breakStreams()
	for _, peer := range n.w.nodes {
		if n.core != nil && n.streams[peer.index] != 0 {
			n.streams[peer.index] = 0
			n.reconnect(peer)
		}
	}
	n.w.gossip()
}

// gossipUnreachable makes gossip repeatedly report to node a that node b is alive, although a cannot reach b.
func (w *World) gossipUnreachable(a, b *Node) {
	run := a.run
	there := func() bool {
		return a.core != nil && a.run == run && !a.frozen && !b.frozen && w.linked(a, b) && !b.isReachable()
	}
	w.after(w.gossipDelay(time.Second, 5*time.Second), func() {
		if !there() || a.sees[b.index] {
			return
		}
		a.peerJoined(b)
		a.reconnect(b)
		w.after(w.gossipDelay(minLoss, maxLoss), func() {
			if there() && a.sees[b.index] {
				a.peerLeft(b, "gossip")
			}
		})
	})
}

// addAddressChanges adds changes of host addresses to a quarter of the scenarios.
func (p *plan) addAddressChanges(rnd *rand.Rand) {
	if rnd.IntN(4) > 0 {
		return
	}
	for range 1 + rnd.IntN(3) {
		p.acts = slices.Insert(p.acts, rnd.IntN(len(p.acts)),
			action{Do: "change address", Node: pick(rnd, p.cfg.Nodes...)})
	}
}
