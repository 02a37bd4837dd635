package cluster

import (
	"cmp"
	"fmt"
	"slices"
)

// rejectOffer returns why the definition that a node has published does not allow replicas there, or "".
func (l *layout) rejectOffer(n *node) string {
	offer := l.offers[n]
	switch {
	case offer == nil || offer.IsRetired:
		return "it does not have the program"
	case l.isSick(n):
		return "it has missed the new version"
	case l.isExcluded(n):
		return "a roll-out removes the program from it"
	case offer.IsDisabled:
		return "the program is disabled"
	case offer.IsOnAllNodes != l.options.IsOnAllNodes || offer.IsJob != l.options.IsJob:
		return "its configuration of the program differs in replicas=all or schedule"
	}
	return ""
}

// rejectNode returns why a node cannot start any replica of the program, or "".
func (s *replicaScheduler) rejectNode(l *layout, n *node) string {
	switch {
	case n.state != InstanceRunning && n.state != InstanceChecked:
		return "it is " + n.state.String()
	case n.shutdown != nil:
		return n.shutdown.String()
	case !l.data.Admits(n.id.Nick):
		return rejectByData(l.data, n.id.Nick)
	case l.availabilityOf(n) != Serving:
		return "it is " + n.availability.String()
	case s.isCatchUpOverdue(l, n):
		return "it has not caught up with the cluster"
	}
	return l.rejectOffer(n)
}

// rejectTarget returns why a node cannot get one more replica, or "".
func (s *replicaScheduler) rejectTarget(l *layout, r *replica, n *node) string {
	if reason := s.rejectNode(l, n); reason != "" {
		return reason
	}
	if refused := l.refusals[n]; refused.action == AddReplica && refused.until.After(s.core.currentTime()) {
		return refused.reason
	}
	if s.mustYield(l, n, r.index) {
		return "a program of the new version has taken the replica's place"
	}
	isPlanned := l.plannedNode(r) == n.id.Nick
	if limit := l.options.MaxPerNode; limit > 0 && l.countOn(n) >= limit && !r.isStopped && !isPlanned {
		return fmt.Sprintf("it has reached max_per_node=%d", limit)
	}
	isAdded := l.plannedNode(r) != "" && r.index >= l.options.Count
	if offer := l.offers[n]; isAdded && (offer.Version != l.plan.Version || offer.Count != l.plan.Configured) {
		return "it does not use the new version yet"
	}
	return ""
}

// plannedNode returns the nick of the node that a roll-out has fixed for a replica, or "".
func (l *layout) plannedNode(r *replica) string {
	if l.plan == nil || r.only != nil {
		return ""
	}
	if l.isSpare(r) && l.spare.node != nil {
		return l.spare.node.id.Nick
	}
	return cmp.Or(l.plan.Added[r.index], l.plan.Pinned[r.index])
}

// isExcluded reports whether a roll-out takes all replicas of the program from a node.
func (l *layout) isExcluded(n *node) bool {
	return l.plan != nil && slices.Contains(l.plan.Excluded, n.id.Nick)
}

// hasMissedVersion reports whether a node still has another version of an app after all turns of its roll-out.
func (l *layout) hasMissedVersion(n *node) bool {
	offer := l.offers[n]
	isAfterTurns := l.plan != nil && l.plan.EnforcesLimit
	return isAfterTurns && offer != nil && offer.IsOutdated && offer.Version != l.plan.Version
}

// destination returns the only node that a replica may go to, or nil. A planned node counts only while it is usable.
func (s *replicaScheduler) destination(l *layout, r *replica) *node {
	if l.isSpare(r) {
		return l.spare.node
	}
	nick := l.plannedNode(r)
	if nick == "" {
		return r.only
	}
	n := s.nodeByNick(nick)
	if n == nil || n.state != InstanceRunning || n.shutdown != nil || l.availabilityOf(n) != Serving {
		return nil
	}
	if l.isDataElsewhere(n) || l.isSick(n) {
		return nil
	}
	if offer := l.offers[n]; offer != nil && (offer.IsDisabled || s.isCatchUpOverdue(l, n)) {
		return nil
	}
	return n
}

// isCatchUpOverdue reports whether a node has lacked the program's version or settings for catchUpGrace.
func (s *replicaScheduler) isCatchUpOverdue(l *layout, n *node) bool {
	return l.isBehind(n) && s.core.currentTime().Sub(l.behindSince[n]) >= catchUpGrace
}

