package cluster

import (
	"cmp"
	"slices"
)

// runningNodes returns the nodes that the local node sees as RUNNING, in configuration order. The caller must
// not modify the slice.
func (c *Core) runningNodes() []*node {
	if c.running == nil {
		for _, n := range c.nodes {
			if n.state == InstanceRunning {
				c.running = append(c.running, n)
			}
		}
	}
	return c.running
}

// isMasterAgreed reports whether the local node and all electors have declared the same running Master. If
// the Master should reach all nodes, it must also be an elector.
func (c *Core) isMasterAgreed() bool {
	m := c.masterNode()
	return m != nil && m.state == InstanceRunning && (!c.prefersHubs || slices.Contains(c.electors(), m)) &&
		!slices.ContainsFunc(c.electors(), func(n *node) bool { return n.modes.Master != m.id.Identifier })
}

func (c *Core) isMaster() bool { return c.masterNode() == c.self }

// masterState returns the cluster state that the Master has published, or OFF if there is no Master.
func (c *Core) masterState() State {
	if m := c.masterNode(); m != nil {
		return m.modes.State
	}
	return Off
}

// setMaster declares which node the local node regards as the Master. An empty identifier means that there is
// none.
func (c *Core) setMaster(identifier string) {
	m := &c.self.modes
	if m.Master == identifier {
		return
	}
	if c.isMaster() {
		c.handOverJobs(false)
	}
	m.Master = identifier
	if n := c.masterNode(); n != nil {
		c.log(Warn, "Master is %s", n)
	} else {
		c.log(Warn, "there is no Master")
	}
}

// startNewTerm increments the election term when the local node becomes Master, so that other nodes can reject
// orders from earlier terms.
func (c *Core) startNewTerm() {
	c.self.modes.Term = c.latestTerm() + 1
	c.emit(SaveTerm{Term: c.self.modes.Term})
}

// latestTerm returns the highest election term that any connected node has published.
func (c *Core) latestTerm() uint64 {
	var latest uint64
	for _, n := range c.nodes {
		latest = max(latest, n.modes.Term)
	}
	return latest
}

// adoptTerm raises the local election term to that of the Master.
func (c *Core) adoptTerm() {
	if m := c.masterNode(); m != nil && m != c.self && m.modes.Term > c.self.modes.Term {
		c.self.modes.Term = m.modes.Term
		c.emit(SaveTerm{Term: m.modes.Term})
	}
}

// selectMaster chooses a Master as Supvisors does. It prefers a running node that is already declared as
// Master, then nodes in core_identifiers, then the smallest nick.
func (c *Core) selectMaster() {
	var candidates []*node
	electors := c.electors()
	for _, n := range electors {
		if m := c.byID[n.modes.Master]; m != nil && slices.Contains(electors, m) {
			candidates = appendNew(candidates, m)
		}
	}
	if len(candidates) == 0 {
		if !slices.Contains(electors, c.self) {
			c.setMaster("") // The local node has no vote, so it waits for the electors.
			return
		}
		candidates = electors
	}
	core := c.resolve(effectiveCoreIdentifiers(electors))
	isOutsideCore := func(n *node) bool { return !slices.Contains(core, n) }
	if among := slices.DeleteFunc(slices.Clone(candidates), isOutsideCore); len(among) > 0 {
		candidates = among
	}
	if len(candidates) == 0 {
		return
	}
	best := slices.MinFunc(candidates, func(a, b *node) int {
		return cmp.Or(cmp.Compare(a.id.Nick, b.id.Nick), cmp.Compare(a.id.Identifier, b.id.Identifier))
	})
	c.setMaster(best.id.Identifier)
}

// effectiveCoreIdentifiers returns the core_identifiers that apply to an election. If the electors are
// configured differently, the list of the elector with the smallest nick applies.
func effectiveCoreIdentifiers(electors []*node) (core []string) {
	var first *node
	for _, n := range electors {
		if n.coreIdentifiers != nil && (first == nil || n.id.Nick < first.id.Nick) {
			first = n
			core = n.coreIdentifiers
		}
	}
	return core
}

// acceptMaster adopts the Master that a user has chosen on another node, for the synchro option USER.
func (c *Core) acceptMaster() {
	for _, n := range c.runningNodes() {
		if m := c.byID[n.modes.Master]; m != nil && m.state == InstanceRunning {
			c.setMaster(n.modes.Master)
			return
		}
	}
}
