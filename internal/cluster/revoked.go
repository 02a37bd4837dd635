package cluster

import "slices"

// reasonRevoked is the reason shown for a node that is ISOLATED because its certificate was revoked.
const revoked = "it was revoked"

// handleRevoked isolates the nodes in list, and readmits revoked nodes that are not in the list any more.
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
		// A FAILED node is isolated later, by retireFailedNodes.
		if n.state != InstanceFailed {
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

// startHandshake requests the Report of a node, provided that gossip sees the node.
func (c *Core) greet(n *node) {
	if n.alive {
		c.setInstance(n, InstanceChecking)
		c.emit(Resync{Identifier: n.id.Identifier})
	}
}
