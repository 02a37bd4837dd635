package cluster

import (
	"slices"
	"time"
)

// ForgetInstance removes a discovered node that is lost from the node lists of all nodes. If the node returns,
// it is discovered again.
type ForgetInstance struct{ Identifier string }

// ForgetOld removes the discovered nodes that are lost, and whose last tick is older than Since, from the local
// node list. Otherwise single-use names, such as those of containers, would accumulate forever.
type ForgetOld struct{ Since time.Time }

func (ForgetInstance) request() {}
func (ForgetOld) request()      {}

func (c *Core) askForget(identifier string) error {
	nodes := c.resolve([]string{identifier})
	switch {
	case len(nodes) == 0:
		return fault(BadName, "identifier=%s is unknown to Supvisors", identifier)
	case len(nodes) > 1:
		return fault(BadParameters, "%s names several instances", identifier)
	case !nodes[0].found:
		return fault(NotApplicable, "%s is in supvisors_list", identifier)
	case nodes[0].revoked:
		return fault(NotApplicable, "%s was revoked, and is in the lists so that everybody knows", identifier)
	case !nodes[0].forgettable():
		return fault(Failed, "%s is not lost, it is %s", identifier, nodes[0].state)
	}
	gone := nodes[0].id.Identifier
	c.forget(nodes[0])
	for _, n := range slices.Clone(c.runners()) {
		if n != c.self {
			c.order(n, Order{Action: ForgetLost, ExtraArgs: gone})
		}
	}
	return nil
}

// forgetLost handles a ForgetLost order. The node is kept if the local node still sees it or may not forget it.
func (c *Core) forgetLost(identifier string) {
	if n := c.byID[identifier]; n != nil && n.forgettable() {
		c.forget(n)
	}
}

func (c *Core) forgetOld(since time.Time) {
	for _, n := range slices.Clone(c.nodes) {
		// Isolated nodes are kept, because a forgotten node would be discovered and admitted again.
		if n.forgettable() && n.state != InstanceIsolated && n.tickAt.Before(since) {
			c.forget(n)
		}
	}
}

func (n *node) forgettable() bool { return n.found && !n.alive && !n.revoked && !n.state.active() }
