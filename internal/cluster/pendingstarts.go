package cluster

import (
	"slices"

	"github.com/supvisors/supvisors/internal/process"
)

// longPendingList is the length of Modes.PendingStarts above which peers receive only the removed entries.
// Sending the whole list after each start would cause quadratic traffic.
const longPendingList = 2 * maxOrdersInFlight

// collectPendingStarts returns the processes that the local node has yet to start. An application that
// DISTRIBUTION is starting appears as its placeholder. Each returned process is marked with a new pendingRound.
func (c *Core) collectPendingStarts() (procs []*proc) {
	c.pendingRound++
	procs = slices.Grow(procs, len(c.sharedPendingStarts))
	add := func(p *proc) {
		if p.pendingRound != c.pendingRound {
			p.pendingRound = c.pendingRound
			procs = append(procs, p)
		}
	}
	for _, l := range c.lost {
		if l.isPendingStart {
			add(l.proc)
		}
	}
	for _, r := range c.afterStop {
		if r.proc != nil {
			add(r.proc)
			continue
		}
		for _, p := range r.app.sequencedProcs() {
			add(p)
		}
	}
	if !c.starter.isBusy() {
		return procs
	}
	for j := range c.starter.jobs() {
		for cmd := range j.commands() {
			switch {
			case cmd.cause.Kind == BySequence:
				add(j.app.placeholder)
			case !cmd.hasStarted && !cmd.isPreparation:
				add(cmd.proc)
			}
		}
	}
	return procs
}

func (c *Core) pendingStartNames() []process.Namespec { return namesOf(c.collectPendingStarts()) }

func namesOf(procs []*proc) (names []process.Namespec) {
	names = slices.Grow(names, len(procs))
	for _, p := range procs {
		names = append(names, p.ns)
	}
	return names
}

// updatePendingStarts returns the new value of Modes.PendingStarts, given the value that was last shared. A
// long list that has only lost entries keeps its order, so that the change can be sent as Delta.ResolvedStarts.
func (c *Core) updatePendingStarts(shared []process.Namespec) []process.Namespec {
	procs := c.collectPendingStarts()
	resolved := func(p *proc) bool { return p.pendingRound != c.pendingRound }
	if len(shared) > longPendingList && len(shared) == len(c.sharedPendingStarts) {
		c.sharedPendingStarts = slices.DeleteFunc(c.sharedPendingStarts, resolved)
		if len(c.sharedPendingStarts) == len(procs) {
			if len(procs) == len(shared) {
				return shared
			}
			return namesOf(c.sharedPendingStarts)
		}
	}
	c.sharedPendingStarts = procs
	return namesOf(procs)
}

// resolvedStarts returns the entries that were removed from a long list of pending starts. It returns nil if
// the whole list should be sent: the list is short, has lost many entries, or has changed in another way.
func resolvedStarts(before, after []process.Namespec) (resolved []process.Namespec) {
	if len(after) <= longPendingList {
		return nil
	}
	for _, ns := range before {
		if len(after) > 0 && after[0] == ns {
			after = after[1:]
			continue
		}
		resolved = append(resolved, ns)
		if len(resolved) > longPendingList {
			return nil
		}
	}
	if len(after) > 0 {
		return nil
	}
	return resolved
}
