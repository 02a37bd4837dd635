package clustertest

import (
	"slices"

	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/process"
)

// pageModel simulates the front pages of one node's replicas. The simulated gate decides once, when a start ends.
type pageModel struct {
	// isBroken is true if the replicas that start on the node from now on have a bad page.
	isBroken bool
	// wasGood holds the replicas whose page was good when a command last stopped them on the node.
	wasGood map[process.Namespec]bool
}

// statusOf returns what the node's core publishes about a local replica.
func (n *Node) statusOf(ch *child) cluster.ReplicaStatus {
	if p := n.core.View().Process(ch.info.Namespec()); p != nil && p.At(n.id.Identifier) != nil {
		return p.At(n.id.Identifier).Replica
	}
	return cluster.ReplicaStatus{}
}

// recordFinalPage remembers the page of a replica that an order is about to stop.
func (n *Node) recordFinalPage(ch *child, o cluster.Order) {
	if o.Succession != cluster.MatchPredecessor || ch.info.State != process.Running {
		return
	}
	if n.pages.wasGood == nil {
		n.pages.wasGood = map[process.Namespec]bool{}
	}
	n.pages.wasGood[o.Namespec] = !ch.hasBadPage
}

// judgePage sets the gate of a replica that is about to enter RUNNING.
func (n *Node) judgePage(ch *child) {
	ch.hasBadPage = n.pages.isBroken
	if !ch.hasBadPage {
		return
	}
	hasGoodSibling := slices.ContainsFunc(n.w.nodes, func(other *Node) bool { return other.countServing(ch.programName()) > 0 })
	gate := process.Gate{Reason: "its page is bad", IsWithheld: hasGoodSibling}
	switch status := n.statusOf(ch); status.Succession {
	case cluster.SkipGate:
		return
	case cluster.MatchSibling:
		gate.HasFailed = hasGoodSibling
	case cluster.MatchPredecessor:
		gate.HasFailed = slices.ContainsFunc(n.w.liveNodes(), func(origin *Node) bool {
			return origin.id.Identifier == status.Origin && origin.pages.wasGood[ch.info.Namespec()]
		})
	}
	if gate.IsWithheld {
		ch.info.Unhealthy = gate.Reason
	}
	if gate.IsWithheld || gate.HasFailed {
		ch.info.Gate = gate
	}
}

// clearGate ends the verdict on a replica's page, which lasts for one run.
func (ch *child) clearGate() {
	if ch.info.Gate.IsWithheld {
		ch.info.Unhealthy = ""
	}
	ch.info.Gate = process.Gate{}
}
