package clustertest

import (
	"slices"

	"github.com/supvisors/supvisors/internal/cluster"
)

// Revoke replaces the list of revoked nodes. All other nodes learn the list at once, or at their next start if
// they are down.
func (w *World) Revoke(nicks []string) {
	w.revoked = nil
	for _, nick := range nicks {
		w.revoked = append(w.revoked, w.Node(nick).id)
	}
	for _, n := range w.nodes {
		n.notifyRevoked()
	}
}

func (n *Node) notifyRevoked() {
	if n.core != nil && !n.isRevoked() {
		n.step(cluster.LocalRevoked{Nodes: n.w.revoked})
	}
}

func (n *Node) isRevoked() bool {
	return slices.ContainsFunc(n.w.revoked, func(id cluster.Identity) bool { return id.Identifier == n.id.Identifier })
}

// checkRevoked checks that this node regards every revoked node as ISOLATED, starting with the step in which it
// learns of the revocation.
func (n *Node) checkRevoked() {
	if n.isRevoked() {
		return
	}
	for _, id := range n.w.revoked {
		if in := n.core.View().Instance(id.Identifier); in == nil || in.State != cluster.InstanceIsolated {
			n.w.violate("%s does not isolate %s, which was revoked", n.id.Nick, id.Nick)
		}
	}
}
