package rollout

import (
	"maps"
	"slices"
)

// Identity identifies the cluster that a node's roll-outs belong to. Nodes merge roll-outs only within one
// cluster, so a machine that was tested elsewhere cannot overwrite the state of the cluster that it joins.
//
// The ID is empty on a new node, and in a stored state that predates identities, until the Master creates an ID.
type Identity struct {
	ID string `json:"id,omitempty"`
	// Shared is true once another node was seen with this ID.
	Shared bool `json:"shared,omitempty"`
	// Standalone is true if the node created the ID while it ran without a cluster, and has not shared the ID
	// since.
	Standalone bool `json:"alone,omitempty"`
}

// ForeignNodes returns the sorted nicknames of the live nodes that hold the roll-outs of another cluster.
func (c *Core) ForeignNodes() []string {
	return slices.DeleteFunc(slices.Sorted(maps.Keys(c.foreign)), func(node string) bool {
		return !c.up[node] || !c.isForeign(node)
	})
}

// isForeign reports whether a node has a different cluster identity and is expected to keep it.
func (c *Core) isForeign(node string) bool {
	n := c.updates[node]
	isNew := len(n.Rollouts) == 0 && (!n.Identity.Shared || len(c.rollouts) == 0)
	return c.foreign[node] && !isNew
}

// isSameCluster reports whether the sender of an update belongs to the same cluster as this node.
func (c *Core) isSameCluster(n Update) bool {
	mine, theirs := c.identity, n.Identity
	switch {
	case mine.ID != "" && mine.ID == theirs.ID:
		return true
	case mine.ID == "" && len(c.rollouts) == 0:
		// If the sender has an ID, reconcileIdentity decides whether this new node adopts that ID.
		return theirs.ID == ""
	case theirs.ID == "" && len(n.Rollouts) == 0:
		return true
	case mine.Standalone || theirs.Standalone || len(c.rollouts) == 0 || len(n.Rollouts) == 0:
		return false
	case c.sharesRolloutWith(n):
		return true
	case mine.ID != "" && theirs.ID != "":
		return false
	}
	// One side has roll-outs that predate cluster identities. They are accepted unless a single node made all
	// of them on its own.
	return (mine.ID != "" || !ranStandalone(c.Saved().Rollouts)) && (theirs.ID != "" || !ranStandalone(n.Rollouts))
}

// sharesRolloutWith reports whether this node and the sender of an update have a roll-out in common.
func (c *Core) sharesRolloutWith(n Update) bool {
	return slices.ContainsFunc(n.Rollouts, func(theirs Rollout) bool {
		mine := c.rollouts[theirs.Subject]
		return mine != nil && (mine.ID == theirs.ID || mine.ID == theirs.FromID || mine.FromID == theirs.ID ||
			mine.FromID == theirs.FromID && mine.FromID != ID{})
	})
}

// ranStandalone reports whether all the given roll-outs involved only one and the same node.
func ranStandalone(rollouts []Rollout) bool {
	return !slices.ContainsFunc(rollouts, func(r Rollout) bool {
		return len(r.Nodes) != 1 || r.Nodes[0] != r.ID.Master || r.ID.Master != rollouts[0].ID.Master
	})
}

// mergeIdentity merges the identity of a node from the same cluster into the local identity. If a daemon
// upgrade has left one cluster with two IDs, the smaller ID wins.
func (c *Core) mergeIdentity(theirs Identity) {
	if theirs.ID != "" && (c.identity.ID == "" || theirs.ID <= c.identity.ID) {
		c.setIdentity(Identity{ID: theirs.ID, Shared: true})
	}
}

func (c *Core) setIdentity(id Identity) {
	if id == c.identity {
		return
	}
	c.identity = id
	c.out.Save = true
	c.propagate()
	for _, node := range slices.Sorted(maps.Keys(c.foreign)) {
		c.notify(node)
		c.mergeUpdate(c.updates[node])
	}
}

