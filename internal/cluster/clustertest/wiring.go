package clustertest

import (
	"slices"
	"time"

	"github.com/supvisors/supvisors/internal/cluster"
)

// wiring is what keeps nodes that gossip passes from hearing each other.
type wiring struct {
	deaf  map[[2]int]bool // who cannot open the stream of whom, by rank
	lists map[int][]string
}

// Deafen has a node open no stream of another one any more, as with an expired certificate. One that is open stays.
func (n *Node) Deafen(to *Node, deaf bool) {
	if n.w.wiring.deaf == nil {
		n.w.wiring.deaf = map[[2]int]bool{}
	}
	n.w.wiring.deaf[[2]int{n.rank, to.rank}] = deaf
}

// Sever breaks the stream of another node, which cannot be opened again until Deafen allows it.
func (n *Node) Sever(from *Node) {
	n.Deafen(from, true)
	if n.core != nil && n.streams[from.rank] != 0 {
		n.streams[from.rank] = 0
		n.reconnect(from)
	}
}

// List has supvisors_list of a node name these only, from its next start on.
func (n *Node) List(nicks []string) {
	if n.w.wiring.lists == nil {
		n.w.wiring.lists = map[int][]string{}
	}
	n.w.wiring.lists[n.rank] = nicks
}

// knows tells whether a node would let another one in.
func (n *Node) knows(m *Node) bool {
	return n.lists == nil || m == n || slices.Contains(n.lists, m.id.Nick)
}

// hears tells whether a node can open the stream of another one; else the node is told why not.
func (n *Node) hears(peer *Node) bool {
	reason := ""
	switch {
	case n.w.wiring.deaf[[2]int{n.rank, peer.rank}]:
		reason = "certificate has expired"
	case !peer.knows(n):
		reason = "node is not configured here"
	default:
		return true
	}
	n.step(cluster.PeerUnheard{
		Identifier: peer.id.Identifier,
		Reason:     reason,
		Stranger:   !peer.knows(n),
		Hears:      peer.core != nil && peer.streams[n.rank] != 0,
	})
	return false
}

// claim finds out whether gossip has another host with the name of a node that begins to take part.
func (n *Node) claim() { n.second = n.twin != nil && n.twin.member() && !n.twin.second }

// inherit has gossip take a node for the one of its name, a while after the other one has gone.
func (n *Node) inherit() {
	run := n.run
	n.w.after(n.w.between(maxLoss+time.Second, maxLoss+6*time.Second), func() {
		if n.core != nil && n.run == run && n.second && !n.twin.member() {
			n.second = false
			n.step(cluster.NameTaken{})
			n.w.gossip()
		}
	})
}

// coreOf returns the core_identifiers of a node.
func (w *World) coreOf(nick string) []string {
	if own := w.cfg.Own[nick]; own != nil {
		return own.Core
	}
	return w.cfg.Core.Core
}

// preferred returns the core_identifiers that count: those of the smallest nick that votes.
func (w *World) preferred(v *cluster.View, votes func(*cluster.InstanceView) bool) []string {
	first := ""
	for _, in := range v.Instances {
		if votes(in) && (first == "" || in.Nick < first) {
			first = in.Nick
		}
	}
	return w.coreOf(first)
}
