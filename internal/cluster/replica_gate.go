package cluster

import (
	"fmt"
	"slices"

	"github.com/supvisors/supvisors/internal/process"
)

// The node of a starting replica compares its page with that of other replicas, and publishes a process.Gate. This
// file informs that node if a replica starts because of a restart or a move, and rolls back a move whose successor fails.
//
// The order that stops a replica carries a Succession. The holder publishes it, so that it follows the replica to
// its next node under any Master.

// Succession says how the gate treats the next start of a replica. It is empty unless a command has caused that start.
type Succession string

// The values of Succession.
const (
	// MatchPredecessor requires a good page if the page was good before the stop.
	MatchPredecessor Succession = "predecessor"
	// MatchSibling requires a good page if that of another replica is good.
	MatchSibling Succession = "sibling"
	// SkipGate admits the replica whatever its page is.
	SkipGate Succession = "forced"
	// ReturnToOrigin takes the replica back to the node that it has left, and requires nothing of its page.
	ReturnToOrigin Succession = "return"
)

const gateRemedy = "If the program needs longer to warm up, raise ready_timeout. To continue regardless, use --force"

// successionOf returns the Succession for a command that stops a copy, or that adds a spare if h is nil.
func (l *layout) successionOf(h *replicaCopy, isForced bool) Succession {
	switch {
	case !l.options.HasDomain:
		return ""
	case isForced:
		return SkipGate
	case h == nil, h.gate().HasFailed: // Repeating a halted command must not cost a further replica.
		return MatchSibling
	}
	return MatchPredecessor
}

// gate returns the gate of a copy, which may be nil.
func (h *replicaCopy) gate() process.Gate {
	if h == nil || h.info == nil {
		return process.Gate{}
	}
	return h.info.Gate
}

// Gate returns the gate of the replica. It is zero if the replica has no process.
func (r ReplicaView) Gate() process.Gate {
	if r.Info == nil {
		return process.Gate{}
	}
	return r.Info.Gate
}

// carrySuccessions keeps the Succession of each leaving replica for the time in which no node holds the replica.
func (l *layout) carrySuccessions() {
	for _, r := range l.regularReplicas() {
		h := r.holder()
		if r.only != nil || h == nil || h.info == nil || !h.isLeaving || h.info.Replica.Succession == "" {
			continue
		}
		if history := l.moving[r.index]; history.Origin == "" {
			history.Succession = h.info.Replica.Succession
			history.Origin = h.info.Replica.Origin
			l.moving[r.index] = history
		}
	}
}

// findFailedMove returns the node to which a replica has to return because it has failed after a move, and a clause
// that describes the failure. The node is nil if the replica stays where it is.
func (s *replicaScheduler) findFailedMove(l *layout, r *replica) (origin *node, failure string) {
	h := r.holder()
	if h == nil || h.info == nil || h.isLeaving || r.isStopped || l.plan != nil {
		return nil, ""
	}
	status := h.info.Replica
	origin = s.byID[status.Origin]
	switch {
	case origin == nil, origin == h.node, slices.Contains(status.FailedOn.Names(), status.Origin), !s.canReturn(l, origin):
	case h.info.Gate.HasFailed:
		return origin, fmt.Sprintf("%s has failed on %s: %s", r.name, h.node.id.Nick, h.info.Gate.Reason)
	case status.Succession == MatchPredecessor && r.hasEnded() && !s.mayRetryElsewhere(l, r):
		return origin, fmt.Sprintf("%s cannot start on another node: %s", r.name, s.explainEnd(h, false))
	}
	return nil, ""
}

// canReturn reports whether a node can take back a replica that has left it. A drain that may halt does not count
// against the node.
func (s *replicaScheduler) canReturn(l *layout, n *node) bool {
	hasRoom := l.options.MaxPerNode == 0 || l.active[n] < l.options.MaxPerNode
	isAvailable := l.availabilityOf(n) == Serving || n.mayHaltDrain()
	return hasRoom && isAvailable && s.isConnected(n) && n.shutdown == nil && l.data.Admits(n.id.Nick) &&
		l.rejectOffer(n) == "" && !l.isBehind(n) && l.refusals[n].action != AddReplica
}

// keepsReturned reports whether a replica would stay on a node after its return. A drained node first has to publish
// that its drain has halted.
func (l *layout) keepsReturned(n *node) bool {
	return l.availabilityOf(n) == Serving || l.explainHaltedDrain(n) != ""
}

// historyForReturn returns the history with which a copy goes back to its origin.
func (h *replicaCopy) historyForReturn() ReplicaHistory {
	history := h.historyAfterFailure()
	history.Succession = ReturnToOrigin
	return history
}
