package cluster

import (
	"slices"

	"github.com/supvisors/supvisors/internal/process"
)

// longPendingList is the length of Modes.PendingStarts above which peers receive only the removed entries.
// Sending the whole list after each start would cause quadratic traffic.
const longOwed = 2 * maxTurns

// collectPendingStarts returns the processes that the local node has yet to start. An application that
// DISTRIBUTION is starting appears as its placeholder. Each returned process is marked with a new pendingRound.
func (c *Core) owed() (procs []*proc) {
	c.round++
	procs = slices.Grow(procs, len(c.owing))
	add := func(p *proc) {
		if p.round != c.round {
			p.round = c.round
			procs = append(procs, p)
		}
	}
	for _, l := range c.lost {
		if l.owed {
			add(l.proc)
		}
	}
	for _, r := range c.afterStop {
		if r.proc != nil {
			add(r.proc)
			continue
		}
		for _, p := range r.app.sequenced() {
			add(p)
		}
	}
	if !c.starter.busy() {
		return procs
	}
	for j := range c.starter.jobs() {
		for cmd := range j.commands() {
			switch {
			case cmd.cause.Why == BySequence:
				add(j.app.rest)
			case !cmd.begun:
				add(cmd.proc)
			}
		}
	}
	return procs
}

func (c *Core) owedNames() []process.Namespec { return namesOf(c.owed()) }

func namesOf(procs []*proc) (names []process.Namespec) {
	names = slices.Grow(names, len(procs))
	for _, p := range procs {
		names = append(names, p.ns)
	}
	return names
}

// updatePendingStarts returns the new value of Modes.PendingStarts, given the value that was last shared. A
// long list that has only lost entries keeps its order, so that the change can be sent as Delta.ResolvedStarts.
func (c *Core) owedAfter(told []process.Namespec) []process.Namespec {
	procs := c.owed()
	paid := func(p *proc) bool { return p.round != c.round }
	if len(told) > longOwed && len(told) == len(c.owing) {
		c.owing = slices.DeleteFunc(c.owing, paid)
		if len(c.owing) == len(procs) {
			if len(procs) == len(told) {
				return told
			}
			return namesOf(c.owing)
		}
	}
	c.owing = procs
	return namesOf(procs)
}

// resolvedStarts returns the entries that were removed from a long list of pending starts. It returns nil if
// the whole list should be sent: the list is short, has lost many entries, or has changed in another way.
func paidOf(before, after []process.Namespec) (paid []process.Namespec) {
	if len(after) <= longOwed {
		return nil
	}
	for _, ns := range before {
		if len(after) > 0 && after[0] == ns {
			after = after[1:]
			continue
		}
		paid = append(paid, ns)
		if len(paid) > longOwed {
			return nil
		}
	}
	if len(after) > 0 {
		return nil
	}
	return paid
}
