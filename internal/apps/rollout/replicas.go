package rollout

import (
	"cmp"
	"slices"

	"github.com/supvisors/supvisors/internal/api/ops/progress"
	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/process"
)

// ReplicaPlans returns the replicas that the programs of a roll-out should have in its current state. It returns nil
// once only the after command is left, because the nodes' definitions then agree again.
func (r *Rollout) ReplicaPlans() []cluster.ReplicaPlan {
	if r.Phase.Ended() || r.Stage == Finishing {
		return nil
	}
	var plans []cluster.ReplicaPlan
	for _, change := range r.Replicas {
		switch {
		case r.Phase == Changing && r.Stage == InTurn && !r.Prelude.removesProgram(change.Program):
			plan := change.PlanTurns(r.nodesWithNewReplicas())
			plan.Sick = r.Sick
			if !r.wantsSpare(&change) {
				plan.Spare = nil
			}
			plans = append(plans, plan)
		case r.Phase == RollingBack && r.Stage == InTurn:
			plan := change.PlanRollback()
			if r.RollbackErrors != "" && IsOfApp(*r) {
				plan.DoubtfulVersion = r.From.Number
			}
			plans = append(plans, plan)
		case r.Phase == Changing || r.Phase >= Committing:
			plan := change.PlanAfter()
			plan.IsCommitted = r.Phase >= Committing
			plan.Sick = r.Sick
			// A node that was left out may be up again, but nothing judges its replicas.
			if r.hasParticipants() {
				plan.Sick = slices.Concat(r.Sick, r.leftOutAsLost())
			}
			plans = append(plans, plan)
		default:
			plans = append(plans, change.PlanBefore())
		}
	}
	for i := range plans {
		plans[i].IsOnTrial = IsOfApp(*r) && (r.Phase == Changing || r.Phase == RollingBack)
		r.Replicas[i].KeepIncompatibleApart(&plans[i], r.Phase == RollingBack)
		plans[i].IsForced = r.IsForced || r.IsRemoval()
		plans[i].IsSpareOptional = r.ToleratesFailedSpare()
		if r.Phase == Changing || r.Phase >= Committing {
			plans[i].WaivedGeneration = r.WaivedGeneration
		}
		if r.Parallel > 1 {
			plans[i].Parallel = r.Parallel
		}
	}
	return plans
}

// ChangeOf returns the change of the program that a replica belongs to. It returns nil for other processes, and for
// replicas that the roll-out does not affect.
func (o *Request) ChangeOf(spec *process.Spec) *cluster.ReplicaChange {
	program := process.Namespec{Group: spec.Group, Process: spec.Program}
	at := slices.IndexFunc(o.Replicas, func(c cluster.ReplicaChange) bool { return c.Program == program })
	if at < 0 || spec.Replica == nil {
		return nil
	}
	return &o.Replicas[at]
}

// changeOfProgram returns the zero value if the roll-out does not affect the program.
func (o *Request) changeOfProgram(program process.Namespec) cluster.ReplicaChange {
	for _, c := range o.Replicas {
		if c.Program == program {
			return c
		}
	}
	return cluster.ReplicaChange{}
}

// BaselineOf returns the program whose earlier requests are the baseline for the given program: its predecessor, or else
// the program itself. A predecessor that keeps a domain is not used, because its statistics include requests for other
// entries.
func (o *Request) BaselineOf(program process.Namespec) process.Namespec {
	predecessor := cmp.Or(o.changeOfProgram(program).Predecessor, program)
	if after := o.changeOfProgram(predecessor).After; after != nil && after.HasDomain {
		return program
	}
	return predecessor
}

// IsSurplus reports whether the Master takes a replica from a node during the roll-out or its rollback, so that the
// node need not restart it.
func (r *Rollout) IsSurplus(node string, spec *process.Spec) bool {
	change := r.ChangeOf(spec)
	switch {
	case change == nil:
		return false
	case r.Phase == RollingBack:
		return change.Adds(spec.Index)
	}
	return r.Phase == Changing && change.StopsLast(node, spec.Index)
}

// IsOutdated reports whether a node with the inventory h may lack the version that it should run. Such a node must
// get no replicas of the subject.
func (r *Rollout) IsOutdated(node string, h Inventory) bool {
	switch {
	case h.Trial != nil && h.Trial.Rollout == r.ID && !r.Phase.Ended():
		return false
	case r.Phase == Changing && !r.TakesPart(node):
		return true
	}
	return h.Behind != "" || h.Unsure || !h.InUse().Is(r.Complete())
}

// DescribeReplicas returns a line for each count that changes, and warnings about pending or unprotected replicas.
func (o *Request) DescribeReplicas() (counts, warnings []string) {
	for _, change := range o.Replicas {
		if line := change.DescribeCount(); line != "" {
			counts = append(counts, line)
		}
	}
	return counts, progress.Lines(o.replicaWarnings(""))
}

// replicaWarnings returns notes about pending or unprotected replicas. Each text begins with prefix.
func (o *Request) replicaWarnings(prefix string) (warnings []progress.Note) {
	for _, change := range o.Replicas {
		if names := change.ListPending(); names != "" {
			note := progress.Message(prefix + "already pending, and not judged: " + names)
			warnings = append(warnings, note.DisplayedAs(prefix+"already pending, and not checked: "+names))
		}
		for _, line := range []string{change.DescribeEarlyStops(), change.DescribeNoSpare()} {
			if line != "" {
				warnings = append(warnings, progress.Message(prefix+line))
			}
		}
	}
	return warnings
}

// needsLaunch reports whether the Master has work to do in the phase Launching.
func (r *Rollout) needsLaunch() bool {
	return !r.Confirmed || len(r.Replicas) > 0 || len(r.Sick) > 0 || r.IsRemoval()
}

// needsAnotherRound reports whether a replica may have moved to a node that had already confirmed. That is possible
// if a node was lost during this round, or if the round took time because a node had to soak.
func (c *Core) needsAnotherRound(r *Rollout) bool {
	hasSoaked := func(node string) bool {
		report := c.reportOf(node, r.Subject)
		return report.isCurrent(r) && report.Checked > 0
	}
	isNewlyLost := func(node string) bool { return !slices.Contains(r.Lost, node) }
	return len(r.Replicas) > 0 &&
		(slices.ContainsFunc(r.Nodes, hasSoaked) || slices.ContainsFunc(c.lostNodes(r), isNewlyLost))
}

// lostNodes returns the nodes that take part in a roll-out and are down.
func (c *Core) lostNodes(r *Rollout) []string {
	return slices.DeleteFunc(slices.Clone(r.Nodes), func(node string) bool { return c.isPresent(r, node) })
}
