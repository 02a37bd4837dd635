package cluster

import (
	"maps"
	"slices"

	"github.com/supvisors/supvisors/internal/process"
)

// A roll-out sees a renamed program as one removed and one added program. This file pairs the two, so that safety
// checks, such as exclusive and max_per_node, still apply across the rename.

// relatePrograms sets the takeovers, the predecessors, the incompatible programs and the former nodes of all drafts.
func relatePrograms(drafts []*changeDraft) {
	planTakeovers(drafts)
	for _, added := range drafts {
		for _, removed := range drafts {
			if added.mayReplace(removed, drafts) {
				added.formerNodes = slices.AppendSeq(added.formerNodes, maps.Values(removed.Holders))
				added.keepApartFrom(removed)
			}
		}
	}
}

// mayReplace reports whether the added program d may be the removed program old, renamed. A domain that moves to d or
// away from old identifies the pair. Otherwise any added program may replace any removed program of its kind.
func (d *changeDraft) mayReplace(old *changeDraft, drafts []*changeDraft) bool {
	isAdded, isRemoved := d.Before == nil && d.After != nil, old.Before != nil && old.After == nil
	succeedsOld := func(other *changeDraft) bool { return other.Predecessor == old.Program }
	switch {
	case !isAdded || !isRemoved || d.Program.Group != old.Program.Group:
		return false
	case d.HasPredecessor() || slices.ContainsFunc(drafts, succeedsOld):
		return succeedsOld(d)
	}
	return d.After.IsJob == old.Before.IsJob && d.After.HasDomain == old.Before.HasDomain
}

// keepApartFrom marks d and the program that it may replace as incompatible, if their options forbid a second copy.
func (d *changeDraft) keepApartFrom(old *changeDraft) {
	if d.After.BeginsStopped || old.current.IsManualTask {
		return
	}
	add := func(isPerNode bool) {
		d.Incompatible = append(d.Incompatible, IncompatibleProgram{Program: old.Program, IsPerNode: isPerNode})
		old.Incompatible = append(old.Incompatible, IncompatibleProgram{Program: d.Program, IsPerNode: isPerNode})
	}
	if d.After.IsJob || d.After.IsExclusive && (old.Before.IsExclusive || d.HasPredecessor()) {
		add(false)
	}
	if d.After.MaxPerNode == 1 && (old.Before.MaxPerNode == 1 || d.HasPredecessor()) {
		add(true)
	}
}

// HasPredecessor reports whether the program takes over a domain from another program.
func (c *ReplicaChange) HasPredecessor() bool { return c.Predecessor != process.Namespec{} }
