package cluster

import (
	"slices"
	"time"

	"github.com/supvisors/supvisors/internal/process"
)

// A stop or a restart that is meant for every copy ends each run that began before it, also on a node that was out of
// reach. No clocks of two hosts are compared for that. Each run has a stamp, which is the clock of the latest record that
// was known when it began, and it is outdated if a record has a greater LastStop.
//
//   - A node refuses an order for a run that would be outdated from the beginning.
//   - A node stops its outdated run if the process should stay stopped.
//   - If the process should run, the Master stops an outdated run only once a later one is up.

// endingRuns returns the record of a command that ends all earlier runs.
func (r Record) endingRuns() Record {
	r.LastStop = r.Clock
	return r
}

// latestClock returns the clock of the latest record that covers a process. It is never 0.
func (c *Core) latestClock(p *proc) int64 {
	return max(1, c.records.byName[p.ns].Clock, c.records.byName[p.app.placeholder.ns].Clock)
}

// lastStop returns the clock of the latest command that has ended all runs of a process, or 0.
func (c *Core) lastStop(p *proc) int64 {
	return max(c.records.byName[p.ns].LastStop, c.records.byName[p.app.placeholder.ns].LastStop)
}

// admitStart reports whether the local node may carry out the order for a start, and notes the stamp of the new run.
func (c *Core) admitStart(o Order) bool {
	p := c.find(o.Namespec)
	if p == nil {
		return true
	}
	if o.Stamp != 0 && o.Stamp < c.lastStop(p) && c.isStoppedByUser(p) {
		return false
	}
	if p.infos[c.self].isDown() {
		p.ordered = orderedRun{stamp: max(o.Stamp, c.latestClock(p)), until: c.now.Add(tickPeriod)}
	}
	return true
}

// An orderedRun is the run that an accepted order is about to begin on the local node. The core does not learn whether
// the order has failed, so the value ends with the next status of the process, or after a while.
type orderedRun struct {
	stamp int64
	until time.Time
}

// isOrdered reports whether a run that begins on the local node now is due to an order.
func (c *Core) isOrdered(p *proc) bool { return c.now.Before(p.ordered.until) }

// nextStamp returns the stamp for a run that begins on the local node now.
func (c *Core) nextStamp(p *proc) int64 {
	if c.isOrdered(p) {
		return p.ordered.stamp
	}
	return c.latestClock(p)
}

// stampRun returns the Stamp for the new status of a local process. An automatic restart continues the run.
func (c *Core) stampRun(p *proc, old, info *ProcessInfo) int64 {
	switch {
	case !p.isManaged():
		return 0
	case info.isSameStart(old):
		return old.Stamp
	}
	return c.nextStamp(p)
}

// owesStop reports whether the local node has an outdated run of a process that should stay stopped. Without
// restore_state, a stop from before the daemon's start does not count: if the node did not know of it, then it has
// booted alone or has applied autostart=true, and it may have forgotten a later start.
func (c *Core) owesStop(p *proc) bool {
	info := p.infos[c.self]
	if info == nil || !info.State.IsRunning() || !c.isStoppedByUser(p) || info.Stamp >= c.lastStop(p) {
		return false
	}
	bootedAt := c.wallNow() - seconds(c.now.Sub(c.start))
	return c.cfg.RestoresState || c.lastStop(p) > int64(bootedAt*1e6)
}

// stopOutdatedRuns carries out the stops that have not reached the local node. It leaves an application to a node that
// is working on it, which keeps the stop_sequence.
func (c *Core) stopOutdatedRuns() {
	if c.records.reviewAt.IsZero() || !c.state().hasActiveMaster() {
		return
	}
	for _, app := range c.apps {
		isPending := func(l loss) bool { return l.isPendingStop && l.proc.app == app }
		isStopping := func(n *node) bool { return n.modes.Stopping && n.runsJobFor(app) }
		outdated := matching(app.procs, c.owesStop)
		if len(outdated) == 0 || slices.ContainsFunc(c.runningNodes(), isStopping) || slices.ContainsFunc(c.lost, isPending) {
			continue
		}
		for _, p := range outdated {
			c.log(Warn, "process %s: stopping it, because this node had missed a user's stop", p.ns)
			c.stopProcess(p, []*node{c.self}, false, Cause{Kind: ByRequest})
		}
	}
}

// replacedCopies returns the nodes with an outdated run of a process, provided that a later run is RUNNING.
func (c *Core) replacedCopies(p *proc) []*node {
	isOutdated := func(n *node) bool { return p.infos[n].Stamp != 0 && p.infos[n].Stamp < c.lastStop(p) }
	isReplacement := func(n *node) bool { return p.infos[n].Stamp >= c.lastStop(p) && p.infos[n].State == process.Running }
	if up := p.upNodes(); slices.ContainsFunc(up, isReplacement) {
		return matching(up, isOutdated)
	}
	return nil
}
