package cluster

import (
	"cmp"
	"slices"
	"time"

	"github.com/supvisors/supvisors/internal/cluster/plan"
	"github.com/supvisors/supvisors/internal/process"
)

// This file has what the start jobs and the stop jobs of a node share.

// tickPeriod is the interval of Supervisor's TICK_5 event. Supvisors measures its timeouts in these ticks.
const tickPeriod = 5 * time.Second

// orderMargin is the timeout for the first event after an order. It is also added to startsecs and
// stopwaitsecs. Supvisors allows the same two ticks.
const orderMargin = 2 * tickPeriod

// noDeadline is the zero time, which as a deadline means that there is no timeout.
var noDeadline time.Time

// delivery tracks the order of one start or stop.
type delivery struct {
	// node is the target node. For a start, it is nil until a node has been chosen.
	node *node
	// isQueued is true while the order waits for a free slot on its node. See acquireOrderSlot.
	isQueued bool
	// minTerm is the election term for which a queued order waits after it was refused. It is not saved, because
	// another refusal sets it again.
	minTerm uint64
	// deadline is when the wait for the next process event times out. Zero means no timeout.
	deadline time.Time
}

func (d *delivery) isOverdue(now time.Time) bool {
	return !d.deadline.IsZero() && !d.deadline.After(now)
}

// describeTimeout returns Supvisors' message for an event that has not arrived.
func describeTimeout(expected process.State) string {
	return "process " + expected.String() + " event not received in time"
}

// eachDelivery calls f for the starts and the stops that are in progress.
func (c *Core) eachDelivery(f func(*delivery)) {
	for t := range c.starter.tickets() {
		if t.IsUnderWay {
			f(&t.delivery)
		}
	}
	for _, j := range c.stopper.jobs {
		for _, s := range j.current {
			f(&s.delivery)
		}
	}
}

func (c *Core) hasJobs() bool { return c.starter.isBusy() || c.stopper.isBusy() || c.failures.isBusy() }

// hasJob reports whether the local node is starting or stopping processes of an application.
func (c *Core) hasJob(app *application) bool { return app.startJob.isActive() || app.stopJob != nil }

// jobNames returns the sorted names of the applications for which this node has jobs.
func (c *Core) jobNames() (names []string) {
	for _, j := range c.starter.jobs {
		if j.isActive() {
			names = append(names, j.app.name)
		}
	}
	for _, j := range c.stopper.jobs {
		names = append(names, j.app.name)
	}
	slices.Sort(names)
	return slices.Compact(names)
}

// runJobs handles expired deadlines, and then advances all jobs until they have to wait for events.
func (c *Core) runJobs() {
	c.expireStarts()
	c.expireStops()
	c.resumeUnlockedStops()
	c.resumeQueuedOrders()
	for len(c.starter.jobs)+len(c.starter.recent)+len(c.stopper.jobs)+len(c.failures.open) > 0 || c.failures.isBusy() {
		c.abortBlockedStarts()
		c.resolveDoubleStarts()
		c.triggerFailures()
		if !c.advanceStops() && !c.advanceStarts() {
			return
		}
	}
}

// notifyJobs passes a change of a process on a node to the starts and stops in progress. It reports whether the change
// made a start fail.
func (c *Core) notifyJobs(p *proc, n *node) (failed bool) {
	switch t := p.ticket; {
	case t == nil:
	case t.IsUnderWay && t.node == n:
		failed = c.updateStart(t)
	case !t.IsUnderWay && t.isStarting() && p.runsOn(n) && c.hasPeerTicket(p, isAnyTicket):
		// One run serves the tickets of all nodes, so that a step does not run once for each.
		c.followRun(t)
	}
	if j := p.app.stopJob; j != nil {
		j.current = slices.DeleteFunc(j.current, func(s *stop) bool { return s.proc == p && s.node == n && c.updateStop(s) })
	}
	c.stopLateStart(p, n)
	return failed
}

// loseOrders ends the starts and stops in progress on a node, because that node or its process is gone and no event
// will arrive. If only is not nil, the other processes are not affected. This counts as a starting failure and not as a
// running failure. However, if the start was repairing a running failure, that failure is recorded again.
func (c *Core) loseOrders(n *node, only *proc) {
	isLost := func(p *proc, d *delivery) bool { return d.node == n && (only == nil || p == only) }
	for _, t := range c.starter.find(func(t *ticket) bool { return t.IsUnderWay && isLost(t.proc, &t.delivery) }) {
		c.endTicket(t)
		c.clearLoss(t.proc)
		if t.cause.Kind == ByFailure && t.Kind != plan.Step {
			c.recordLoss(t.proc)
		} else {
			c.applyStartingFailure(t)
		}
	}
	for _, s := range c.stopper.findCurrent(func(s *stop) bool { return isLost(s.proc, &s.delivery) }) {
		s.end()
		c.clearLoss(s.proc)
	}
}

// loseJobs relocates or ends the starts and stops on lost nodes. It then drops the losses that jobs already
// cover: processes that are about to start on any node, or that were about to stop on a lost node. A stop on
// another node does not cover a loss, because it may concern only a duplicate.
func (c *Core) loseJobs(gone []*node) {
	for _, n := range gone {
		c.markSurplusStarts(n)
		c.releasePins()
		c.moveTogether(n)
		c.relocateStarts(n)
		c.loseOrders(n, nil)
		c.forgetTriedSteps()
	}
	if len(c.lost) == 0 {
		return
	}
	for _, j := range c.starter.jobs {
		c.repeatLostStarts(j)
	}
	for t := range c.starter.tickets() {
		// An automatic ticket may wait for other applications much longer than a failover would.
		if t.isActive() && (t.HasBegun || !t.IsCold()) {
			c.clearFailure(t.proc)
		}
	}
	for _, j := range c.stopper.jobs {
		for s := range j.stops() {
			if slices.Contains(gone, s.node) {
				c.clearLoss(s.proc)
			}
		}
	}
}

// forgetTriedSteps lets the jobs run their steps again, because the effect of a step, such as a mount, may have been
// lost with a node.
func (c *Core) forgetTriedSteps() {
	for _, j := range c.starter.jobs {
		j.tried = matching(j.tried, func(name process.Namespec) bool {
			p := c.find(name)
			return p != nil && p.state.IsRunning()
		})
	}
}

// matching returns the elements for which f is true in a new slice, so the caller may modify list while
// iterating over the result.
func matching[T any](list []T, f func(T) bool) (found []T) {
	for _, v := range list {
		if f(v) {
			found = append(found, v)
		}
	}
	return found
}

func sortedKeys[K cmp.Ordered, V any](m map[K]V) []K {
	if len(m) == 0 {
		return nil
	}
	keys := make([]K, 0, len(m))
	for k := range m {
		keys = append(keys, k)
	}
	slices.Sort(keys)
	return keys
}
