package cluster

import (
	"slices"

	"github.com/supvisors/supvisors/internal/cluster/settings"
	"github.com/supvisors/supvisors/internal/process"
)

// An IncompatibleProgram must not run beside another program, because a roll-out may be renaming one to the other.
//
// A replica of the added program starts only when the conflicting replica of the removed program has stopped. A removed
// service stops as soon as the new replica is assigned to a node. A removed job keeps its schedule until the roll-out
// deletes the job. In a rollback, the programs swap their roles.
type IncompatibleProgram struct {
	Program process.Namespec `json:"program"`
	// IsPerNode is true if two replicas conflict when they share a node. If it is false, they conflict when they have
	// the same number, wherever they run.
	IsPerNode bool `json:"per_node,omitempty"`
}

// KeepIncompatibleApart adds the incompatible programs of the change to one of its plans.
func (c *ReplicaChange) KeepIncompatibleApart(plan *ReplicaPlan, isRollback bool) {
	from, to := c.Before, c.After
	if isRollback {
		from, to = to, from
	}
	if to != nil {
		plan.WaitsFor = c.Incompatible
	} else if from != nil && !from.IsJob {
		plan.YieldsTo = c.Incompatible
	}
}

// awaitsIncompatible reports whether a replica that has a holder cannot start yet, because an incompatible
// program runs or is about to.
func (s *replicaScheduler) awaitsIncompatible(l *layout, r *replica) bool {
	mayRun := func(p *program, n *node, info *ProcessInfo) bool {
		_, hasOrder := p.orders[copyID{node: n, name: info.Name}]
		return hasOrder || info.isActive() || !info.isDown()
	}
	return l.plan != nil && s.hasIncompatibleCopy(l.plan.WaitsFor, r.holder().node, r.index, mayRun)
}

// mustYield reports whether replica number index must not run on n, because a conflicting replica of an
// incompatible program should run.
func (s *replicaScheduler) mustYield(l *layout, n *node, index int) bool {
	shouldRun := func(p *program, _ *node, info *ProcessInfo) bool {
		return s.lastRequest(p.name, info.Index, nil).Value != settings.Stopped
	}
	return l.plan != nil && s.hasIncompatibleCopy(l.plan.YieldsTo, n, index, shouldRun)
}

// hasIncompatibleCopy reports whether any of the programs has a process that satisfies matches and conflicts with a
// replica. The parameters at and index are that replica's node and number.
func (s *replicaScheduler) hasIncompatibleCopy(
	programs []IncompatibleProgram, at *node, index int, matches func(*program, *node, *ProcessInfo) bool,
) bool {
	return slices.ContainsFunc(programs, func(other IncompatibleProgram) bool {
		p := s.find(other.Program)
		if p == nil {
			return false
		}
		for _, q := range p.procs {
			for n, info := range q.infos {
				conflicts := other.IsPerNode && n == at || !other.IsPerNode && info.Index == index
				if conflicts && p.owns(info) && s.mayHoldReplicas(n) && matches(p, n, info) {
					return true
				}
			}
		}
		return false
	})
}

// touchIncompatible makes the next reconciliation review the programs of an application that are incompatible with
// another program.
func (s *replicaScheduler) touchIncompatible(application string) {
	for _, p := range s.ofApplication(application) {
		if plan := s.plans[p.name]; len(plan.WaitsFor)+len(plan.YieldsTo) > 0 {
			s.touch(p)
		}
	}
}
