package cluster

import "slices"

// nodeTable holds the nodes that the local node knows. Only the Core adds and removes nodes.
type nodeTable struct {
	// nodes lists the nodes of supvisors_list in order, followed by the stored members and the discovered nodes.
	nodes []*node
	byID  map[string]*node
	self  *node
	// distrustsPeers holds the value of the last LocalDistrust event.
	distrustsPeers bool
}

// isConnected reports whether the local node currently receives the updates of a node, which may be itself.
func (t *nodeTable) isConnected(n *node) bool {
	return n == t.self || n.state == InstanceRunning || n.state == InstanceChecked
}

// hasLeft reports whether a node has left the cluster on purpose. Such a node is not treated as lost, and
// auto_fence does not isolate it.
func (t *nodeTable) hasLeft(n *node) bool { return slices.Contains(t.self.modes.Left, n.id.Identifier) }

func (t *nodeTable) masterNode() *node { return t.byID[t.self.modes.Master] }

func (t *nodeTable) nodeByNick(nick string) *node {
	if i := slices.IndexFunc(t.nodes, func(n *node) bool { return n.id.Nick == nick }); i >= 0 {
		return t.nodes[i]
	}
	return nil
}

func (t *nodeTable) state() State { return t.self.modes.State }
