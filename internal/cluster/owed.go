package cluster

import (
	"slices"

	"github.com/supvisors/supvisors/internal/process"
)

// longOwed is the length above which the peers are told only what has left the list Owed. The whole list at each start would grow with the square of its length.
const longOwed = 2 * maxTurns

// owed returns the processes that are to be started when other jobs have ended, and the applications that a distribution starts, without a
// process. It marks them with a new round.
func (c *Core) owed() (procs []*proc) {
	c.round++
	procs = slices.Grow(procs, len(c.owing))
	add := func(p *proc) {
		if p.round != c.round {
			p.round, procs = c.round, append(procs, p)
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

// owedAfter returns the list Owed of this node, which was told. A long one that has only become shorter keeps its order.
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

// paidOf returns what has left a long list, nil if that is not all that has changed.
func paidOf(before, after []process.Namespec) (paid []process.Namespec) {
	if len(after) <= longOwed {
		return nil
	}
	for _, ns := range before {
		if len(after) > 0 && after[0] == ns {
			after = after[1:]
		} else if paid = append(paid, ns); len(paid) > longOwed {
			return nil
		}
	}
	if len(after) > 0 {
		return nil
	}
	return paid
}
