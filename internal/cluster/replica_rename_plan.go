package cluster

import (
	"maps"
	"slices"

	"github.com/supvisors/supvisors/internal/process"
)

// A roll-out sees a renamed program as one removed and one added program. This file pairs the two, so that safety
// checks, such as exclusive and max_per_node, still apply across the rename.
// Only exclusive programs are paired across groups.

// relatePrograms sets the takeovers, the predecessors, the incompatible programs and the former nodes of all drafts.
func (p *changePlanner) relatePrograms(drafts []*changeDraft) {
	planTakeovers(drafts)
	for _, added := range drafts {
		for _, removed := range drafts {
			if !added.isAdded() || !removed.isRemoved() {
				continue
			}
			mayBeRenamed := added.mayBeRenameOf(removed, drafts)
			if mayBeRenamed || added.succeedsExclusive(removed, drafts) {
				added.formerNodes = slices.AppendSeq(added.formerNodes, maps.Values(removed.Holders))
				added.needsSoleAccess = p.proposal.NeedsSoleAccess(&added.ReplicaChange, added.formerNodes...)
				added.keepApartFrom(removed, mayBeRenamed)
			}
		}
	}
}

func (c *ReplicaChange) isAdded() bool   { return c.Before == nil && c.After != nil }
func (c *ReplicaChange) isRemoved() bool { return c.Before != nil && c.After == nil }

// succeedsExclusive reports whether the added program d and the removed program old are both exclusive, and so must not
// overlap. A job and a service are not paired if the roll-out replaces both a job with a job and a service with a
// service. Such a pair would stop the old job for the new service, and the new job would then run before its version
// has proved healthy.
func (d *changeDraft) succeedsExclusive(old *changeDraft, drafts []*changeDraft) bool {
	if !d.After.IsExclusive || !old.Before.IsExclusive {
		return false
	}
	precedesNew := func(c *changeDraft) bool {
		return c.isRemoved() && c.Before.IsExclusive && c.Before.IsJob == d.After.IsJob
	}
	succeedsOld := func(c *changeDraft) bool {
		return c.isAdded() && c.After.IsExclusive && c.After.IsJob == old.Before.IsJob
	}
	hasCounterparts := slices.ContainsFunc(drafts, precedesNew) && slices.ContainsFunc(drafts, succeedsOld)
	return d.After.IsJob == old.Before.IsJob || !hasCounterparts
}

// mayBeRenameOf reports whether the added program d may be the removed program old of the same group. A domain that
// moves to d or away from old identifies the pair. Otherwise any added program may replace any removed one of its kind.
func (d *changeDraft) mayBeRenameOf(old *changeDraft, drafts []*changeDraft) bool {
	succeedsOld := func(other *changeDraft) bool { return other.Predecessor == old.Program }
	switch {
	case d.Program.Group != old.Program.Group:
		return false
	case d.HasPredecessor() || slices.ContainsFunc(drafts, succeedsOld):
		return succeedsOld(d)
	}
	return d.After.IsJob == old.Before.IsJob && d.After.HasDomain == old.Before.HasDomain
}

// keepApartFrom marks d and the program that it may replace as incompatible, if their options forbid a second copy.
func (d *changeDraft) keepApartFrom(old *changeDraft, mayBeRenamed bool) {
	if d.After.BeginsStopped || old.current.IsManualTask {
		return
	}
	add := func(isPerNode bool) {
		pair := IncompatibleProgram{IsPerNode: isPerNode, IsOtherKind: d.After.IsJob != old.Before.IsJob}
		pair.Program = old.Program
		d.Incompatible = append(d.Incompatible, pair)
		pair.Program = d.Program
		old.Incompatible = append(old.Incompatible, pair)
	}
	staysExclusive := d.After.IsExclusive && (old.Before.IsExclusive || d.HasPredecessor())
	if d.After.IsJob || staysExclusive {
		add(false)
	}
	isLimited := d.After.MaxPerNode == 1 && (old.Before.MaxPerNode == 1 || d.HasPredecessor())
	if mayBeRenamed && (isLimited || d.needsSoleAccess) {
		add(true)
	}
}

// HasPredecessor reports whether the program takes over a domain from another program.
func (c *ReplicaChange) HasPredecessor() bool { return c.Predecessor != process.Namespec{} }

// A QuorumProcess is a process without replicas that has the partition policy QUORUM.
type QuorumProcess struct {
	Name  process.Namespec `json:"name"`
	IsJob bool             `json:"job,omitempty"`
}

// QuorumChanges lists the processes with the policy QUORUM that a version adds to one node, and those that it removes
// while they run or have a schedule there.
type QuorumChanges struct {
	Added   []QuorumProcess `json:"added,omitempty"`
	Removed []QuorumProcess `json:"removed,omitempty"`
}

// relateToQuorum sets IncompatibleProcesses, if the roll-out adds or removes an exclusive program.
func (p *changePlanner) relateToQuorum(d *changeDraft) {
	isSuccessor := d.isAdded() && d.After.IsExclusive && !d.After.BeginsStopped
	isPredecessor := d.isRemoved() && d.Before.IsExclusive && !d.current.IsManualTask
	for _, n := range p.proposal.Nodes {
		var others []QuorumProcess
		if isSuccessor {
			others = n.Quorum.Removed
		} else if isPredecessor {
			others = n.Quorum.Added
		}
		for _, other := range others {
			d.IncompatibleProcesses = appendNew(d.IncompatibleProcesses, other.Name)
		}
	}
}

// preferAfterQuorum narrows the candidates for a replica of d to the nodes that the roll-out updates once all QUORUM
// processes that d replaces have stopped. It returns all candidates if there is no such node.
func (p *changePlanner) preferAfterQuorum(d *changeDraft, nodes []*InstanceView) []*InstanceView {
	if len(d.IncompatibleProcesses) == 0 || p.proposal.HasHandover {
		return nodes
	}
	var safe []string
	for _, n := range p.proposal.Nodes {
		if len(n.Quorum.Removed) > 0 {
			safe = nil
		}
		safe = append(safe, n.Nick)
	}
	if found := matching(nodes, func(n *InstanceView) bool { return slices.Contains(safe, n.Nick) }); len(found) > 0 {
		return found
	}
	return nodes
}
