package cluster

import (
	"maps"
	"slices"

	"github.com/supvisors/supvisors/internal/cluster/settings"
	"github.com/supvisors/supvisors/internal/process"
)

// predictReplicaMoves returns where the numbered replicas would go if they had to leave a node, and where the pending
// ones would go. A replica that no other node can take has a Reason and no To.
func (s *replicaScheduler) predictReplicaMoves(from *node) (moves []Move) {
	// Placement only reads the scheduler, so it is enough to copy the counts that each move changes.
	t := *s
	t.unstarted = maps.Clone(s.unstarted)
	for _, p := range s.programs {
		if p.layout == nil || p.layout.isOnEachNode() {
			continue
		}
		l := *p.layout
		l.active = maps.Clone(l.active)
		l.nodes = matching(l.nodes, func(n *node) bool { return n != from })
		for _, r := range slices.Backward(l.regularReplicas()) { // A drain begins with the highest number.
			if move, ok := t.predictReplicaMove(&l, r, from); ok {
				moves = append(moves, move)
			}
		}
	}
	return moves
}

// predictReplicaMove places one replica in the counts of l and s. It returns false if the replica is not affected.
func (s *replicaScheduler) predictReplicaMove(l *layout, r *replica, from *node) (Move, bool) {
	move := Move{Namespec: process.Namespec{Group: l.name.Group, Process: r.name}}
	switch h := r.holder(); {
	case r.isStopped || r.hasEnded() || l.isRunningTask(h):
		return Move{}, false
	case h == nil:
	case h.node == from:
		move.From = from.id.Identifier
	default:
		move.To = h.node.id.Identifier
		return move, h.info == nil && !h.isReplacing // The Master has just assigned it.
	}
	switch to := s.chooseReplicaNode(l, r, []string{from.id.Identifier}); {
	case to != nil:
		move.To = to.id.Identifier
		l.active[to]++
		s.unstarted[to]++
	case l.data.IsSticky():
		move.Reason = "its app is sticky, and moves only with data move"
	case len(l.nodes) == 0:
		move.Reason = "no other node has the program"
	default:
		move.Reason = s.explainNoNode(l, r)
	}
	return move, move.From != "" || move.To != ""
}

// predictUndrainedReplicas returns the replicas that would start on a drained node if it served again.
func (s *replicaScheduler) predictUndrainedReplicas(n *node) (moves []Move) {
	for _, p := range s.programs {
		l := p.layout
		if l == nil || l.options.IsJob || l.data.IsSticky() || l.rejectOffer(n) != "" {
			continue
		}
		if l.options.IsOnAllNodes {
			if s.shouldRunOn(l, n) && !s.core.reportedInfo(n, p.name).isActive() {
				moves = append(moves, Move{Namespec: p.name, To: n.id.Identifier})
			}
			continue
		}
		pending := matching(l.replicas, func(r *replica) bool { return !r.isStopped && r.holder() == nil })
		for i, r := range pending {
			if limit := l.options.MaxPerNode; limit == 0 || l.active[n]+i < limit {
				name := process.Namespec{Group: p.name.Group, Process: r.name}
				moves = append(moves, Move{Namespec: name, To: n.id.Identifier})
			}
		}
	}
	return moves
}

// shouldRunOn reports whether the Master would start a new process of a program with replicas=all on a node.
func (s *replicaScheduler) shouldRunOn(l *layout, n *node) bool {
	r := &replica{only: n, request: s.lastRequest(l.name, 0, n)}
	if r.request.Value == "" {
		return !l.options.BeginsStopped
	}
	return r.request.Value == settings.Started && !l.isManualTask
}
