package cluster

import (
	"cmp"
	"fmt"
	"slices"
)

// handleNameTaken suspends the local node while another node uses its name, because the peers' data under that
// name describes the other node.
func (c *Core) nameTaken(ev NameTaken) {
	reason := ""
	if ev.There != "" {
		reason = fmt.Sprintf("its name is in use at %s, and it is at %s", ev.There, ev.Here)
	}
	c.standAside(reason)
}

// setSuspended takes the local node out of the cluster for the given reason, or lets it rejoin if the reason is
// empty. Local processes keep running.
func (c *Core) standAside(reason string) {
	if c.aside == reason || !c.self.standing.member() {
		return
	}
	c.aside = reason
	if reason == "" {
		c.log(Warn, "this instance takes part again")
		c.beginAnew()
		return
	}
	c.log(Warn, "this instance takes no part: %s", reason)
	c.abortJobs()
	c.lost = nil
	c.setInstance(c.self, InstanceStopped)
	c.self.trouble = reason
	c.setAbsence(c.self, Absence{Kind: WasRefused, Reason: reason})
}

// resolveNickConflict reports whether the discovered node n may use the nick in its Report. If two nodes have
// the same nick, a configured node keeps it, and otherwise the node that started first. All nodes therefore
// reach the same result in any order of discovery. The losing node is treated as STOPPED.
func (c *Core) mayHaveNick(n *node, r *Report) bool {
	i := slices.IndexFunc(c.nodes, func(m *node) bool { return m != n && m.id.Nick == r.Identity.Nick })
	if i < 0 {
		return true
	}
	m := c.nodes[i]
	configured := !m.found && (m != c.self || len(c.cfg.Instances) > 1)
	switch {
	case m.forgettable():
		c.forget(m)
		return true
	case configured || beganFirst(m.epoch, m.id.Identifier, r.Epoch, r.Identity.Identifier):
		c.setInstance(n, InstanceStopped)
		n.unheard = true
		n.rival = m
		n.id.Nick = n.id.Identifier
		c.setTrouble(n, fmt.Sprintf("its nick %s is that of %s", r.Identity.Nick, m.id.Identifier))
		c.setAbsence(n, Absence{Kind: WasRefused, Reason: n.trouble})
		return false
	case m == c.self:
		m.rival = n
		c.standAside(fmt.Sprintf("its nick %s is that of %s", r.Identity.Nick, n.id.Identifier))
	default:
		m.rival = n
		c.loseContact(m, fmt.Sprintf("its nick is that of %s", n.id.Identifier))
		m.id.Nick = m.id.Identifier
	}
	return true
}

// startedFirst reports whether the first node started before the second. An epoch is a start time in
// hexadecimal nanoseconds. A shorter epoch comes from a clock that was not set yet, and counts as later.
func beganFirst(epoch, identifier, otherEpoch, other string) bool {
	return cmp.Or(len(otherEpoch)-len(epoch), cmp.Compare(epoch, otherEpoch), cmp.Compare(identifier, other)) < 0
}

// releaseNick readmits the nodes that were excluded because they had the same nick as a node that is gone.
func (c *Core) freeNick(gone *node) {
	for _, n := range c.nodes {
		switch {
		case n.rival != gone:
		case n == c.self:
			n.rival = nil
			c.standAside("")
		default:
			n.rival = nil
			c.emit(Resync{Identifier: n.id.Identifier})
		}
	}
}
