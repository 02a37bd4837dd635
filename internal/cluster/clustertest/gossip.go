package clustertest

import (
	"time"

	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/cluster/node/gossip"
)

// These are the shortest and longest times that a node needs to probe a peer that gossip has declared dead.
const minProbe, maxProbe = 5 * time.Millisecond, 600 * time.Millisecond

// contact is a node's gossip state for one peer.
type contact struct {
	gossip.Contact
	// lost is true if the node has declared the peer dead during its current run.
	lost bool
	// connected is true while the node and the peer can reach each other.
	connected bool
	// missed is true if the last message on the peer's stream was dropped.
	missed bool
	// since is the time at which connected last became true.
	since time.Duration
}

// spreadDeaths makes a node pass its list of dead peers to a node that it has just met. The list may be stale:
// those peers may have been reachable for all other nodes the whole time.
func (w *World) spreadDeaths(from, to *Node) {
	for _, peer := range w.nodes {
		if peer == from || peer == to || from.contacts == nil || !from.contacts[peer.index].lost {
			continue
		}
		run := to.run
		w.after(w.gossipDelay(minProbe, maxProbe), func() {
			if to.core != nil && to.run == run && !to.frozen && to.sees[peer.index] {
				to.applyVerdict(peer, to.contacts[peer.index].DeclaredDead())
			}
		})
	}
}

// gossipDelay returns a random delay between a and b for a gossip message.
func (w *World) gossipDelay(a, b time.Duration) time.Duration {
	return a + time.Duration(w.gossipRand.Int64N(int64(b-a)))
}

// applyVerdict acts on gossip's verdict about a peer that other nodes have declared dead: it either drops the
// peer or probes it.
func (n *Node) applyVerdict(peer *Node, v gossip.ContactAction) {
	w, run := n.w, n.run
	switch v {
	case gossip.RemovePeer:
		n.peerLeft(peer, "others have given it up")
		// If the peer is alive, it refutes the rumor and is detected again.
		w.gossip()
	case gossip.ProbePeer:
		w.after(w.gossipDelay(minProbe, maxProbe), func() {
			if n.core == nil || n.run != run || !n.sees[peer.index] {
				return
			}
			answers := w.reaches(n, peer) && !peer.frozen && !peer.isDuplicate
			c := &n.contacts[peer.index]
			if answers {
				c.DeclaredAlive()
			}
			n.applyVerdict(peer, c.ProbeFinished(answers))
		})
	}
}

// setConnected records whether the node and the peer can reach each other, and since when.
func (c *contact) setConnected(together bool, now time.Duration) {
	if together && !c.connected {
		c.since = now
	}
	c.connected = together
}

// peerJoined notifies the node that gossip has found a peer.
func (n *Node) peerJoined(peer *Node) {
	c := &n.contacts[peer.index]
	c.IsJoined = true
	c.lost = false
	n.sees[peer.index] = true
	n.step(cluster.PeerJoined{Identity: peer.declared()})
}

// peerLeft notifies the node that gossip has lost a peer.
func (n *Node) peerLeft(peer *Node, reason string) {
	c := &n.contacts[peer.index]
	c.IsJoined = false
	c.lost = true
	n.sees[peer.index] = false
	n.streams[peer.index] = 0
	n.step(cluster.PeerLeft{Identifier: peer.id.Identifier, Reason: reason})
	if !peer.isReachable() {
		n.w.gossipUnreachable(n, peer)
	}
}

// checkNoFalseLoss checks that a node does not declare a peer lost while the two can reach each other. The
// check is skipped in scenarios that block streams, restrict node lists or revoke nodes.
func (n *Node) checkNoFalseLoss(old, now cluster.Modes) {
	w := n.w
	if w.wiring.blocked != nil || w.wiring.lists != nil || w.revoked != nil ||
		now.Instances[n.id.Identifier] != cluster.InstanceRunning {
		return
	}
	for _, peer := range w.nodes {
		c, id := n.contacts[peer.index], peer.id.Identifier
		lost := old.Instances[id] == cluster.InstanceRunning && now.Instances[id] != cluster.InstanceRunning
		if connectedFor := w.now - c.since; lost && c.connected && peer.twin == nil &&
			connectedFor > maxLoss+maxReturn {
			w.violate("%s takes %s for %s, though they have heard each other for %s", n.label, peer.label,
				now.Instances[id], connectedFor)
		}
	}
}
