package rollout

import (
	"maps"
	"reflect"
	"slices"
)

// A node stores its state in two parts: a checkpoint with all subjects, and the Changes since then. A daemon that
// finds the changes damaged starts from the checkpoint alone, so this file also decides what it must not lack.

// Changes is the difference between a checkpoint and a later state.
type Changes struct {
	// Saved is the later state without the roll-outs and inventories that are the same in the checkpoint.
	Saved
	// Dropped lists the subjects that have a roll-out only in the checkpoint.
	Dropped []Subject `json:"dropped,omitempty"`
}

// ChangesSince returns the difference between a checkpoint and s.
func (s Saved) ChangesSince(checkpoint Saved) Changes {
	changes := Changes{Saved: s}
	changes.Rollouts = nil
	changes.stamps = nil
	changes.Inventories = map[Subject]Inventory{}
	unmatched := make(map[Subject]*Rollout, len(checkpoint.Rollouts))
	for i := range checkpoint.Rollouts {
		unmatched[checkpoint.Rollouts[i].Subject] = &checkpoint.Rollouts[i]
	}
	for i := range s.Rollouts {
		r := &s.Rollouts[i]
		if !s.hasSameStamp(&checkpoint, r.Subject) && !reflect.DeepEqual(r, unmatched[r.Subject]) {
			changes.Rollouts = append(changes.Rollouts, *r)
		}
		delete(unmatched, r.Subject)
	}
	changes.Dropped = slices.Sorted(maps.Keys(unmatched))
	for subject := range s.Inventories {
		if s.hasSameStamp(&checkpoint, subject) {
			continue
		}
		h := s.Inventories[subject]
		if old, isKnown := checkpoint.Inventories[subject]; !isKnown || !reflect.DeepEqual(old, h) {
			changes.Inventories[subject] = h
		}
	}
	return changes
}

// Apply returns the state that results from the changes to a checkpoint.
func (c Changes) Apply(checkpoint Saved) Saved {
	s := c.Saved
	kept := slices.DeleteFunc(slices.Clone(checkpoint.Rollouts), func(r Rollout) bool {
		return slices.Contains(c.Dropped, r.Subject)
	})
	s.Rollouts = replaceRollouts(kept, c.Rollouts)
	s.Inventories = map[Subject]Inventory{}
	maps.Copy(s.Inventories, checkpoint.Inventories)
	maps.Copy(s.Inventories, c.Inventories)
	return s
}

// Outdate reports whether the changes need a new checkpoint, because a daemon that starts from the given one would undo
// the result of a roll-out, delete a kept version, or repeat a command that must run once. Otherwise that daemon
// at most withdraws a version whose roll-out has not ended. An ordinary deploy needs one checkpoint, at its end.
func (c Changes) Outdate(checkpoint Saved) bool {
	if len(c.Dropped) > 0 || c.Identity != checkpoint.Identity || c.Move.ID != checkpoint.Move.ID ||
		slices.ContainsFunc(c.Migrations, func(m Migration) bool { return !slices.Contains(checkpoint.Migrations, m) }) {
		return true
	}
	for _, r := range c.Rollouts {
		if r.outdates(checkpoint.rolloutOf(r.Subject)) {
			return true
		}
	}
	for subject, h := range c.Inventories {
		r := c.rolloutOf(subject)
		if r.Phase == 0 {
			r = checkpoint.rolloutOf(subject)
		}
		if h.outdates(checkpoint.Inventories[subject], r) {
			return true
		}
	}
	return false
}

// rolloutOf returns the roll-out of a subject, which is zero if there is none.
func (s Saved) rolloutOf(subject Subject) *Rollout {
	if at := indexOf(s.Rollouts, subject); at >= 0 {
		return &s.Rollouts[at]
	}
	return &Rollout{}
}

// outdates is Changes.Outdate for a roll-out that has changed.
func (r *Rollout) outdates(old *Rollout) bool {
	switch {
	case r.Phase.Ended(), !slices.Equal(r.Displaced, old.Displaced):
		return true
	case r.completeID() == old.completeID():
		return r.commandClock() != old.commandClock()
	}
	// The commit can wait for the end if the version in the checkpoint is the replaced one, which no node prunes.
	return r.Phase < Committing || r.FromID != old.completeID() || r.From.Number == 0 || r.To.Replaces != r.From.Number
}

// outdates is Changes.Outdate for an inventory that has changed. r is the latest roll-out of its subject.
func (h Inventory) outdates(old Inventory, r *Rollout) bool {
	runsOnce := h.Report.Phase == Migrating || h.Report.Stage == Finishing
	isNewTask := h.Report.Rollout != old.Report.Rollout || h.Report.Phase != old.Report.Phase ||
		h.Report.Stage != old.Report.Stage
	if runsOnce && isNewTask || h.Displacement != old.Displacement {
		return true
	}
	// A daemon repairs an installed app that has another version on disk. Otherwise it must know of the switch.
	isRepaired := r.Subject.Kind() == App && old.Committed.Number > 0
	if !isRepaired && (!h.InUse().Is(old.InUse()) || h.Unsure != old.Unsure) {
		return true
	}
	if r.Phase == Committing || r.Phase == Launching {
		return false
	}
	isNew := func(v Version) bool { return !slices.ContainsFunc(old.Retained, v.Is) }
	return !h.Committed.Is(old.Committed) || slices.ContainsFunc(h.Retained, isNew)
}
