package cluster

// A nodeIndex maps the names of nodes to their positions in View.Instances. It is immutable, and consecutive Views
// share it until a node is added, removed or renamed.
type nodeIndex struct {
	// names lists the nodes in the order of their positions.
	names        []nodeNames
	byIdentifier map[string]int
	byNick       map[string][]int
}

type nodeNames struct{ identifier, nick string }

func namesOfNode(id *Identity) nodeNames { return nodeNames{identifier: id.Identifier, nick: id.Nick} }

func newNodeIndex(names []nodeNames) *nodeIndex {
	index := &nodeIndex{
		names:        names,
		byIdentifier: make(map[string]int, len(names)),
		byNick:       make(map[string][]int, len(names)),
	}
	for i, n := range names {
		index.byIdentifier[n.identifier] = i
		index.byNick[n.nick] = append(index.byNick[n.nick], i)
	}
	return index
}

// indexNodes returns the index for the next View. It reuses the index of the cached node views if that is still right.
// Otherwise it discards those views, so that all cached views always have the same index.
func (c *Core) indexNodes() *nodeIndex {
	if index := c.cachedIndex(); index != nil && index.describes(c.nodes) {
		return index
	}
	for _, n := range c.nodes {
		c.touchNode(n)
	}
	return newNodeIndex(mapSlice(c.nodes, func(n *node) nodeNames { return namesOfNode(&n.id) }))
}

// cachedIndex returns the index of the previous View, or nil if all nodes have changed since then.
func (c *Core) cachedIndex() *nodeIndex {
	for _, n := range c.nodes {
		if n.view != nil {
			return n.view.index
		}
	}
	return nil
}

// describes reports whether the index is right for the nodes. Only a node without a cached view can be new or renamed.
func (x *nodeIndex) describes(nodes []*node) bool {
	if len(x.names) != len(nodes) {
		return false
	}
	for i, n := range nodes {
		if n.view == nil && x.names[i] != namesOfNode(&n.id) {
			return false
		}
	}
	return true
}

// isIndexed is false if v.Instances does not come from a Core, like the single node that some parts make up for a
// standalone daemon. Lookups then search the list.
func (v *View) isIndexed() bool { return v.index != nil && len(v.index.names) == len(v.Instances) }

// Instance returns a node by its identifier, or nil if it is unknown. It takes constant time.
func (v *View) Instance(identifier string) *InstanceView {
	if !v.isIndexed() {
		return v.searchInstance(identifier)
	}
	if i, isKnown := v.index.byIdentifier[identifier]; isKnown {
		return v.Instances[i]
	}
	return nil
}

func (v *View) searchInstance(identifier string) *InstanceView {
	for _, n := range v.Instances {
		if n.Identifier == identifier {
			return n
		}
	}
	return nil
}

// InstancesWithNick returns the nodes that have a nick, in constant time. There can be several, for example if a new
// host has taken the nick of an isolated one. The caller must not modify the slice.
func (v *View) InstancesWithNick(nick string) []*InstanceView {
	if !v.isIndexed() {
		return matching(v.Instances, func(n *InstanceView) bool { return n.Nick == nick })
	}
	positions := v.index.byNick[nick]
	if len(positions) == 1 { // The usual case needs no allocation.
		return v.Instances[positions[0]:][:1:1]
	}
	return mapSlice(positions, func(i int) *InstanceView { return v.Instances[i] })
}

// At returns the status of the process on the given node, or nil if that node does not have the process.
func (p *ProcessView) At(identifier string) *ProcessInfo {
	for _, at := range p.narrowInfos(identifier) {
		if at.Identifier == identifier {
			return at.Info
		}
	}
	return nil
}

// narrowInfos returns the part of p.Infos that can have the entry of a node. Infos is in node order, but omits the
// nodes that lack the process. Each omitted node lowers the entry's index by at most one. If all nodes have the
// process, the result has exactly one entry.
func (p *ProcessView) narrowInfos(identifier string) []ProcessAt {
	if p.index == nil {
		return p.Infos
	}
	position, isKnown := p.index.byIdentifier[identifier]
	if !isKnown {
		return nil
	}
	gaps := len(p.index.names) - len(p.Infos)
	return p.Infos[max(position-gaps, 0):min(position+1, len(p.Infos))]
}
