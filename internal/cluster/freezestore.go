package cluster

import (
	"slices"

	"github.com/supvisors/supvisors/rules"
)

// A node that restarts during a network partition has not seen the loss of its peers, and a partition may even
// begin while the node is down. The node therefore stores on disk the Frozen records that apply, plus those
// that it would create if it lost all its peers. It restores them after a restart. Like any Frozen record, they
// end when the peer is reachable again.

// load takes the records that the previous run has stored on disk.
func (f *freezer) load(stored []Frozen) {
	f.restored = slices.Clone(stored)
	f.stored = stored
}

func (f *freezer) save(s *Saved) { s.RestoredFrozen = slices.Clone(f.restored) }

// restore replaces the records from the disk after an upgrade in place. The next review derives the active records.
func (f *freezer) restore(s *Saved) { f.restored = s.RestoredFrozen }

// store emits SaveFrozen if the records for the next run of the node have changed.
func (f *freezer) store() {
	if !f.hasRule && len(f.stored) == 0 {
		return
	}
	var list []Frozen
	if f.self.availability.IsMember() {
		list = distinctFrozen(slices.Concat(f.active, f.restored, f.frozenIfPartitioned()))
	}
	if !slices.Equal(list, f.stored) {
		f.stored = list
		f.core.emit(SaveFrozen{Frozen: list})
	}
}

// frozenIfPartitioned returns the Frozen records that the loss of all peers would create.
func (f *freezer) frozenIfPartitioned() (list []Frozen) {
	for _, app := range f.core.applications() {
		for _, p := range app.procs {
			if p.rules.Partition != rules.Freeze {
				continue
			}
			isUp := len(p.upNodes()) > 0
			for _, n := range f.nodes {
				if n == f.self || (!n.state.isActive() && n.silentEpoch == "") {
					continue
				}
				if r, mayRun := f.frozenBy(p, n); mayRun && (r.Ran || !isUp) {
					list = append(list, r)
				}
			}
		}
	}
	return list
}

// reviewRestored drops the records from the previous run that have ended. The remaining records are
// published once the local node reaches ELECTION. Before that they stay private, because the peers may have
// newer information.
func (f *freezer) reviewRestored() {
	hasJoined := f.state().isWorking()
	f.restored = slices.DeleteFunc(f.restored, func(r Frozen) bool {
		switch {
		case !f.self.availability.IsMember(), f.namesUnknownNode(r) && !f.cfg.Discovery, f.isOutdated(r):
			return true
		case f.core.find(r.Namespec) == nil: // A peer that has yet to connect may still report the process.
			return hasJoined
		}
		return !f.isStillFrozen(r)
	})
	if !hasJoined {
		return
	}
	if known := slices.DeleteFunc(slices.Clone(f.restored), f.namesUnknownNode); len(known) > 0 {
		f.self.modes.Frozen = slices.Concat(f.self.modes.Frozen, known)
		f.restored = matching(f.restored, f.namesUnknownNode)
	}
}

// isOutdated reports whether a peer with a Master also sees the record's node as down, but has not frozen the
// process. In that case the node shut down cleanly, or a user has started the process.
func (f *freezer) isOutdated(r Frozen) bool {
	isSame := func(other Frozen) bool { return other.Namespec == r.Namespec && other.Node == r.Node }
	return slices.ContainsFunc(f.nodes, func(n *node) bool {
		state, isKnown := n.modes.Instances[r.Node]
		return n != f.self && n.modes.State.isWorking() && n.modes.Master != "" && isKnown && !state.isActive() &&
			!slices.ContainsFunc(n.modes.Frozen, isSame)
	})
}
