package cluster

import (
	"cmp"
	"fmt"
	"slices"
)

// nameTaken has this node take no part while another one has its name: all that the others know is of that one.
func (c *Core) nameTaken(ev NameTaken) {
	reason := ""
	if ev.There != "" {
		reason = fmt.Sprintf("its name is in use at %s, and it is at %s", ev.There, ev.Here)
	}
	c.standAside(reason)
}

// standAside has this node take no part for a reason, or take part again with "". What runs here goes on.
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

// mayHaveNick settles who may have a nick when a node was discovered that has the one of another. One that is configured keeps it, else the one
// that began first, so that all nodes come to the same verdict, in whatever order they meet the two. The other one is STOPPED for them.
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

// beganFirst tells whether a node began before another one. Epochs are nanoseconds in hexadecimal digits; one with fewer digits is of a clock
// that was not set yet, and counts as the later one.
func beganFirst(epoch, identifier, otherEpoch, other string) bool {
	return cmp.Or(len(otherEpoch)-len(epoch), cmp.Compare(epoch, otherEpoch), cmp.Compare(identifier, other)) < 0
}

// freeNick lets a node in that had the nick of one that is gone.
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
