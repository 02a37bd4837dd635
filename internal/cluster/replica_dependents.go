package cluster

import "github.com/supvisors/supvisors/internal/cluster/settings"

// isDueForStop reports whether a user has stopped a replica, a roll-out removes all replicas of its program, or a
// restart of all replicas at once is replacing it.
func (s *replicaScheduler) isDueForStop(info *ProcessInfo, n *node) bool {
	l := s.layoutOf(info.programName())
	if l == nil {
		return false
	}
	if plan, ok := s.plans[l.name]; ok && isNumbered(plan.Options) && plan.Options.Count == 0 && !plan.KeepsSurplus {
		return true
	}
	stopsAtOnce := func(r *ControlReplicas) bool {
		return r.Verb != VerbStart && !r.InTurn && !(r.respectsLocks && n.holdsUpdateLock(info.Group))
	}
	if r := s.opening; r != nil && r.Names[0].Group == info.Group && stopsAtOnce(r) {
		return true
	}
	id := l.controlledID(ReplicaView{Name: info.Namespec(), Identifier: n.id.Identifier})
	for _, r := range s.requests {
		if r.restart != nil && stopsAtOnce(&r.restart.control.ControlReplicas) &&
			isSameRun(r.restart.control.before[id], ReplicaView{Identifier: n.id.Identifier, Info: info}) {
			return true
		}
	}
	var only *node
	if l.isOnEachNode() {
		only = n
	}
	return s.lastRequest(l.name, info.Index, only).Value == settings.Stopped
}
