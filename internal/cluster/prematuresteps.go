package cluster

import (
	"slices"

	"github.com/supvisors/supvisors/internal/cluster/plan"
)

// A failed step, such as a migration, normally waits for a user. But the start order continues without a process that
// has no node, so a step can fail only because the host of its database boots late. Such a premature step gets another
// try when that host has arrived.

// noteStepFailure records how many earlier processes were available when a step failed.
func (c *Core) noteStepFailure(p *proc) {
	if p.isStep() && p.app.rules.StartSequence > 0 {
		p.downtime.PredecessorsAtFailure = new(c.countAvailablePredecessors(p))
	}
}

// forgivePrematureSteps marks a failed step of an application as premature if more of its predecessors are available
// now than when the step failed.
func (c *Core) forgivePrematureSteps(app *application) {
	for _, p := range app.procs {
		if then := p.downtime.PredecessorsAtFailure; then != nil && c.countAvailablePredecessors(p) > *then {
			p.downtime.IsPremature = true
			c.touchProcess(p)
		}
	}
}

// countAvailablePredecessors counts the processes that come before p in the start order of the cluster, and that run
// or have a node to run on.
func (c *Core) countAvailablePredecessors(p *proc) (count int) {
	for _, app := range c.apps {
		var earlier []*proc
		if app == p.app {
			earlier = matching(app.procs, p.startsAfter)
		} else if plan.Position(app.rules.StartSequence) < plan.Position(p.app.rules.StartSequence) {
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

// startsAfter reports whether p comes later than q in the start sequence of their application.
func (p *proc) startsAfter(q *proc) bool {
	return q.rules.StartSequence > 0 && q.rules.StartSequence < p.rules.StartSequence
}
