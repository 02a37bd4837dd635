package rollout

import (
	"maps"
	"slices"
)

// The subject of an undeployed app stays forever. All changes to subjects go through this file, so that the unchanged
// ones need not be copied for each event, or compared for each save.

// A stamp identifies, by its address, one state of a subject's roll-out and inventory. The blank field keeps the
// addresses unique, because values of size zero may share an address.
type stamp struct{ _ byte }

// setRollout replaces the roll-out of a subject, or drops it if r is nil.
func (c *Core) setRollout(subject Subject, r *Rollout) {
	if r == nil {
		delete(c.rollouts, subject)
	} else {
		c.rollouts[subject] = r
	}
	c.shared.Rollouts = nil
	c.renewStamp(subject)
}

func (c *Core) setInventory(subject Subject, h Inventory) {
	c.inventories[subject] = h
	c.shared.Inventories = nil
	c.renewStamp(subject)
}

func (c *Core) renewStamp(subject Subject) {
	if c.stamps == nil {
		c.stamps = map[Subject]*stamp{}
	}
	c.stamps[subject] = new(stamp)
	c.shared.stamps = nil
}

// subjectSnapshot returns the roll-outs, inventories and stamps. It copies each of the three only if it has changed.
func (c *Core) subjectSnapshot() Saved {
	s := &c.shared
	if s.Rollouts == nil {
		s.Rollouts = slices.Grow(s.Rollouts, len(c.rollouts))
		for _, subject := range c.subjects() {
			s.Rollouts = append(s.Rollouts, *c.rollouts[subject])
		}
		s.Rollouts = slices.Clip(s.Rollouts)
	}
	if s.Inventories == nil {
		s.Inventories = maps.Clone(c.inventories)
	}
	if s.stamps == nil {
		s.stamps = maps.Clone(c.stamps)
	}
	return *s
}

// hasSameStamp reports whether a subject is known to be the same in both states.
func (s *Saved) hasSameStamp(other *Saved, subject Subject) bool {
	own := s.stamps[subject]
	return own != nil && own == other.stamps[subject]
}
