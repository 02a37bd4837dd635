package rollout

import "slices"

// IsSettled reports whether a node with the given inventory uses the complete version of an ended roll-out, and has no
// work left for it.
func (r *Rollout) IsSettled(h Inventory) bool {
	hasWork := h.Trial != nil || h.Unsure || h.NeedsPrune || h.Repair || h.IsDisplaced()
	return r.Phase.Ended() && h.Committed.Is(r.Complete()) && !hasWork
}

// WithRetained returns a copy of the inventory that also retains those of the versions whose numbers are free. The node
// has never used them, so their numbers decide how recent they are.
func (h Inventory) WithRetained(versions []Version) Inventory {
	h.Retained = slices.Clone(h.Retained)
	for _, v := range versions {
		isTaken := slices.ContainsFunc(h.Retained, func(kept Version) bool { return kept.Number == v.Number })
		if isTaken || v.Number <= 0 || v.Number == h.Committed.Number {
			continue
		}
		at := slices.IndexFunc(h.Retained, func(kept Version) bool { return kept.Number > v.Number || kept.Is(h.Committed) })
		h.Retained = slices.Insert(h.Retained, max(at, 0), v)
	}
	return h
}

// Retain records earlier versions that the node has copied from its peers since the roll-out with the given ID ended. It
// returns false if the node has changed meanwhile. The copies are then pruned.
func (c *Core) Retain(subject Subject, since ID, versions []Version) bool {
	defer c.RequestPrune(subject)
	r, h := c.rollouts[subject], c.inventories[subject]
	if r == nil || r.ID != since || !r.IsSettled(h) {
		return false
	}
	c.setInventory(subject, h.WithRetained(versions))
	c.out.Save = true
	return true
}
