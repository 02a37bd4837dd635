package cluster

import "slices"

// reasonRevoked is the reason shown for a node that is ISOLATED because its certificate was revoked.
const reasonRevoked = "it was revoked"

// handleRevoked isolates the nodes in list, and readmits revoked nodes that are not in the list any more.
func (c *Core) handleRevoked(list []Identity) {
	for _, id := range list {
		n := c.byID[id.Identifier]
		if n == nil {
			n = c.addDiscoveredNode(id)
		}
		if n == c.self || n.isRevoked {
			continue
		}
		n.isRevoked = true
		c.loseContact(n, reasonRevoked)
		// A FAILED node is isolated later, by retireFailedNodes.
		if n.state != InstanceFailed {
			c.setInstance(n, InstanceIsolated)
			n.problem = reasonRevoked
			c.setDownReason(n, DownReason{Kind: WasRevoked})
		}
	}
	for _, n := range c.nodes {
		if !n.isRevoked || slices.ContainsFunc(list, func(id Identity) bool {
			return id.Identifier == n.id.Identifier
		}) {
			continue
		}
		n.isRevoked = false
		if n.state == InstanceIsolated {
			c.setInstance(n, InstanceStopped)
			n.downReason = DownReason{}
			c.startHandshake(n)
		}
	}
}

// startHandshake requests the Report of a node, provided that gossip sees the node.
func (c *Core) startHandshake(n *node) {
	if n.isInGossip {
		c.setInstance(n, InstanceChecking)
		c.emit(Resync{Identifier: n.id.Identifier})
	}
}
