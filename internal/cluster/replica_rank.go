package cluster

import (
	"cmp"
	"slices"
)

// This file decides which copies of a program's replicas stay when there are too many, as after a partition or a scale,
// and which replicas stop first in a restart, a roll-out or a move.

// copyRank holds the facts that decide between the copies of one replica, the most important first.
type copyRank struct {
	// hasLiveData is false if the app's data is on another node.
	hasLiveData bool
	// isStaying is false once the removal of the copy has been ordered.
	isStaying bool
	hasLease  bool
	// hasChild is true if the copy has an operating system process. isActive is true if the copy has a process or is
	// about to get one. Both rank above the version and the restarts, which mean nothing for a copy that is down.
	hasChild, isActive bool
	// hasVersion is true if the copy has the version number that is in use. hasLatestDeploy is false if a later deploy
	// has superseded the version on the copy's node. After a partition, both versions may have the same number.
	hasVersion, hasLatestDeploy bool
	// knowsRestarts is true if the child began after its node had learned of all restarts in force.
	knowsRestarts bool
	worth         worth
	// age is the number of seconds since the child began.
	age float64
}

// compareRanks returns a negative number if the copy a should stay rather than b.
func compareRanks(a, b copyRank) int {
	byLease := trueFirst(a.hasLease, b.hasLease)
	if a.hasLease && b.hasLease {
		// A child is spawned only after the previous lease has ended, so the report of the older child is stale.
		byLease = cmp.Compare(a.age, b.age)
	}
	return cmp.Or(
		trueFirst(a.hasLiveData, b.hasLiveData),
		trueFirst(a.isStaying, b.isStaying),
		byLease,
		trueFirst(a.hasChild, b.hasChild),
		trueFirst(a.isActive, b.isActive),
		trueFirst(a.hasVersion, b.hasVersion),
		trueFirst(a.hasLatestDeploy, b.hasLatestDeploy),
		trueFirst(a.knowsRestarts, b.knowsRestarts),
		cmp.Compare(b.worth, a.worth),
		cmp.Compare(b.age, a.age),
	)
}

// rankOf collects the facts about a copy.
func (s *replicaScheduler) rankOf(l *layout, h *replicaCopy) copyRank {
	rank := copyRank{
		hasLiveData:     !l.isDataElsewhere(h.node),
		isStaying:       !h.isLeaving,
		hasLease:        h.reportsLease(),
		hasChild:        h.hasChild(),
		isActive:        h.isReplacing || h.info.isActive(),
		hasVersion:      h.info != nil && h.info.Replica.Version == l.definition.Version,
		hasLatestDeploy: !s.hasLosingVersion(l, h.node),
		worth:           h.worth(),
	}
	if rank.hasChild {
		rank.knowsRestarts = h.info.Replica.knowsAll(l.restarts)
		rank.age = h.node.monotonicAt(s.core.currentTime()) - h.info.StartMono
	}
	if h.isReplacing || !s.isConnected(h.node) {
		rank.worth = min(rank.worth, worthLittle) // The copy may have stopped since its last report.
	}
	return rank
}

// sortCopies puts the copy of a replica that should stay first.
func (s *replicaScheduler) sortCopies(l *layout, copies []*replicaCopy) {
	slices.SortFunc(copies, func(a, b *replicaCopy) int {
		return cmp.Or(compareRanks(s.rankOf(l, a), s.rankOf(l, b)), byIdentifier(a.node, b.node))
	})
}

// isStandIn reports whether a duplicate or surplus copy has to keep running, because that copy serves and none of the
// desired replicas does. Such a copy is called a stand-in.
func (s *replicaScheduler) isStandIn(l *layout, h *replicaCopy) bool {
	if s.rankOf(l, h).worth != worthMuch {
		return false
	}
	r := l.byID[copyID{name: h.name}]
	switch {
	case !l.data.Admits(h.node.id.Nick): // Its data is outdated.
	case r != nil && l.options.IsExclusive: // The first copy has the lease.
	case l.isStopped(), r != nil && r.isStopped: // The count is 0, or a user has stopped the replica.
	case l.isOnEachNode(), h.info.isOnAllNodes(): // The count for its node, or for its form of the program, is 0.
	case h.node.shutdown != nil, l.availabilityOf(h.node) == Draining && !h.node.keepsUnmovable: // Its node is leaving.
	default:
		return !slices.ContainsFunc(l.replicas, s.serves)
	}
	return false
}

// removeUnlessStandIn removes a second or surplus copy as soon as the program can do without it.
func (s *replicaScheduler) removeUnlessStandIn(l *layout, h *replicaCopy, cause Cause) {
	if !s.isStandIn(l, h) {
		s.removeCopy(l, h, cause)
	}
}

// hasLosingVersion reports whether a user has asked later for another version of the program's app than the one that
// n has installed. Version numbers cannot decide this after a partition: both versions may have the same one, and n may
// not know yet that it is outdated.
func (s *replicaScheduler) hasLosingVersion(l *layout, n *node) bool {
	own, isKnown := appSummaryOf(n).Installed[l.name.Group]
	latest := own
	for _, peer := range l.nodes {
		isComparable := s.isConnected(peer) && appSummaryOf(peer).Cluster == appSummaryOf(n).Cluster
		if installed := appSummaryOf(peer).Installed[l.name.Group]; isComparable && installed.Clock > latest.Clock {
			latest = installed
		}
	}
	return isKnown && latest.Sum != own.Sum
}

// worth orders copies by what their stop costs the program's clients.
type worth int

const (
	worthNothing worth = iota // The copy is not RUNNING.
	worthLittle               // The copy is unhealthy, or has failed its last check.
	worthMuch                 // The copy serves.
)

// worth returns the worth of a copy, which may be nil.
func (h *replicaCopy) worth() worth {
	switch {
	case !h.isReady() || h.info.Job:
		return worthNothing
	case h.info.Unhealthy != "":
		return worthLittle
	}
	return worthMuch
}

// worth returns the worth of the copy that stays, including the checks that precede a stop. The receiver may be nil.
func (r *replica) worth() worth {
	switch {
	case r == nil || r.isStopped:
		return worthNothing
	case r.failedCheck != nil:
		return worthLittle
	}
	return r.holder().worth()
}
