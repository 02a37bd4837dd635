package cluster

import (
	"cmp"
	"slices"

	"github.com/supvisors/supvisors/internal/process"
)

// A drain needs a spare to move the only replica that serves. A node stays drained after the command has ended, so
// that node publishes the failure of such a spare. The spare is then removed, and the replica stays until a user
// repeats the drain or deploys another version.

// FailedSpare describes a spare that could not stand in for a replica of a drained node.
type FailedSpare struct {
	Program process.Namespec `json:"program"`
	Version int              `json:"version,omitempty"`
	// Reason says why the spare failed. It is worded to fit into a longer message.
	Reason string `json:"reason"`
}

// findDrainedReplica returns the replica that needs a spare in order to leave a draining node, or nil.
func (s *replicaScheduler) findDrainedReplica(l *layout) *replica {
	if !s.mayAskForSpare(l) || l.isManualTask {
		return nil
	}
	for _, r := range matching(l.regularReplicas(), (*replica).usesBudget) {
		n := r.holder().node
		isLeaving := l.availabilityOf(n) == Draining && n.shutdown == nil && !n.holdsUpdateLock(l.name.Group)
		if isLeaving && l.spareFailureOn(n) == "" && s.lacksStandIn(l, r) && s.hasRoomForTwo(l) && !s.hasMoveFailed(l) {
			return r
		}
	}
	return nil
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

// spareFailureOn returns why the spare for the current drain of a node has failed, or "".
func (l *layout) spareFailureOn(n *node) string {
	if n.drain == nil {
		return ""
	}
	for _, failed := range n.drain.FailedSpares {
		if failed.Program == l.name && failed.Version == l.definition.Version {
			return failed.Reason
		}
	}
	return ""
}

// recordSpareFailure publishes the failure of the spare for which a user's drain of the local node waits.
func (s *replicaScheduler) recordSpareFailure(l *layout) {
	reason := s.explainSpareFailure(l)
	if reason == "" || l.spare.purpose != forMove || !s.self.keepsUnmovable {
		return
	}
	if r := s.findDrainedReplica(l); r == nil || r.holder().node != s.self {
		return
	}
	s.core.log(Warn, "drain of %s: %s", l.name, reason)
	drain := *cmp.Or(s.self.drain, &Drain{})
	others := slices.DeleteFunc(slices.Clone(drain.FailedSpares), func(f FailedSpare) bool { return f.Program == l.name })
	drain.FailedSpares = append(others, FailedSpare{Program: l.name, Version: l.definition.Version, Reason: reason})
	s.core.setLocalDrain(LocalKeepUnmovable{On: true, Drain: &drain})
	s.touch(l.program)
}