// candidateNodes returns the nodes among which a replica is placed.
func (s *replicaScheduler) candidateNodes(l *layout, r *replica) []*node {
	if n := s.destination(l, r); n != nil {
		return []*node{n}
	}
	if n := s.nodeByNick(l.data.Node); l.data.IsSticky() && n != nil {
		return []*node{n}
	}
	return l.nodes
}

// chooseReplicaNode returns the node with the fewest replicas of the program, then one that need not prepare a
// version first, then the one that has the spare, then the one with the fewest processes, then with the smallest nick.
// It skips the nodes whose identifiers are excluded, and returns nil if no node is left.
func (s *replicaScheduler) chooseReplicaNode(l *layout, r *replica, excluded []string) *node {
	nodes := matching(s.candidateNodes(l, r), func(n *node) bool {
		return !slices.Contains(excluded, n.id.Identifier) && s.rejectTarget(l, r, n) == ""
	})
	if len(nodes) == 0 {
		return nil
	}
	// Stopped replicas take no room from running ones, but they are spread too, ready for their start.
	replicas := func(n *node) int {
		if r.isStopped {
			return l.active[n] + l.stopped[n]
		}
		return l.active[n]
	}
	processes := func(n *node) int { return n.processes + s.unstarted[n] }
	isPrepared := func(n *node) bool { return !l.offers[n].IsOutdated || l.offers[n].Version == l.definition.Version }
	return slices.MinFunc(nodes, func(a, b *node) int {
		return cmp.Or(replicas(a)-replicas(b), trueFirst(isPrepared(a), isPrepared(b)), l.stopped[a]-l.stopped[b],
			trueFirst(slices.Contains(l.spareHolders, a), slices.Contains(l.spareHolders, b)),
			processes(a)-processes(b), cmp.Compare(a.id.Nick, b.id.Nick))
	})
}

// hasOtherNode reports whether a replica that has a holder could move to another node.
func (s *replicaScheduler) hasOtherNode(l *layout, r *replica) bool {
	return s.chooseReplicaNode(l, r, []string{r.holder().node.id.Identifier}) != nil
}

// failedNodes returns the identifiers of the nodes on which a failed replica has been tried, including its holder.
func (h *replicaCopy) failedNodes() []string {
	return appendNew(h.info.Replica.FailedOn.Names(), h.node.id.Identifier)
}

// mayRetryElsewhere reports whether a replica that has ended is tried on another node.
func (s *replicaScheduler) mayRetryElsewhere(l *layout, r *replica) bool {
	return r.holder().info.isGivenUp() && l.plan == nil && s.hasUntriedNode(l, r)
}

// hasUntriedNode reports whether another node would try a replica if its holder gave it up.
func (s *replicaScheduler) hasUntriedNode(l *layout, r *replica) bool {
	return !l.isManualTask && s.chooseReplicaNode(l, r, r.holder().failedNodes()) != nil
}

// maxListedNodes limits the nodes that the reason of a pending replica names.
const maxListedNodes = 5

// explainNoNode returns why none of the nodes can take a replica.
func (s *replicaScheduler) explainNoNode(l *layout, r *replica) string {
	nodes := s.candidateNodes(l, r)
	var rejected rejections
	for _, n := range nodes[:min(len(nodes), maxListedNodes)] {
		rejected.add(n, s.rejectTarget(l, r, n))
	}
	text := rejected.String()
	if len(nodes) > maxListedNodes {
		text += fmt.Sprintf("; and %d more nodes", len(nodes)-maxListedNodes)
	}
	return "no node can take it (" + text + ")"
}

// findUnbalanced returns the replica that rebalance would move next: the RUNNING one with the highest number on the
// fullest node. It returns nil if the nodes' counts differ by at most one, or if the replicas must not move.
func (s *replicaScheduler) findUnbalanced(l *layout) *replica {
	if l.isOnEachNode() || l.options.IsExclusive || l.data.IsSticky() || l.isManualTask {
		return nil
	}
	var found *replica
	for _, r := range l.regularReplicas() {
		h := r.holder()
		if !r.isStopped && h.isReady() && (found == nil || l.active[h.node] >= l.active[found.holder().node]) {
			found = r
		}
	}
	if found == nil {
		return nil
	}
	target := s.chooseReplicaNode(l, found, nil)
	if target == nil || l.active[found.holder().node]-l.active[target] < 2 {
		return nil
	}
	return found
}
