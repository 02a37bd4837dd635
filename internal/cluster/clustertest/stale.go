package clustertest

import (
	"time"

	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/node/gossip"
)

// How long it takes until a peer that gossip calls dead has answered, or has not.
const minAnswer, maxAnswer = 5 * time.Millisecond, 600 * time.Millisecond

// contact is what a node knows of a peer by gossip.
type contact struct {
	gossip.Contact
	lost     bool          // this run of the node has given the peer up
	together bool          // the two hear each other
	missed   bool          // the last message of its stream was lost
	since    time.Duration // when that began
}

// spread has a node tell another one, which it has just met, of the peers that it has given up. They may never have been away for anybody else.
func (w *World) spread(from, to *Node) {
	for _, peer := range w.nodes {
		if peer == from || peer == to || from.contacts == nil || !from.contacts[peer.rank].lost {
			continue
		}
		run := to.run
		w.after(w.rumour(minAnswer, maxAnswer), func() {
			if to.core != nil && to.run == run && !to.frozen && to.sees[peer.rank] {
				to.doubt(peer, to.contacts[peer.rank].Died())
			}
		})
	}
}

// rumour draws how long gossip takes.
func (w *World) rumour(a, b time.Duration) time.Duration {
	return a + time.Duration(w.rumours.Int64N(int64(b-a)))
}

// doubt does what gossip does about a peer that others call dead.
func (n *Node) doubt(peer *Node, v gossip.Verdict) {
	w, run := n.w, n.run
	switch v {
	case gossip.Lose:
		n.lose(peer, "others have given it up")
		w.gossip() // it contradicts
	case gossip.Ask:
		w.after(w.rumour(minAnswer, maxAnswer), func() {
			if n.core == nil || n.run != run || !n.sees[peer.rank] {
				return
			}
			answers := w.reaches(n, peer) && !peer.frozen && !peer.second
			c := &n.contacts[peer.rank]
			if answers {
				c.Revived()
			}
			n.doubt(peer, c.Answered(answers))
		})
	}
}

// hears takes note of whether a node and a peer hear each other.
func (c *contact) hears(together bool, now time.Duration) {
	if together && !c.together {
		c.since = now
	}
	c.together = together
}

// meet has gossip tell a node that a peer is there.
func (n *Node) meet(peer *Node) {
	c := &n.contacts[peer.rank]
	c.There = true
	c.lost = false
	n.sees[peer.rank] = true
	n.step(cluster.PeerJoined{Identity: peer.declared()})
}

// lose has gossip tell a node that a peer is gone.
func (n *Node) lose(peer *Node, reason string) {
	c := &n.contacts[peer.rank]
	c.There = false
	c.lost = true
	n.sees[peer.rank], n.streams[peer.rank] = false, 0
	n.step(cluster.PeerLeft{Identifier: peer.id.Identifier, Reason: reason})
	if !peer.reached() {
		n.w.hearsay(n, peer)
	}
}

// checkTogether: nodes that hear each other do not lose each other. Streams that break alone are another matter.
func (n *Node) checkTogether(old, now cluster.Modes) {
	w := n.w
	if w.wiring.deaf != nil || w.wiring.lists != nil || w.revoked != nil ||
		now.Instances[n.id.Identifier] != cluster.InstanceRunning {
		return
	}
	for _, peer := range w.nodes {
		c, id := n.contacts[peer.rank], peer.id.Identifier
		lost := old.Instances[id] == cluster.InstanceRunning && now.Instances[id] != cluster.InstanceRunning
		if heard := w.now - c.since; lost && c.together && peer.twin == nil && heard > maxLoss+maxReturn {
			w.violate("%s takes %s for %s, though they have heard each other for %s", n.label, peer.label,
				now.Instances[id], heard)
		}
	}
}