// ensureIdentity makes sure that the node has a cluster identity before it starts a roll-out. A former cluster
// member that runs standalone gets a new identity, so that the cluster does not accept its standalone roll-outs
// when the node returns.
func (c *Core) ensureIdentity() {
	isStandalone := c.cfg.IsStandalone != nil && c.cfg.IsStandalone()
	if c.identity.ID == "" || isStandalone && !c.identity.Standalone {
		c.setIdentity(Identity{ID: c.cfg.NewID(), Standalone: isStandalone})
	}
}

// reconcileIdentity switches this node to another cluster's identity if shouldJoin says so. If the cluster has
// no identity yet and this node is the Master, reconcileIdentity creates one.
func (c *Core) reconcileIdentity() {
	if len(c.tasks) == 0 {
		for _, node := range slices.Sorted(maps.Keys(c.foreign)) {
			// A node without roll-outs does not monitor its peers yet, so it cannot know whether they are up.
			isBlank := c.identity.ID == "" && len(c.rollouts) == 0
			if c.foreign[node] && (c.up[node] || isBlank) && c.shouldJoin(c.updates[node]) {
				c.joinCluster(c.updates[node])
			}
		}
	}
	if c.identity.ID == "" && len(c.up) > 0 && len(c.ForeignNodes()) == 0 && c.IsActiveMaster() {
		c.setIdentity(Identity{ID: c.cfg.NewID()})
	}
}

// shouldJoin reports whether this node should give up its cluster identity and adopt that of the update's
// sender. It returns true only if the sender's side is clearly the real cluster, or if only apps are at stake.
// Otherwise both sides keep their identities, and the user must resolve the conflict.
func (c *Core) shouldJoin(n Update) bool {
	holders, hasAllies := 0, false
	for node := range c.up {
		other, isKnown := c.updates[node]
		switch {
		case !isKnown:
		case c.foreign[node] && other.Identity.ID == n.Identity.ID:
			holders++
		case !c.foreign[node] && len(other.Rollouts) > 0:
			hasAllies = true
		}
	}
	switch {
	case len(n.Rollouts) == 0 && slices.ContainsFunc(c.Saved().Rollouts, IsOfApp):
		// A single stranger must not cost a cluster the history of its sets and releases.
		mayGiveWay := c.identity.Standalone || holders > 1 || losesNothing(c.identity, c.Saved().Rollouts, nil)
		return mayGiveWay && c.isEmptyCluster(n)
	case len(n.Rollouts) == 0:
		return len(c.rollouts) == 0 && (c.identity.ID == "" || n.Identity.ID < c.identity.ID)
	case len(c.rollouts) == 0:
		return !c.identity.Shared || holders > 1
	case c.identity.Standalone && (!n.Identity.Standalone || c.yieldsToMaster(n)):
		return true
	}
	return !hasAllies && (2*holders > 1+max(len(c.up), len(c.cfg.Peers)) || c.shouldBringApps(n, holders))
}

// joinCluster adopts the identity and roll-outs of the sender's cluster. Each local app comes along or is set aside.
// Local sets and releases keep running until the node has installed the cluster's. The node forgets their older
// versions, so that no rollback can return to them.
func (c *Core) joinCluster(n Update) {
	c.moveApps(n)
	for subject := range c.rollouts {
		if subject.Kind() != App {
			c.setRollout(subject, nil)
		}
	}
	clear(c.reports)
	for subject, inventory := range c.inventories {
		if subject.Kind() == App {
			continue
		}
		inventory.Retained = nil
		inventory.Report = Report{}
		inventory.Behind = ""
		inventory.NeedsPrune = true
		c.setInventory(subject, inventory)
	}
	c.identity = Identity{ID: n.Identity.ID, Shared: n.Identity.ID != ""}
	c.out.Save = true
	c.mergeUpdate(n)
	for _, node := range slices.Sorted(maps.Keys(c.updates)) {
		if c.foreign[node] {
			c.notify(node)
		}
		c.mergeUpdate(c.updates[node])
	}
	c.notify(n.From)
	c.propagate()
}
