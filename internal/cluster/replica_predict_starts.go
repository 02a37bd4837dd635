package cluster

import (
	"cmp"
	"maps"
	"slices"

	"github.com/supvisors/supvisors/internal/process"
)

// predictStarts returns where the selected replicas that are down would start, and whether any is up already. The
// start of a whole application runs no job, and with skipsTasks no manual task either.
func (s *replicaScheduler) predictStarts(name process.Namespec, skipsTasks bool) (list []Prediction, isAnyUp bool) {
	// Placement only reads the scheduler, so it is enough to copy the counts that each start changes.
	t := *s
	t.unstarted = maps.Clone(s.unstarted)
	for _, p := range s.programsNamed(name) {
		l := *p.layout
		isSkippedTask := skipsTasks && p.view.IsSkippedTask()
		if name.WholeGroup() && (l.options.IsJob || isSkippedTask) {
			continue
		}
		l.active = maps.Clone(l.active)
		selected := matching(l.regularReplicas(), func(r *replica) bool {
			return name.WholeGroup() || name == p.name || name.Process == r.name
		})
		down := matching(selected, func(r *replica) bool { return !r.isUp() })
		isAnyUp = isAnyUp || len(down) < len(selected)
		switch {
		case !l.isOnEachNode():
			// The replicas that can stay on their nodes take their room before the others are placed.
			canStay := func(r *replica) bool { return r.holder() != nil && s.rejectNode(&l, r.holder().node) == "" }
			slices.SortStableFunc(down, func(a, b *replica) int { return trueFirst(canStay(a), canStay(b)) })
			for _, r := range down {
				list = append(list, t.predictStart(&l, *r))
			}
		case l.options.IsJob && isAnyUp:
		case len(down) > 0 || len(l.replicas) == 0:
			list = append(list, s.predictStartOnEachNode(&l, down))
		}
	}
	return list, isAnyUp
}

// isUp reports whether a replica is running or starting, other than in a retry after it was FATAL.
func (r *replica) isUp() bool {
	h := r.holder()
	return h != nil && h.info != nil && h.info.State.IsRunning() && !h.info.isRetrying()
}

// predictStart places one numbered replica in the counts of l and s. It stays on its node if that can start it.
func (s *replicaScheduler) predictStart(l *layout, r replica) Prediction {
	name := process.Namespec{Group: l.name.Group, Process: r.name}
	h := r.holder()
	if h != nil && !r.isStopped {
		l.active[h.node]--
	}
	r.isStopped = false
	n := s.chooseReplicaNode(l, &r, nil)
	if h != nil && s.rejectTarget(l, &r, h.node) == "" {
		n = h.node
	}
	if n == nil {
		return Prediction{Namespec: name, State: process.Fatal, Reason: s.explainNoNode(l, &r)}
	}
	l.active[n]++
	s.unstarted[n]++
	return Prediction{Namespec: name, State: process.Running, Identifiers: []string{n.id.Identifier}}
}

// predictStartOnEachNode returns one prediction for the processes of a job or of a program with replicas=all. A job
// runs once, on the local node if that has it.
func (s *replicaScheduler) predictStartOnEachNode(l *layout, down []*replica) Prediction {
	name := process.Namespec{Group: l.name.Group, Process: l.options.ReplicaName(l.name.Process, 0)}
	nodes := mapSlice(down, func(r *replica) *node { return r.only })
	nodes = matching(nodes, func(n *node) bool { return s.rejectNode(l, n) == "" })
	if len(nodes) == 0 {
		return Prediction{Namespec: name, State: process.Fatal, Reason: s.explainNoNode(l, &replica{name: name.Process})}
	}
	if l.options.IsJob {
		nodes = []*node{slices.MinFunc(nodes, func(a, b *node) int {
			return cmp.Or(trueFirst(a == s.self, b == s.self), cmp.Compare(a.id.Nick, b.id.Nick))
		})}
	}
	return Prediction{Namespec: name, State: process.Running, Identifiers: mapSlice(nodes, identifierOf)}
}
