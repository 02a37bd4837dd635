package cluster

import (
	"slices"
	"time"

	"github.com/supvisors/supvisors/rules"
)

// A user's "stop all" holds only while the daemon that received it runs, unless that daemon has restore_state. Afterwards
// the processes fail over as if they had run until then, but not to a node on which another "stop all" holds. While
// there is no other node for a process, it stays stopped. A crash ends the run too, but the next daemon keeps the stops
// on its own node.
//
// A start that is pending at a "stop all" does not happen on that node. It goes to another node if it can, and is
// stopped with the rest otherwise.

// LocalStopOfAll reports a new value for Modes.HoldsStopOfAll.
type LocalStopOfAll struct{ Holds bool }

func (LocalStopOfAll) event() {}

// hasRunEnded reports whether the run of a node with the given epoch is over or lost. n may be nil.
func (n *node) hasRunEnded(epoch string) bool {
	return n == nil || n.state != InstanceChecking && n.epoch != epoch && n.silentEpoch != epoch
}

// holdsStopOfAllFilter rejects a node on which a "stop all" holds.
func holdsStopOfAllFilter(n *node) string {
	if n.modes.HoldsStopOfAll {
		return "a user has stopped all its processes"
	}
	return ""
}

// noteStopOfAll brings stopOfAllAt up to date with the Modes of the node.
func (n *node) noteStopOfAll(now time.Time) {
	switch {
	case !n.modes.HoldsStopOfAll:
		n.stopOfAllAt = time.Time{}
	case n.stopOfAllAt.IsZero():
		n.stopOfAllAt = now
	}
}

// canStartOnlyHere reports whether the pending start of a process has no other node to go to after a local "stop all".
func (c *Core) canStartOnlyHere(p *proc) bool {
	nodes := c.eligibleNodes(p)
	if !slices.Contains(nodes, c.self) {
		return false
	}
	if p.app.staysTogether() && slices.ContainsFunc(p.app.procs, func(p *proc) bool { return p.runsOn(c.self) }) {
		return true
	}
	filters := []filter{c.runningFilter, configuredFilter(p), holdsStopOfAllFilter}
	return !slices.ContainsFunc(nodes, func(n *node) bool { return n != c.self && firstRejection(n, filters) == "" })
}

// stopOfAllFilter keeps starts away from the nodes that have got a "stop all" since their tickets were issued. It keeps
// the automatic starts of processes that have left a "stop all" away from all nodes on which another one holds.
func (c *Core) stopOfAllFilter(tickets ...*ticket) filter {
	hasLeft := func(t *ticket) bool { return !t.isForClient() && c.records.byName[t.Process].HasLeftStopOfAll }
	if slices.ContainsFunc(tickets, hasLeft) {
		return holdsStopOfAllFilter
	}
	return func(n *node) string {
		if slices.ContainsFunc(tickets, func(t *ticket) bool { return t.issuedAt.Before(n.stopOfAllAt) }) {
			return holdsStopOfAllFilter(n)
		}
		return ""
	}
}

// releaseStopsOfAll lets the Master end the stops of managed processes that have outlived their node's run.
func (c *Core) releaseStopsOfAll() {
	if len(c.records.held) == 0 || !c.isActingMaster() {
		return
	}
	isHeld := func(p *proc) bool { return c.isStoppedByUser(p) && c.findStopRecord(p).StopOfAll != "" }
	c.records.held = slices.DeleteFunc(c.records.held, func(name string) bool {
		app := c.byApp[name]
		if app == nil {
			return false
		}
		for _, p := range matching(app.procs, isHeld) {
			c.releaseStopOfAll(p)
		}
		return !slices.ContainsFunc(app.procs, isHeld)
	})
	c.shareRecords()
}

func (c *Core) releaseStopOfAll(p *proc) {
	stop := c.findStopRecord(p)
	holder := c.byID[stop.Node]
	filters := []filter{c.runningFilter, configuredFilter(p), holdsStopOfAllFilter}
	accepts := func(n *node) bool {
		isStillStopped := n == holder && n.modes.FollowsKill
		return firstRejection(n, filters) == "" && !isStillStopped && !n.modes.mayHideStopOfAll()
	}
	if !holder.hasRunEnded(stop.StopOfAll) || !slices.ContainsFunc(c.eligibleNodes(p), accepts) {
		return
	}
	c.log(Info, "process %s should run again, because the daemon that got the command stop all has ended", p.ns)
	r := c.newAmendment(p, IntentRun)
	r.HasLeftStopOfAll = true
	c.publishRecord(r)
	p.downtime.WasStopped = false
	strategy := p.rules.RunningFailure
	switch {
	case holder != nil && accepts(holder):
		c.markDue(p)
	case strategy == rules.RunningFailureRestartProcess, strategy == rules.RunningFailureRestartApplication:
		c.recordLoss(p) // The other strategies would stop something because of a process that a user had stopped.
	}
}
