package cluster

import "slices"

// revoked is why a node is ISOLATED that has lost its certificate.
const revoked = "it was revoked"

// localRevoked isolates the nodes that were revoked, and takes in again who is not in the list any more.
func (c *Core) localRevoked(list []Identity) {
	for _, id := range list {
		n := c.byID[id.Identifier]
		if n == nil {
			n = c.addNode(id)
			n.found = true
			c.self.setModes(c.self.modes.with(n.id.Identifier, InstanceStopped))
		}
		if n == c.self || n.revoked {
			continue
		}
		n.revoked = true
		c.loseContact(n, revoked)
		if n.state != InstanceFailed { // else settle does it
			c.setInstance(n, InstanceIsolated)
			n.trouble = revoked
			c.setAbsence(n, Absence{Kind: WasRevoked})
		}
	}
	for _, n := range c.nodes {
		if !n.revoked || slices.ContainsFunc(list, func(id Identity) bool { return id.Identifier == n.id.Identifier }) {
			continue
		}
		n.revoked = false
		if n.state == InstanceIsolated {
			c.setInstance(n, InstanceStopped)
			n.absence = Absence{}
			c.greet(n)
		}
	}
}

// greet asks a node for its Report that gossip sees.
func (c *Core) greet(n *node) {
	if n.alive {
		c.setInstance(n, InstanceChecking)
		c.emit(Resync{Identifier: n.id.Identifier})
	}
}
