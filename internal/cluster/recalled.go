package cluster

import (
	"slices"

	"github.com/supvisors/supvisors/rules"
)

// A node that restarts during a cut has not seen the loss of its peers, and the cut may even begin while it is down.
// So the node keeps on its disk the records of Frozen that hold, and those that it would write if it lost its peers
// now. After a restart it recalls them. Meeting the peers ends them, as it ends any record.

// storeFrozen has the driver save the records for the next run of the node, if they have changed.
func (c *Core) storeFrozen() {
	if !c.hasFreezeRule && len(c.storedFrozen) == 0 {
		return
	}
	var list []Frozen
	if c.self.standing.member() {
		list = distinctFrozen(slices.Concat(c.frozen, c.recalled, c.frozenIfCut()))
	}
	if !slices.Equal(list, c.storedFrozen) {
		c.storedFrozen = list
		c.emit(SaveFrozen{Frozen: list})
	}
}

// frozenIfCut returns the records that the loss of each peer would leave.
func (c *Core) frozenIfCut() (list []Frozen) {
	for _, app := range c.apps {
		for _, p := range app.procs {
			if p.rules.Partition != rules.Freeze {
				continue
			}
			isUp := len(p.up()) > 0
			for _, n := range c.nodes {
				if n == c.self || !n.state.active() && n.muted == "" {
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

// reviewRecalled drops the recalled records that have ended. Once the node takes part in an election, it shares the
// others like its own. Until then it does not, because its peers may know better what has happened meanwhile.
func (c *Core) reviewRecalled() {
	hasJoined := c.state().working()
	c.recalled = slices.DeleteFunc(c.recalled, func(f Frozen) bool {
		switch {
		case !c.self.standing.member(), c.ofUnknownNode(f) && !c.cfg.Discovery, c.isOutdated(f):
			return true
		case c.find(f.Namespec) == nil: // A peer may still bring the process.
			return hasJoined
		}
		return !c.stillFrozen(f)
	})
	if !hasJoined {
		return
	}
	if known := slices.DeleteFunc(slices.Clone(c.recalled), c.ofUnknownNode); len(known) > 0 {
		c.self.modes.Frozen = slices.Concat(c.self.modes.Frozen, known)
		c.recalled = matching(c.recalled, c.ofUnknownNode)
	}
}

// isOutdated reports whether a peer that already has a Master misses the node of a record too, and yet freezes nothing
// for it. The node has then ended in order, or a user has started the process.
func (c *Core) isOutdated(f Frozen) bool {
	isSame := func(other Frozen) bool { return other.Namespec == f.Namespec && other.Node == f.Node }
	return slices.ContainsFunc(c.nodes, func(n *node) bool {
		state, isKnown := n.modes.Instances[f.Node]
		return n != c.self && n.modes.State.working() && n.modes.Master != "" && isKnown && !state.active() &&
			!slices.ContainsFunc(n.modes.Frozen, isSame)
	})
}
