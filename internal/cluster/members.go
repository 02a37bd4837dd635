package cluster

import "slices"

// LocalMembers replaces Config.Members after the stored list of members has changed.
type LocalMembers struct{ Nodes []Identity }

func (LocalMembers) event() {}

// hasStoredMembers reports whether the cluster has a stored list of members.
func (cfg *Config) hasStoredMembers() bool { return len(cfg.Members) > 0 }

// knowsMembers reports whether the complete list of nodes is stored or configured, and not only discovered.
func (cfg *Config) knowsMembers() bool { return cfg.hasStoredMembers() || !cfg.Discovery }

func (cfg *Config) isStoredMember(identifier string) bool {
	return slices.ContainsFunc(cfg.Members, func(id Identity) bool { return id.Identifier == identifier })
}

// setMembers brings the node table in line with the stored list of members. A member that the local node has not
// heard from is STOPPED, like an absent node of supvisors_list.
func (c *Core) setMembers(members []Identity) {
	c.cfg.Members = members
	for _, n := range c.nodes {
		n.isStoredMember = c.cfg.isStoredMember(n.id.Identifier)
	}
	// This comes first because it frees the nick of a member whose identifier has changed.
	c.forgetFormerMembers()
	for _, id := range members {
		n := c.byID[id.Identifier]
		if n == nil {
			n = c.addDiscoveredNode(id)
			n.id.Nick = id.Identifier
		}
		// A connected node has reported its nick itself, and the handshake decides between two nodes with one nick.
		if n.isDiscovered && !c.isConnected(n) && c.nodeByNick(id.Nick) == nil {
			n.id.Nick = id.Nick
			c.touchNode(n)
		}
	}
}

// forgetFormerMembers forgets the nodes that are down and are not in the stored list of members, if there is one.
func (c *Core) forgetFormerMembers() {
	if !c.cfg.hasStoredMembers() {
		return
	}
	for _, n := range matching(c.nodes, func(n *node) bool { return !n.isStoredMember && n.canBeForgotten() }) {
		c.forgetNode(n)
	}
}
