package clustertest

import (
	"slices"
	"time"

	"github.com/supvisors/supvisors/internal/cluster"
)

// wiring holds the faults that prevent streams between nodes even though gossip works.
type wiring struct {
	// blocked holds the pairs of node indexes in which the first node cannot open the stream of the second
	// node.
	blocked map[[2]int]bool
	lists   map[int][]string
	// cutLinks holds the pairs in which the first node cannot connect to the second at all.
	cutLinks [][2]*Node
	// deaf holds the nodes whose gossip cannot connect to any peer either.
	deaf []*Node
}

// BlockStream sets whether this node fails to open the stream of another node, as with an expired certificate.
// A stream that is already open stays open.
func (n *Node) BlockStream(to *Node, deaf bool) {
	if n.w.wiring.blocked == nil {
		n.w.wiring.blocked = map[[2]int]bool{}
	}
	n.w.wiring.blocked[[2]int{n.index, to.index}] = deaf
}

// BreakStream closes this node's stream from another node. The stream cannot be reopened until BlockStream
// unblocks it.
func (n *Node) BreakStream(from *Node) {
	n.BlockStream(from, true)
	if n.core != nil && n.streams[from.index] != 0 {
		n.streams[from.index] = 0
		n.reconnect(from)
	}
}

// SetNodeList sets the node's supvisors_list. The list takes effect at the node's next start.
func (n *Node) SetNodeList(nicks []string) {
	if n.w.wiring.lists == nil {
		n.w.wiring.lists = map[int][]string{}
	}
	n.w.wiring.lists[n.index] = nicks
}

// knows reports whether this node's supvisors_list admits node m.
func (n *Node) knows(m *Node) bool {
	return n.nodeList == nil || m == n || slices.Contains(n.nodeList, m.id.Nick)
}

// tryStream reports whether the node can open the stream of a peer. If it cannot, tryStream reports the reason
// to the node's core.
func (n *Node) tryStream(peer *Node) bool {
	reason := ""
	switch {
	case n.isCutFrom(peer):
		reason = "connection timed out"
	case n.w.wiring.blocked[[2]int{n.index, peer.index}]:
		reason = "certificate has expired"
	case !peer.knows(n):
		reason = "node is not configured here"
	default:
		return true
	}
	n.step(cluster.PeerUnresponsive{
		Identifier: peer.id.Identifier,
		Reason:     reason,
		RejectsUs:  !peer.knows(n),
		ReceivesUs: peer.core != nil && peer.streams[n.index] != 0,
	})
	return false
}

// claimName runs when a node joins gossip. It marks the node as a duplicate if another host already uses its
// name.
func (n *Node) claimName() { n.isDuplicate = n.twin != nil && n.twin.isMember() && !n.twin.isDuplicate }

// inheritName lets a duplicate node take over its host name, some time after the other host with that name has
// left.
func (n *Node) inheritName() {
	run := n.run
	n.w.after(n.w.between(maxLoss+time.Second, maxLoss+6*time.Second), func() {
		if n.core != nil && n.run == run && n.isDuplicate && !n.twin.isMember() {
			n.isDuplicate = false
			n.step(cluster.NameTaken{})
			n.w.gossip()
		}
	})
}

// coreOf returns the core_identifiers of a node.
func (w *World) coreOf(nick string) []string {
	if own := w.cfg.Overrides[nick]; own != nil {
		return own.Core
	}
	return w.cfg.Core.Core
}

// preferredMasters returns the core_identifiers that decide an election: those of the voting node with the
// smallest nickname.
func (w *World) preferredMasters(v *cluster.View, votes func(*cluster.InstanceView) bool) []string {
	first := ""
	for _, in := range v.Instances {
		if votes(in) && (first == "" || in.Nick < first) {
			first = in.Nick
		}
	}
	return w.coreOf(first)
}
