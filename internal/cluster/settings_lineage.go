package cluster

import (
	"fmt"
	"slices"

	"github.com/supvisors/supvisors/internal/cluster/settings"
)

// When nodes with the settings of different clusters meet, the Master chooses one lineage and the other nodes follow.
// A node that changes its lineage drops its records, unless both lineages began in the same cluster.

// isStandalone reports whether the local node runs outside any cluster.
func (c *Core) isStandalone() bool { return c.cfg.IsStandalone || !c.self.availability.isMember() }

// ensureLineage creates a lineage if the node has none. A former member of a cluster that runs standalone gets a new
// one, so that the cluster does not take over its changes when it returns.
func (c *Core) ensureLineage() {
	own := c.self.settings.lineage
	id := fmt.Sprintf("%s/%s/%d", c.cfg.Self, c.cfg.Epoch, c.seq)
	switch {
	case c.isStandalone() && !own.IsStandalone:
		c.setLineage(settings.Lineage{ID: id, IsStandalone: true})
	case own.ID == "":
		c.setLineage(settings.Lineage{ID: id, Members: mapSlice(c.nodes, identifierOf)})
	}
}

// setLineage publishes the current settings under another lineage.
func (c *Core) setLineage(lineage settings.Lineage) {
	c.self.settings = nodeSettings{isSupported: true, lineage: lineage}
	c.settings.needsSave = true
	c.settings.fetchAt = c.now
	c.replicas.touchAll()
	c.share(Delta{Replicas: &ReplicaReport{Lineage: &lineage, Settings: c.settings.current.All()}})
}

// reviewLineage brings the lineage of the local node in line with the cluster. A new Master calls it before it
// publishes the state DISTRIBUTION, so a follower never adopts a lineage that the Master is about to give up.
func (c *Core) reviewLineage() {
	master := c.masterNode()
	switch {
	case master == nil || !c.state().hasActiveMaster():
		return
	case master == c.self:
		c.adoptLineage(c.bestLineage())
		if c.self.settings.lineage.ID == "" && len(c.replicas.programs) > 0 {
			c.ensureLineage()
		}
	case master.modes.State.hasActiveMaster() && master.seesRunning(c.self):
		c.adoptLineage(master)
	}
}

// hasActiveMaster reports whether an elected Master starts processes in this state.
func (s State) hasActiveMaster() bool { return s == Distribution || s.isOperating() }

// bestLineage returns a running node with the lineage that most of the known nodes have belonged to. A tie goes to
// the local node.
func (c *Core) bestLineage() *node {
	best := c.self
	for _, n := range c.runningNodes() {
		lineage := n.settings.lineage
		if lineage.ID == "" || lineage.ID == best.settings.lineage.ID {
			continue
		}
		// The settings of a standalone daemon carry over only if it is the founder of an otherwise empty cluster.
		if lineage.IsStandalone && c.offersPrograms() {
			continue
		}
		if c.weighLineage(lineage) > c.weighLineage(best.settings.lineage) {
			best = n
		}
	}
	return best
}

// weighLineage ranks a lineage. No lineage is lowest, a standalone one is next, and the others count their nodes.
func (c *Core) weighLineage(lineage settings.Lineage) int {
	if lineage.ID == "" {
		return -1
	}
	members := matching(c.nodes, func(n *node) bool {
		return lineage.Has(n.id.Identifier) || c.isConnected(n) && n.settings.lineage.ID == lineage.ID
	})
	if lineage.IsStandalone && len(members) < 2 {
		return 0
	}
	return len(members)
}

// adoptLineage gives the local node the lineage of another node, if that node has a different one.
func (c *Core) adoptLineage(from *node) {
	own, next := c.self.settings.lineage, from.settings.lineage
	if next.ID == "" || next.ID == own.ID {
		return
	}
	// Both sides of a network partition may create a lineage. Each of the two then lists the nodes of the other.
	isSameCluster := next.Has(c.cfg.Self) && slices.ContainsFunc(c.nodes, func(n *node) bool {
		return n.settings.lineage.ID == next.ID && own.Has(n.id.Identifier)
	})
	if dropped := len(c.settings.current.All()); dropped > 0 && !isSameCluster {
		c.log(Warn, "this node drops %d settings of replicas that were made outside the cluster of %s", dropped, from)
		c.settings.current = settings.Set{}
	}
	next.IsStandalone = false
	c.setLineage(next)
}

// recordLineageMembers adds the running peers that share the local lineage to its members.
func (c *Core) recordLineageMembers() {
	own := &c.self.settings.lineage
	if own.ID == "" {
		return
	}
	for _, n := range c.runningNodes() {
		if n != c.self && c.sharesLineage(n) && (!own.Has(n.id.Identifier) || !own.Has(c.cfg.Self)) {
			*own = own.With(c.cfg.Self).With(n.id.Identifier)
			own.IsStandalone = false
			c.settings.needsSave = true
		}
	}
}
