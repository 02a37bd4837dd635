package cluster

import (
	"maps"

	"github.com/supvisors/supvisors/internal/process"
)

// anticipateMoves records the history of each replica that the Master is due to move. No node publishes that history
// while the replica is between two nodes, so a new Master needs its own record to continue the move.
func (s *replicaScheduler) anticipateMoves(l *layout) {
	l.forgetObsoleteMoves()
	for _, r := range l.replicas {
		h := r.holder()
		if r.only != nil || h == nil || h.info == nil || h.isLeaving {
			continue
		}
		delete(l.moving, r.index)
		switch origin, _ := s.findFailedMove(l, r); {
		case r.isStopped || h.isReplacing:
		case origin != nil:
			l.moving[r.index] = h.historyForReturn()
		case r.hasEnded() && s.mayRetryElsewhere(l, r):
			l.moving[r.index] = h.historyAfterFailure()
		case h.info.isActive() && s.mustLeave(l, r):
			l.moving[r.index] = ReplicaHistory{IsDisplaced: true}
		}
	}
}

// forgetObsoleteMoves drops the moves of the replicas that the program no longer has.
func (l *layout) forgetObsoleteMoves() {
	maps.DeleteFunc(l.moving, func(index int, _ ReplicaHistory) bool { return l.byIndex[index] == nil })
}

// historyAfterFailure returns the history that a failed copy takes to its next node.
func (h *replicaCopy) historyAfterFailure() ReplicaHistory {
	history := h.info.Replica.ReplicaHistory
	history.FailedOn = process.NewNameList(h.failedNodes()...)
	if history.Succession == ReturnToOrigin {
		history.Succession = ""
	}
	return history
}
