package cluster

import (
	"slices"

	"github.com/supvisors/supvisors/internal/process"
)

// pendingStartNames returns the processes that the local node has yet to start. An application that
// DISTRIBUTION is starting appears as its placeholder.
func (c *Core) pendingStartNames() (names []process.Namespec) {
	c.pendingRound++
	add := func(p *proc) {
		if p.pendingRound != c.pendingRound {
			p.pendingRound = c.pendingRound
			names = append(names, p.ns)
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
		return names
	}
	names = slices.Grow(names, len(c.sharedModes.PendingStarts))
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
	return names
}
