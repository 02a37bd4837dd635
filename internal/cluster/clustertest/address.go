package clustertest

import (
	"math/rand/v2"
	"net/netip"
	"slices"
	"time"

	"github.com/supvisors/supvisors/internal/node/gossip"
)

// A node notices that its address has changed by a signal, or at its next tick.
const minNotice, maxNotice = 50 * time.Millisecond, 5 * time.Second

// whereabouts are the addresses of a host.
type whereabouts struct {
	at, told netip.Addr // where it is, and where the others look for it
	hidden   bool       // behind something that lets nothing in
}

// reached reports whether other nodes can open connections to a node.
func (n *Node) reached() bool { return n.place.at == n.place.told && !n.place.hidden }

// reaches reports whether a node can open connections to another one.
func (w *World) reaches(a, b *Node) bool { return w.linked(a, b) && b.reached() }

// Move gives the host of a node another address. Its connections end, and the others look for it at the old one until it tells them.
func (n *Node) Move() {
	if n.core == nil {
		return
	}
	w, run := n.w, n.run
	n.place.at = n.place.at.Next()
	w.tell(n, "has the address %s", n.place.at)
	n.isolate()
	w.after(w.rumour(minNotice, maxNotice), func() {
		if n.core == nil || n.run != run {
			return
		}
		named := []netip.Addr{n.place.told} // the name server is told later
		host := gossip.Whereabouts{Own: []netip.Addr{n.place.at}, Named: named, Route: n.place.at}
		n.place.told = host.Choose(n.place.told, true)
		w.gossip()
	})
}

// Hide has nothing reach a node any more, though it reaches all others.
func (n *Node) Hide(hidden bool) {
	n.w.tell(n, "is hidden: %v", hidden)
	n.place.hidden = hidden
	if hidden {
		n.isolate()
	}
	n.w.gossip()
}

// isolate ends the connections of a node, in both directions.
func (n *Node) isolate() {
	n.breakStreams()
	for _, peer := range n.w.nodes {
		if n.core != nil && n.streams[peer.rank] != 0 {
			n.streams[peer.rank] = 0
			n.reconnect(peer)
		}
	}
	n.w.gossip()
}

// hearsay has gossip tell a node again and again that another one lives, although the node cannot reach it.
func (w *World) hearsay(a, b *Node) {
	run := a.run
	there := func() bool {
		return a.core != nil && a.run == run && !a.frozen && !b.frozen && w.linked(a, b) && !b.reached()
	}
	w.after(w.rumour(time.Second, 5*time.Second), func() {
		if !there() || a.sees[b.rank] {
			return
		}
		a.meet(b)
		a.reconnect(b)
		w.after(w.rumour(minLoss, maxLoss), func() {
			if there() && a.sees[b.rank] {
				a.lose(b, "gossip")
			}
		})
	})
}

// moves has hosts get other addresses in a quarter of the stories.
func (p *plan) moves(rnd *rand.Rand) {
	if rnd.IntN(4) > 0 {
		return
	}
	for range 1 + rnd.IntN(3) {
		p.acts = slices.Insert(p.acts, rnd.IntN(len(p.acts)),
			on(pick(rnd, p.cfg.Nodes...), "another address for", (*Node).Move))
	}
}
