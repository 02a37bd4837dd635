package leases

import (
	"context"
	"slices"

	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/rules"
)

// A replica needs a lease if it is exclusive, whatever the rules say. Any other process needs one under the rule QUORUM.

// Ownership implements api.Owners. The process may be on any node.
func (p *Part) Ownership(ns process.Namespec) process.Ownership {
	if found := p.deps.Cluster.View().Process(ns); found != nil && found.IsReplica {
		return p.replicaOwnership(ns, found.Rules.Partition == rules.Quorum)
	}
	return p.ruleOwnership(ns)
}

// LocalOwnership implements child.Leases. It does not use the cluster's view, which learns of a new spec too late.
func (p *Part) LocalOwnership(spec *process.Spec) process.Ownership {
	if spec.Replica != nil {
		return p.replicaOwnership(spec.Namespec(), spec.Replica.IsExclusive)
	}
	return p.ruleOwnership(spec.Namespec())
}

func (p *Part) replicaOwnership(ns process.Namespec, isExclusive bool) process.Ownership {
	if !isExclusive {
		return process.Ownership{}
	}
	o := p.leasedOwnership(ns)
	// The stop of a replicated job is a setting of the cluster, and is not stored with the leases.
	o.Job.Stopped = false
	o.Job.Request = 0
	return o
}

func (p *Part) ruleOwnership(ns process.Namespec) process.Ownership {
	policy := p.policy.Load()
	if policy.rules == nil {
		return process.Ownership{}
	}
	leased, known := policy.leased.Load(ns)
	if !known {
		leased = policy.rules.Program(ns.Group, ns.Process).Partition == rules.Quorum
		policy.leased.Store(ns, leased)
	}
	if !leased.(bool) {
		return process.Ownership{}
	}
	return p.leasedOwnership(ns)
}

// leasedOwnership returns the ownership of a process that needs a lease.
func (p *Part) leasedOwnership(ns process.Namespec) process.Ownership {
	var at placement
	if placements := p.policy.Load().placements.Load(); placements != nil {
		at = (*placements)[ns]
	}
	return process.Ownership{
		Leased:      true,
		RunsOn:      at.runsOn,
		Unplaced:    at.isUnplaced,
		Job:         p.clusterJob(ns.String(), at.lostNodes),
		IsRejoining: at.isRejoining,
	}
}

// usesLeases reports whether the rules have QUORUM or any node has a program with exclusive replicas.
func (p *Part) usesLeases() bool {
	if p.policy.Load().rules != nil {
		return true
	}
	if p.deps.Cluster.Node == nil { // The node is created after this part has opened.
		return false
	}
	isExclusive := func(o cluster.Offer) bool { return o.IsExclusive }
	return slices.ContainsFunc(p.deps.Cluster.View().Programs, func(program *cluster.ProgramView) bool {
		return program.Options.IsExclusive || slices.ContainsFunc(program.Offers, isExclusive)
	})
}

// awaitUse waits until this node has to take part in leases. It returns false if ctx is done first.
func (p *Part) awaitUse(ctx context.Context) bool {
	views := p.deps.Cluster.Watch(1)
	defer views.Close()
	for !p.usesLeases() {
		select {
		case <-views.C:
		case <-p.awake:
			return true
		case <-ctx.Done():
			return false
		}
	}
	return true
}
