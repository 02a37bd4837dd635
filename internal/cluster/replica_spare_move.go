package cluster

import (
	"cmp"
	"slices"

	"github.com/supvisors/supvisors/internal/process"
)

// The last replica that serves needs a spare in order to leave its node. A node stays drained after the command has
// ended, so that node publishes the failure of such a spare, or of a replica that has moved. The program's replicas
// then stay on the node until a user repeats the drain.

// FailedSpare describes a spare or a moved replica that could not take over from a replica of a drained node.
type FailedSpare struct {
	Program process.Namespec `json:"program"`
	// Reason describes the failure. It is worded to fit into a longer message.
	Reason string `json:"reason"`

	release07FailedSpare
}

// findLeavingReplica returns the replica that needs a spare in order to leave its node, or nil.
func (s *replicaScheduler) findLeavingReplica(l *layout) *replica {
	if !l.options.AllowsSpare() || l.isManualTask || l.data.IsSticky() {
		return nil
	}
	for _, r := range matching(l.regularReplicas(), (*replica).usesBudget) {
		if l.needsSoleAccess(r) && !s.hasNodeThatDoubles() {
			continue
		}
		if l.isVacating(r.holder().node) && s.lacksStandIn(l, r) && s.hasRoomForTwo(l) && !s.hasMoveFailed(l) {
			return r
		}
	}
	return nil
}

// isVacating reports whether the replicas of a node are due to move beside a spare: in a drain, or after the turns of a
// roll-out that has left out the node or removes the program from it.
func (l *layout) isVacating(n *node) bool {
	if l.plan != nil {
		return l.plan.EnforcesLimit && !l.plan.IsSpareOptional && (l.isSick(n) || l.isExcluded(n))
	}
	return l.availabilityOf(n) == Draining && n.shutdown == nil && !n.holdsUpdateLock(l.name.Group) &&
		l.drainFailureOn(n) == ""
}

// hasRoomForTwo reports whether the nodes can take both a spare and the replica for which it stands in.
func (s *replicaScheduler) hasRoomForTwo(l *layout) bool {
	room := 0
	for _, n := range l.nodes {
		if s.rejectNode(l, n) == "" {
			room += max(cmp.Or(l.options.MaxPerNode, process.MaxReplicas)-l.active[n], 0)
		}
	}
	return room >= 2
}

func (n *node) isDrainForced() bool { return n.drain != nil && n.drain.IsForced }

// mayHaltDrain reports whether a node is drained, but keeps the replicas that would not work elsewhere.
func (n *node) mayHaltDrain() bool {
	return n.availability == Draining && n.keepsUnmovable && !n.isDrainForced()
}

// drainFailureOn returns how a spare or a moved replica has failed in the current drain of a node, or "".
func (l *layout) drainFailureOn(n *node) string {
	if n.drain == nil {
		return ""
	}
	for _, failed := range n.drain.FailedSpares {
		if failed.Program == l.name {
			return failed.Reason
		}
	}
	return ""
}

// explainHaltedDrain returns why the program's replicas stay on a drained node, and what to do. It returns "" unless the
// drain has halted.
func (l *layout) explainHaltedDrain(n *node) string {
	failure := l.drainFailureOn(n)
	if failure == "" || !n.mayHaltDrain() {
		return ""
	}
	return failure + ". Repair that and repeat the drain, or use --force to move the replica regardless"
}

// findDrainFailure returns how a replica of the local node, or its spare, has just failed on another node, or "".
func (s *replicaScheduler) findDrainFailure(l *layout) string {
	for _, r := range l.regularReplicas() {
		if origin, failure := s.findFailedMove(l, r); origin == s.self {
			return failure
		}
	}
	failure := s.explainSpareFailure(l)
	if failure == "" || l.spare.purpose != forMove {
		return ""
	}
	if r := s.findLeavingReplica(l); r == nil || r.holder().node != s.self {
		return ""
	}
	return failure
}

// recordHaltedDrain publishes the first failure of a program in a user's drain of the local node.
func (s *replicaScheduler) recordHaltedDrain(l *layout) {
	if !s.self.keepsUnmovable || l.plan != nil || l.drainFailureOn(s.self) != "" {
		return
	}
	reason := s.findDrainFailure(l)
	if reason == "" {
		return
	}
	s.core.log(Warn, "drain of %s: %s", l.name, reason)
	drain := *cmp.Or(s.self.drain, &Drain{})
	failed := FailedSpare{Program: l.name, Reason: reason}
	drain.FailedSpares = append(slices.Clip(drain.FailedSpares), failed)
	s.core.setLocalDrain(LocalKeepUnmovable{On: true, Drain: &drain})
	s.touch(l.program)
}
