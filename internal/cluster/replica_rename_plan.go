package cluster

import (
	"maps"
	"slices"

	"github.com/supvisors/supvisors/internal/process"
)

// A renamed program appears as one that is removed and one that is added. This file relates the two, so that the guards
// of a roll-out outlast the name.

// relatePrograms sets the takeovers, the predecessors, the rivals and the former nodes of all drafts.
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

// mayReplace reports whether d may be old under a new name. Unless a domain settles that, any added program may replace
// any removed one of its kind.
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

// keepApartFrom makes d and the program that it may replace rivals, if their options forbid a second copy.
func (d *changeDraft) keepApartFrom(old *changeDraft) {
	if d.After.BeginsStopped || old.current.IsManualTask {
		return
	}
	add := func(isPerNode bool) {
		d.Rivals = append(d.Rivals, Rival{Program: old.Program, IsPerNode: isPerNode})
		old.Rivals = append(old.Rivals, Rival{Program: d.Program, IsPerNode: isPerNode})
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
