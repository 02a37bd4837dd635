package cluster

import (
	"slices"
	"time"
)

// A node hears a peer if it receives that peer's updates. The nodes that hear each other, directly or through further
// nodes, form a side. A peer is deaf if the local node hears it, but it does not belong to the local side. An outbound
// firewall or a congested link can cause that.
//
// A deaf peer believes that it is alone, and elects a Master of its own. The local side therefore treats the peer as
// lost, like the other side of a network partition: it neither follows that peer, waits for it, nor sends it orders.
// The local node keeps reading the peer's updates only to notice when the peer hears again.

// reasonDeaf is the DownReason.Reason of a deaf peer.
const reasonDeaf = "it receives no messages from this node"

// Hears reports whether the node with these Modes receives the updates of the node with the given identifier.
func (m *Modes) Hears(identifier string) bool {
	state := m.Instances[identifier]
	return state == InstanceRunning || state == InstanceChecked || slices.Contains(m.Deaf, identifier)
}

// localSide returns the running nodes on the side of the local node.
func (c *Core) localSide() []*node {
	side := []*node{c.self}
	others := without(slices.Clone(c.runningNodes()), c.self)
	for i := 0; i < len(side) && len(others) > 0; i++ {
		member := side[i]
		others = slices.DeleteFunc(others, func(n *node) bool {
			hearEachOther := n.modes.Hears(member.id.Identifier) && member.modes.Hears(n.id.Identifier)
			if hearEachOther {
				side = append(side, n)
			}
			return hearEachOther
		})
	}
	return side
}

// findDeafNodes returns the running peers that hear no node of the local side.
func (c *Core) findDeafNodes() []*node {
	if c.self.state != InstanceRunning || c.election.isTopologyAgreed() {
		return nil
	}
	// If no peer hears the local node, the local node is at fault, and the peers continue without it. As a Master, the
	// local node would only duplicate their processes. In a cluster of two, however, neither node can locate the fault.
	side := c.localSide()
	if len(side) == 1 && len(c.nodes) > 2 {
		return nil
	}
	return matching(c.runningNodes(), func(n *node) bool { return !hearsAny(&n.modes, side) })
}

func hearsAny(m *Modes, nodes []*node) bool {
	return slices.ContainsFunc(nodes, func(n *node) bool { return m.Hears(n.id.Identifier) })
}

// loseDeafNodes marks the peers as FAILED that have been deaf for disagreementTimeout. A peer that has just started is
// deaf for a moment too.
func (c *Core) loseDeafNodes() {
	deaf := c.findDeafNodes()
	for _, n := range c.nodes {
		switch {
		case !slices.Contains(deaf, n):
			n.deafDeadline = time.Time{}
		case n.deafDeadline.IsZero():
			n.deafDeadline = c.now.Add(disagreementTimeout + c.grace())
		case !c.now.Before(n.deafDeadline):
			c.self.modes.Deaf = append(slices.Clip(c.self.modes.Deaf), n.id.Identifier)
			c.loseContact(n, reasonDeaf)
		}
	}
}

// watchDeafNode requests the Report of a deaf peer if a change of its Modes shows that it hears again.
func (c *Core) watchDeafNode(n *node, d *Delta) {
	// The earlier Modes of the peer are unknown, so m has only what the change has set.
	m, _ := d.ModesAfter(Modes{})
	if d.ModesChange != nil {
		for _, piece := range d.ModesChange.Deaf {
			m.Deaf = append(m.Deaf, piece.Added...)
		}
	}
	if hearsAny(&m, c.localSide()) {
		c.emit(Resync{Identifier: n.id.Identifier})
	}
}

// forgetDeafness clears a peer's one-way link state, because the link now works or fails in both directions.
func (c *Core) forgetDeafness(n *node) {
	if c.isDeaf(n) {
		c.self.modes.Deaf = without(slices.Clone(c.self.modes.Deaf), n.id.Identifier)
	}
}
