package cluster

import "slices"

// A failed step, such as a migration, normally waits for a user. But the start order continues without a process that
// has no node, so a step can fail only because the host of its database boots late. Such a premature step gets another
// try when that host has arrived.

// noteStepFailure records how many earlier processes were available when a step failed.
func (c *Core) noteStepFailure(p *proc) {
	if p.isStep() && p.app.rules.StartSequence > 0 {
		p.downtime.PredecessorsAtFailure = new(c.countAvailablePredecessors(p))
	}
}

// wasPremature reports whether a process that precedes a step was unavailable when the step failed, and can run now.
func (c *Core) wasPremature(p *proc) bool {
	then := p.downtime.PredecessorsAtFailure
	return then != nil && c.countAvailablePredecessors(p) > *then
}

// countAvailablePredecessors counts the processes that come before p in the start order of the cluster, and that run
// or have a node to run on.
func (c *Core) countAvailablePredecessors(p *proc) (count int) {
	for _, app := range c.apps {
		var earlier []*proc
		if app == p.app {
			earlier = matching(app.procs, p.startsAfter)
		} else if startPosition(app.rules.StartSequence) < startPosition(p.app.rules.StartSequence) {
			earlier = app.sequencedProcs()
		}
		for _, q := range earlier {
			mayRunOn := func(n *node) bool { return c.mayRunOn(q, n) }
			if len(q.running) > 0 || slices.ContainsFunc(c.eligibleNodes(q), mayRunOn) {
				count++
			}
		}
	}
	return count
}
