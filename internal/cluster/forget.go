package cluster

import (
	"slices"
	"time"
)

// ForgetInstance removes a discovered node that is lost from the node lists of all nodes. If the node returns,
// it is discovered again.
type ForgetInstance struct{ Identifier string }

// ForgetOld removes the discovered nodes that are lost, and whose last tick is older than Since, from the local
// node list. Otherwise single-use names, such as those of containers, would accumulate forever. The nodes of
// Config.Members are kept.
type ForgetOld struct{ Since time.Time }

func (ForgetInstance) request() {}
func (ForgetOld) request()      {}

func (c *Core) requestForget(identifier string) error {
	nodes := c.resolve([]string{identifier})
	switch {
	case len(nodes) == 0:
		return fault(BadName, "identifier=%s is unknown to Supvisors", identifier)
	case len(nodes) > 1:
		return fault(BadParameters, "%s names several instances: give the identifier of one instance", identifier)
	case !nodes[0].isDiscovered:
		return fault(NotApplicable, "%s is in supvisors_list", identifier)
	case nodes[0].isRevoked:
		return fault(NotApplicable, "%s was revoked, and stays in the member list so that all nodes keep refusing it",
			identifier)
	case !nodes[0].canBeForgotten():
		return fault(Failed, "%s is not lost, it is %s", identifier, nodes[0].state)
	}
	gone := nodes[0].id.Identifier
	c.forgetNode(nodes[0])
	for _, n := range slices.Clone(c.runningNodes()) {
		if n != c.self {
			c.sendOrder(n, Order{Action: ForgetLost, ExtraArgs: gone})
		}
	}
	return nil
}

// forgetLost handles a ForgetLost order. The node is kept if the local node still sees it or may not forget it.
func (c *Core) forgetLost(identifier string) {
	if n := c.byID[identifier]; n != nil && n.canBeForgotten() {
		c.forgetNode(n)
	}
}

func (c *Core) forgetOld(since time.Time) {
	for _, n := range slices.Clone(c.nodes) {
		// Isolated nodes are kept, because a forgotten node would be discovered and admitted again.
		if n.canBeForgotten() && !n.isStoredMember && n.state != InstanceIsolated && n.tickAt.Before(since) {
			c.forgetNode(n)
		}
	}
}

func (n *node) canBeForgotten() bool {
	return n.isDiscovered && !n.isInGossip && !n.isRevoked && !n.state.isActive()
}
