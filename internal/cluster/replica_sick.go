package cluster

import "slices"

// The replicas of a node that a roll-out has left out as sick move to nodes with the new version. Those that have no
// other node keep running the old version, until their node catches up and replaces them. A node that the roll-out could
// not reach, and that is back before the roll-out ends, counts as sick too.

// isSick reports whether a roll-out has left out a node, and the node has not caught up since. It is false if
// the version removes the program from that node.
func (l *layout) isSick(n *node) bool {
	offer := l.offers[n]
	if l.plan == nil || offer == nil || l.isExcluded(n) {
		return false
	}
	if !slices.Contains(l.plan.Sick, n.id.Nick) {
		return l.hasMissedVersion(n)
	}
	return !l.plan.IsCommitted || offer.IsOutdated || offer.Version != l.plan.Version || l.runsOtherVersion(n)
}

// runsOtherVersion reports whether a node has yet to replace a running replica of a service. The node's offer does not
// show that: a node that was cut off during its turn already offers the new version. Surplus copies do not count, and
// neither do the replicas that the node has spared in its catch-up.
func (l *layout) runsOtherVersion(n *node) bool {
	offer := l.offers[n]
	if !l.plan.ReplacesChildren || l.options.IsJob || offer.IsManualTask {
		return false
	}
	for _, q := range l.procs {
		info := q.infos[n]
		if !l.owns(info) || !info.State.IsRunning() || info.Job || info.Replica.Version == l.plan.Version {
			continue
		}
		isWanted := l.options.IsOnAllNodes || info.Index < l.options.Count
		if isWanted && !slices.Contains(offer.Spared, info.Name) {
			return true
		}
	}
	return false
}

// staysOnSickNode reports whether a node is sick, and keeps its process of a service with replicas=all.
func (l *layout) staysOnSickNode(n *node) bool {
	offer := l.offers[n]
	return l.isSick(n) && !l.options.IsJob && offer.IsOnAllNodes && !offer.IsJob && !offer.IsDisabled
}

// isDueToLeaveSickNode reports whether a copy is on a sick node, and should move now if it can. An unhealthy one does
// not wait for the turns of the other nodes, because the budget might not let their replicas stop.
func (l *layout) isDueToLeaveSickNode(h *replicaCopy) bool {
	if !l.isSick(h.node) {
		return false
	}
	isUnhealthy := h.isReady() && h.info.Unhealthy != ""
	return l.plan.EnforcesLimit || isUnhealthy
}

// canLeaveSickNode reports whether a replica is due to leave a sick node, and another node can take it.
func (s *replicaScheduler) canLeaveSickNode(l *layout, r *replica) bool {
	return l.isDueToLeaveSickNode(r.holder()) && s.hasOtherNode(l, r)
}
