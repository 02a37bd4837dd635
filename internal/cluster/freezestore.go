package cluster

import (
	"slices"

	"github.com/supvisors/supvisors/rules"
)

// A node that restarts during a network partition has not seen the loss of its peers, and a partition may even
// begin while the node is down. The node therefore stores on disk the Frozen records that apply, plus those
// that it would create if it lost all its peers. It restores them after a restart. Like any Frozen record, they
// end when the peer is reachable again.

// storeFrozen emits SaveFrozen if the records for the next run of the node have changed.
func (c *Core) storeFrozen() {
	if !c.hasFreezeRule && len(c.storedFrozen) == 0 {
		return
	}
	var list []Frozen
	if c.self.availability.IsMember() {
		list = distinctFrozen(slices.Concat(c.frozen, c.restoredFrozen, c.frozenIfPartitioned()))
	}
	if !slices.Equal(list, c.storedFrozen) {
		c.storedFrozen = list
		c.emit(SaveFrozen{Frozen: list})
	}
}

// frozenIfPartitioned returns the Frozen records that the loss of all peers would create.
func (c *Core) frozenIfPartitioned() (list []Frozen) {
	for _, app := range c.apps {
		for _, p := range app.procs {
			if p.rules.Partition != rules.Freeze {
				continue
			}
			isUp := len(p.upNodes()) > 0
			for _, n := range c.nodes {
				if n == c.self || !n.state.isActive() && n.silentEpoch == "" {
					continue
				}
				if f, mayRun := c.frozenBy(p, n); mayRun && (f.Ran || !isUp) {
					list = append(list, f)
				}
			}
		}
	}
	return list
}

// reviewRestoredFrozen drops the records from the previous run that have ended. The remaining records are
// published once the local node reaches ELECTION. Before that they stay private, because the peers may have
// newer information.
func (c *Core) reviewRestoredFrozen() {
	hasJoined := c.state().isWorking()
	c.restoredFrozen = slices.DeleteFunc(c.restoredFrozen, func(f Frozen) bool {
		switch {
		case !c.self.availability.IsMember(), c.namesUnknownNode(f) && !c.cfg.Discovery, c.isOutdated(f):
			return true
		case c.find(f.Namespec) == nil: // A peer that has yet to connect may still report the process.
			return hasJoined
		}
		return !c.isStillFrozen(f)
	})
	if !hasJoined {
		return
	}
	if known := slices.DeleteFunc(slices.Clone(c.restoredFrozen), c.namesUnknownNode); len(known) > 0 {
		c.self.modes.Frozen = slices.Concat(c.self.modes.Frozen, known)
		c.restoredFrozen = matching(c.restoredFrozen, c.namesUnknownNode)
	}
}

// isOutdated reports whether a peer with a Master also sees the record's node as down, but has not frozen the
// process. In that case the node shut down cleanly, or a user has started the process.
func (c *Core) isOutdated(f Frozen) bool {
	isSame := func(other Frozen) bool { return other.Namespec == f.Namespec && other.Node == f.Node }
	return slices.ContainsFunc(c.nodes, func(n *node) bool {
		state, isKnown := n.modes.Instances[f.Node]
		return n != c.self && n.modes.State.isWorking() && n.modes.Master != "" && isKnown && !state.isActive() &&
			!slices.ContainsFunc(n.modes.Frozen, isSame)
	})
}
