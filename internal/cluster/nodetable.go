package cluster

import (
	"slices"
	"time"

	"github.com/supvisors/supvisors/rules"
)

// nodeTable holds the nodes that the local node knows. Only the Core adds and removes nodes.
type nodeTable struct {
	// nodes lists the nodes of supvisors_list in order, followed by the stored members and the discovered nodes.
	nodes []*node
	byID  map[string]*node
	self  *node
	// running caches the result of runningNodes. It is nil if it must be recomputed.
	running []*node
	// topologyVersion increases whenever any node changes the state in which it sees another node.
	topologyVersion uint64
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

// runningNodes returns the nodes that the local node sees as RUNNING, in configuration order. The caller must
// not modify the slice.
func (t *nodeTable) runningNodes() []*node {
	if t.running == nil {
		for _, n := range t.nodes {
			if n.state == InstanceRunning {
				t.running = append(t.running, n)
			}
		}
	}
	return t.running
}

func (t *nodeTable) isMaster() bool { return t.masterNode() == t.self }

// masterState returns the cluster state that the Master has published, or OFF if there is no Master.
func (t *nodeTable) masterState() State {
	if m := t.masterNode(); m != nil {
		return m.modes.State
	}
	return Off
}

// isDeaf reports whether the local node treats a peer as lost because the peer does not hear it. See deafnodes.go.
func (t *nodeTable) isDeaf(n *node) bool { return slices.Contains(t.self.modes.Deaf, n.id.Identifier) }

// graceTicks returns by how many ticks a large cluster extends its timeouts. Dropping a slow node causes work
// on all nodes, which can make further nodes time out.
func (t *nodeTable) graceTicks() int { return len(t.nodes) / nodesPerGraceTick }

func (t *nodeTable) grace() time.Duration { return time.Duration(t.graceTicks()) * tickPeriod }

// resolve returns the nodes that the given identifiers, nicks and stereotypes name, in the same order. Unknown
// names are skipped.
func (t *nodeTable) resolve(names []string) []*node {
	var nodes []*node
	add := func(n *node) {
		if !slices.Contains(nodes, n) {
			nodes = append(nodes, n)
		}
	}
	for _, name := range names {
		if n := t.byID[name]; n != nil {
			add(n)
			continue
		}
		if i := slices.IndexFunc(t.nodes, func(n *node) bool { return n.id.Nick == name }); i >= 0 {
			add(t.nodes[i])
			continue
		}
		for _, n := range t.nodes {
			if slices.Contains(n.id.Stereotypes, name) {
				add(n)
			}
		}
	}
	return nodes
}

// allowedNodes returns the nodes that an identifiers rule names, in the rule's order, or all nodes for "*".
func (t *nodeTable) allowedNodes(ids rules.Identifiers) []*node {
	if ids.All {
		return t.nodes
	}
	return t.resolve(ids.Names)
}
