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
// deletes the job, unless its successor is a service. In a rollback, the programs swap their roles.
type IncompatibleProgram struct {
	Program process.Namespec `json:"program"`
	// IsPerNode is true if two replicas conflict when they share a node. If it is false, they conflict when they have
	// the same number, wherever they run.
	IsPerNode bool `json:"per_node,omitempty"`
	// IsOtherKind is true if one of the two programs is a job, and the other is a service.
	IsOtherKind bool `json:"other_kind,omitempty"`
}

// KeepIncompatibleApart adds the incompatible programs of the change to one of its plans.
func (c *ReplicaChange) KeepIncompatibleApart(plan *ReplicaPlan, isRollback bool) {
	from, to := c.Before, c.After
	if isRollback {
		from, to = to, from
	}
	switch {
	case to != nil:
		plan.WaitsFor = c.Incompatible
		plan.WaitsForProcesses = c.IncompatibleProcesses
	case from != nil:
		// The turn of a node waits for a new service, so that service cannot wait until the roll-out deletes a job.
		plan.YieldsTo = matching(c.Incompatible, func(p IncompatibleProgram) bool { return !from.IsJob || p.IsOtherKind })
		plan.YieldsToProcesses = c.IncompatibleProcesses
	}
}

// hasIncompatible reports whether the program starts or stops depending on other programs or processes.
func (p *ReplicaPlan) hasIncompatible() bool {
	return len(p.WaitsFor)+len(p.YieldsTo)+len(p.WaitsForProcesses)+len(p.YieldsToProcesses) > 0
}

// awaitsIncompatible reports whether a replica that has a holder cannot start yet, because an incompatible
// program runs or is about to.
func (s *replicaScheduler) awaitsIncompatible(l *layout, r *replica) bool {
	mayRun := func(p *program, n *node, info *ProcessInfo) bool {
		_, hasOrder := p.orders[copyID{node: n, name: info.Name}]
		return hasOrder || info.isActive() || !info.isDown()
	}
	// A process without replicas stops only when the roll-out updates its node. The update of this replica's node waits
	// for a service to start, so the service would deadlock if it waited for a later node. Only a job can therefore
	// wait for the processes of other nodes.
	isInTheWay := func(n *node, info *ProcessInfo) bool {
		return (l.options.IsJob || n == r.holder().node) && (info.isActive() || !info.isDown())
	}
	if l.plan == nil {
		return false
	}
	return s.hasIncompatibleCopy(l.plan.WaitsFor, r.holder().node, r.index, mayRun) ||
		s.hasIncompatibleProcess(l.plan.WaitsForProcesses, isInTheWay) ||
		s.awaitsLostLease(l)
}

// awaitsLostLease reports whether a lost node may still run the predecessor of an exclusive program, because its lease
// has not expired. The node may have renewed the lease until its next tick was due. If the result is true, the program
// is reviewed again when the lease expires.
func (s *replicaScheduler) awaitsLostLease(l *layout) bool {
	if !l.options.IsExclusive || len(l.plan.WaitsFor)+len(l.plan.WaitsForProcesses) == 0 {
		return false
	}
	for _, n := range s.nodes {
		isLost := !s.mayHoldReplicas(n) && !s.hasLeft(n)
		if end := n.tickAt.Add(tickPeriod + s.cfg.LeaseDuration); isLost && end.After(s.core.currentTime()) {
			s.wake(l.program, end)
			return true
		}
	}
	return false
}

// mustYield reports whether replica number index must not run on n, because a conflicting replica of an
// incompatible program should run.
func (s *replicaScheduler) mustYield(l *layout, n *node, index int) bool {
	shouldRun := func(p *program, _ *node, info *ProcessInfo) bool {
		return s.lastRequest(p.name, info.Index, nil).Value != settings.Stopped
	}
	isActive := func(_ *node, info *ProcessInfo) bool { return info.isActive() }
	return l.plan != nil && (s.hasIncompatibleCopy(l.plan.YieldsTo, n, index, shouldRun) ||
		s.hasIncompatibleProcess(l.plan.YieldsToProcesses, isActive))
}

// hasIncompatibleProcess reports whether matches returns true for any copy of the named processes. It ignores replicas,
// which may have the same names.
func (s *replicaScheduler) hasIncompatibleProcess(
	names []process.Namespec, matches func(*node, *ProcessInfo) bool,
) bool {
	return slices.ContainsFunc(names, func(name process.Namespec) bool {
		p := s.core.find(name)
		if p == nil {
			return false
		}
		for n, info := range p.infos {
			if !info.IsReplica && s.mayHoldReplicas(n) && matches(n, info) {
				return true
			}
		}
		return false
	})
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
				conflicts := info.Index == index
				if other.IsPerNode {
					conflicts = n == at
				}
				if conflicts && p.owns(info) && s.mayHoldReplicas(n) && matches(p, n, info) {
					return true
				}
			}
		}
		return false
	})
}

// touchIncompatible makes the next reconciliation review the programs that are incompatible with others.
func (s *replicaScheduler) touchIncompatible() {
	for _, name := range s.incompatible {
		if p := s.find(name); p != nil {
			s.touch(p)
		}
	}
}
