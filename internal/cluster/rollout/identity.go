package rollout

import (
	"maps"
	"slices"
)

// Identity says which cluster the roll-outs of a node belong to. Nodes merge roll-outs only within one cluster, so a
// machine that was tested elsewhere cannot overwrite the cluster that it joins.
//
// The ID is empty on a new node, on a node with an earlier release, and after an upgrade until the Master creates one.
type Identity struct {
	ID string `json:"id,omitempty"`
	// Shared is true once another node was seen with this ID.
	Shared bool `json:"shared,omitempty"`
	// Alone is true if the node created the ID outside any cluster, and has not shared it since.
	Alone bool `json:"alone,omitempty"`
}

// Strangers returns the nicks of the nodes that are up and keep the roll-outs of another cluster, in order.
func (c *Core) Strangers() []string {
	return slices.DeleteFunc(slices.Sorted(maps.Keys(c.foreign)), func(node string) bool {
		return !c.up[node] || !c.isStranger(node)
	})
}

// isStranger reports whether a node has another identity and is not about to give it up.
func (c *Core) isStranger(node string) bool {
	n := c.news[node]
	isNew := len(n.Rollouts) == 0 && (!n.Identity.Shared || len(c.rollouts) == 0)
	return c.foreign[node] && !isNew
}

// hidesRolloutsFrom reports whether the roll-outs of this node could overwrite those of another cluster on a node
// with an earlier release.
func (c *Core) hidesRolloutsFrom(node string) bool {
	n, isKnown := c.news[node]
	return c.isStranger(node) || c.identity.Alone && (!isKnown || len(n.Rollouts) > 0)
}

// isRelated reports whether the sender of some news belongs to the same cluster as this node.
func (c *Core) isRelated(n News) bool {
	mine, theirs := c.identity, n.Identity
	switch {
	case mine.ID != "" && mine.ID == theirs.ID:
		return true
	case mine.ID == "" && len(c.rollouts) == 0:
		return theirs.ID == "" // otherwise settleIdentity decides
	case theirs.ID == "" && len(n.Rollouts) == 0:
		return true
	case mine.Alone || theirs.Alone || len(c.rollouts) == 0 || len(n.Rollouts) == 0:
		return false
	case c.sharesRolloutWith(n):
		return true
	case mine.ID != "" && theirs.ID != "":
		return false
	}
	// One side has roll-outs from before identities existed. They count unless that side made them alone.
	return (mine.ID != "" || !ranAlone(c.Saved().Rollouts)) && (theirs.ID != "" || !ranAlone(n.Rollouts))
}

// sharesRolloutWith reports whether this node and the sender of some news both know one roll-out.
func (c *Core) sharesRolloutWith(n News) bool {
	return slices.ContainsFunc(n.Rollouts, func(theirs Rollout) bool {
		mine := c.rollouts[theirs.Subject]
		return mine != nil && (mine.ID == theirs.ID || mine.ID == theirs.FromID || mine.FromID == theirs.ID ||
			mine.FromID == theirs.FromID && mine.FromID != ID{})
	})
}

// ranAlone reports whether the roll-outs that a node keeps involve no second node.
func ranAlone(rollouts []Rollout) bool {
	return !slices.ContainsFunc(rollouts, func(r Rollout) bool {
		return len(r.Nodes) != 1 || r.Nodes[0] != r.ID.Master || r.ID.Master != rollouts[0].ID.Master
	})
}

// shareIdentity takes the identity of a related node into account. If an upgrade has given one cluster two IDs, the
// smaller one wins.
func (c *Core) shareIdentity(theirs Identity) {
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
	c.spread()
	for _, node := range slices.Sorted(maps.Keys(c.foreign)) {
		c.tell(node)
		c.absorb(c.news[node])
	}
}

// claimIdentity gives the node the identity that a new roll-out belongs to. A former member of a cluster gets a new
// one outside it, so that the cluster does not take these roll-outs when the node returns.
func (c *Core) claimIdentity() {
	isAlone := c.cfg.IsAlone != nil && c.cfg.IsAlone()
	if c.identity.ID == "" || isAlone && !c.identity.Alone {
		c.setIdentity(Identity{ID: c.cfg.NewID(), Alone: isAlone})
	}
}

// settleIdentity makes the node follow another cluster if it should. The Master of a cluster without an identity
// creates one.
func (c *Core) settleIdentity() {
	if len(c.tasks) == 0 {
		for _, node := range slices.Sorted(maps.Keys(c.foreign)) {
			// A node without roll-outs does not watch its peers yet, so it cannot know whether they are up.
			isBlank := c.identity.ID == "" && len(c.rollouts) == 0
			if c.foreign[node] && (c.up[node] || isBlank) && c.shouldFollow(c.news[node]) {
				c.follow(c.news[node])
			}
		}
	}
	if c.identity.ID == "" && len(c.up) > 0 && len(c.Strangers()) == 0 && c.Leads() {
		c.setIdentity(Identity{ID: c.cfg.NewID()})
	}
}

// shouldFollow reports whether this node should give up its identity for that of an unrelated node. It does so only
// if the other side is clearly the cluster. In all other cases both sides keep their own, and the user decides.
func (c *Core) shouldFollow(n News) bool {
	holders, hasCompany := 0, false
	for node := range c.up {
		other, isKnown := c.news[node]
		switch {
		case !isKnown:
		case c.foreign[node] && other.Identity.ID == n.Identity.ID:
			holders++
		case !c.foreign[node] && len(other.Rollouts) > 0:
			hasCompany = true
		}
	}
	switch {
	case len(n.Rollouts) == 0:
		return len(c.rollouts) == 0 && (c.identity.ID == "" || n.Identity.ID < c.identity.ID)
	case len(c.rollouts) == 0:
		return !c.identity.Shared || holders > 1
	case c.identity.Alone && !n.Identity.Alone:
		return true
	}
	return !hasCompany && 2*holders > 1+max(len(c.up), len(c.cfg.Peers))
}

// follow drops the roll-outs of this node, and takes those of another cluster. The versions in use stay until the
// node adopts the cluster's versions. The node forgets its older versions, so that no rollback can return to them.
func (c *Core) follow(n News) {
	clear(c.rollouts)
	clear(c.reports)
	for subject, h := range c.holdings {
		h.Kept = nil
		h.Report = Report{}
		h.Behind = ""
		h.Untidy = true
		c.holdings[subject] = h
	}
	c.identity = Identity{ID: n.Identity.ID, Shared: n.Identity.ID != ""}
	c.out.Save = true
	c.absorb(n)
	for _, node := range slices.Sorted(maps.Keys(c.news)) {
		if c.foreign[node] {
			c.tell(node)
		}
		c.absorb(c.news[node])
	}
	c.tell(n.From)
	c.spread()
}
