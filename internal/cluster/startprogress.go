package cluster

import (
	"slices"
	"time"

	"github.com/supvisors/supvisors/internal/cluster/plan"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/rules"
)

// This file follows a ticket from its order until the process is ready, and applies the starting failure strategy.

// updateStart advances a ticket after its process has changed on its node. It reports whether this attempt has ended
// without success, even if the ticket stays for another attempt.
func (c *Core) updateStart(t *ticket) (failed bool) {
	t.followOwner()
	t.followRemainingCopy()
	p, info := t.proc, t.proc.infos[t.node]
	t.IsUnderWay = true
	t.hasStarted = true
	t.isQueued = false
	if t.isWithdrawn {
		c.withdrawForUser(t)
		return false
	}
	switch info.State {
	case process.Starting, process.Backoff:
		t.deadline = c.now.Add(info.startTime() + orderMargin)
		if info.WaitsForOthers {
			t.deadline = c.exitDeadline()
		}
		if p.waitsForLease(t.node) {
			t.deadline = noDeadline
		}
		return false
	case process.Running:
		if p.rules.WaitExit && !t.ignoresExit {
			t.deadline = c.exitDeadline()
			return false
		}
	case process.Exited:
		failed = !p.rules.WaitExit || !info.Expected
	case process.Stopping:
		// A retry has to wait for STOPPED, so that the process never runs twice.
		t.deadline = c.now.Add(info.stopTime() + orderMargin)
		return false
	case process.Stopped:
		if c.survivesStop(t, info) {
			return true
		}
		failed = true
	default:
		if info.EndsWithNode || info.State == process.Fatal {
			c.retryOnOtherNode(t, info.failureReason())
			return true
		}
		failed = true
	}
	c.endTicket(t)
	if failed {
		c.log(Warn, "process %s did not start on %s: it is %s", p.ns, t.node, info.State)
		c.applyStartingFailure(t)
	} else {
		p.app.startJob.started = append(p.app.startJob.started, t)
		c.watchForDoubleStart(t)
	}
	return failed
}

// survivesStop keeps the ticket of a process that has stopped, if that stop is a part of a shutdown, a restart, an
// update or a drain. It reports whether that is the case.
func (c *Core) survivesStop(t *ticket, info *ProcessInfo) bool {
	isReplaced := c.isUpdating(t.proc.app) && info.Origin != OriginCluster
	isRestartedByPeer := c.hasPeerTicket(t.proc, func(other plan.Ticket) bool { return other.IsRepair })
	switch {
	case info.EndsWithNode:
		c.retryOnOtherNode(t, info.failureReason())
	case info.WillRestart:
		t.deadline = c.now.Add(info.startTime() + orderMargin)
	case isReplaced || isRestartedByPeer:
		t.returnToWaiting()
		t.IsInterrupted = true
	default:
		return false
	}
	return true
}

// exitDeadline returns the deadline for a start that waits for a wait_exit program or for dependencies.
func (c *Core) exitDeadline() time.Time {
	if c.cfg.WaitExitLimit > 0 {
		return c.now.Add(c.cfg.WaitExitLimit)
	}
	return noDeadline
}

// expireStarts ends the tickets whose deadline has passed.
func (c *Core) expireStarts() {
	for _, t := range c.starter.find(func(t *ticket) bool { return t.isOverdue(c.now) }) {
		if info := t.waitingInfo(); info != nil {
			c.endWait(t, info.Waiting)
			continue
		}
		expected := t.expectedState()
		c.log(Warn, "process %s on %s: no %s event in time", t.Process, t.node, expected)
		c.failStart(t, describeTimeout(expected))
	}
}

// expectedState returns the process state that a ticket is waiting for.
func (t *ticket) expectedState() process.State {
	switch info := t.proc.infos[t.node]; {
	case info == nil:
	case info.State == process.Running:
		return process.Exited
	case info.State == process.Starting || info.State == process.Backoff:
		return process.Running
	}
	return process.Starting
}

// failStart handles an order that was refused or has timed out. The start is retried on another node if it never began,
// and otherwise forces the state FATAL unless the process is RUNNING. It does not count as failed if the process is
// already up on another node.
func (c *Core) failStart(t *ticket, reason string) {
	p := t.proc
	switch {
	case p.state.IsRunning() && !p.runsOn(t.node):
		c.endTicket(t)
	case !t.hasStarted:
		c.retryOnOtherNode(t, reason)
	default:
		c.endTicket(t)
		if p.state != process.Running {
			c.forceState(p, process.Fatal, reason)
		}
		c.applyStartingFailure(t)
	}
}

// abortBlockedStarts ends the tickets that wait for a dependency which cannot become ready, unless that dependency is
// being started right now. A start or a retry that awaits its turn does not help, because it may come after the waiting
// one. Tickets in a dependency cycle end too; such a cycle can span nodes, so no single configuration reveals it. The
// processes themselves keep waiting on their nodes.
func (c *Core) abortBlockedStarts() {
	waiting := c.starter.find(func(t *ticket) bool { return t.waitingInfo() != nil })
	if len(waiting) == 0 {
		return
	}
	// Collect the current starts once, before any ticket ends.
	isUnderWay := map[string]bool{}
	for t := range c.starter.tickets() {
		awaitsItsTurn := t.verdict.Reason == plan.AwaitsEarlier || t.verdict.Reason == plan.AwaitsApplication
		isUnderWay[t.Process.String()] = t.IsUnderWay || (t.IsRetry && !awaitsItsTurn)
	}
	for _, t := range waiting {
		if info := t.waitingInfo(); info.BlockedBy != "" && !isUnderWay[info.BlockedBy] {
			c.endWait(t, info.BlockedBy)
		} else if c.hasWaitCycle(t.proc, map[*proc]bool{}) {
			c.endWait(t, info.Waiting+", which is a dependency cycle")
		}
	}
}

// hasWaitCycle reports whether p waits, directly or indirectly, for processes that wait for each other. The map
// seen holds the visited processes, with the value true for those on the current search path.
func (c *Core) hasWaitCycle(p *proc, seen map[*proc]bool) bool {
	if above, known := seen[p]; known {
		return above
	}
	seen[p] = true
	for _, info := range p.infos {
		if info.State != process.Starting || !info.WaitsForOthers {
			continue
		}
		for _, name := range info.Awaited.Names() {
			if next := c.find(process.ParseNamespec(name)); next != nil && c.hasWaitCycle(next, seen) {
				return true
			}
		}
	}
	seen[p] = false
	return false
}

// waitingInfo returns the status of the ticket's process if that process is waiting for a dependency, a lease
// or an address. Otherwise it returns nil.
func (t *ticket) waitingInfo() *ProcessInfo {
	if !t.hasStarted {
		return nil
	}
	if info := t.proc.infos[t.node]; info != nil && info.WaitsForOthers {
		return info
	}
	return nil
}

// endWait ends a ticket whose process keeps waiting on its node. The process keeps its real state and is not forced to
// FATAL.
func (c *Core) endWait(t *ticket, missing string) {
	p := t.proc
	c.log(Warn, "process %s on %s waits for %s", p.ns, t.node, missing)
	c.endTicket(t)
	// The strategy STOP still applies if a dependency fails: it stops the waiting process too.
	isStopped := p.rules.StartingFailure == rules.StartingFailureStop && p.infos[t.node].Awaited != ""
	switch {
	case !p.holdsUpSequence():
	case isStopped:
		c.applyStartingFailure(t)
	default:
		c.log(Warn, "application %s: start aborted, %s is required and is not ready; the start continues when that "+
			"process is ready", p.app.name, p.ns)
		c.deferRest(t)
	}
}

// holdsUpSequence reports whether the processes after p must not start without it.
func (p *proc) holdsUpSequence() bool {
	return p.rules.Required && p.rules.StartingFailure != rules.StartingFailureContinue
}

// precedesRunning reports whether another process of the application is up, and comes after p in the start sequence.
func (p *proc) precedesRunning(other *proc) bool {
	return other.rules.StartSequence > p.rules.StartSequence && other.state.IsRunning()
}

// applyStartingFailure applies the starting_failure_strategy of a required process, whose ticket has ended.
func (c *Core) applyStartingFailure(t *ticket) {
	p, later := t.proc, waitingAfter(t)
	// The later processes may find another host; see applyHostStepFailure.
	if !p.holdsUpSequence() || p.isHostStep() {
		return
	}
	stops := p.rules.StartingFailure == rules.StartingFailureStop
	if t.IsRepeat && c.describeProcess(p).IsPinnedStep() {
		// The step has failed to prepare its host. Repairs can use other hosts, and the running processes continue
		// unless a sequence has waited for the step.
		later = matching(later, func(other *ticket) bool { return other.IsCold() })
		stops = stops && len(later) > 0
		if t.Kind == plan.Step && len(later) == 0 {
			return
		}
	}
	// A roll-out whose step has failed is rolled back, so the programs that it has not restarted yet keep serving.
	isForRollout := t.Kind == plan.Rollout || t.Kind.IsRequest() && t.cause.Kind == ByRollout
	if isForRollout && p.isStep() && slices.ContainsFunc(p.app.procs, p.precedesRunning) {
		stops = false
	}
	if stops {
		c.log(Warn, "application %s: stop requested, %s is required and did not start", p.app.name, p.ns)
		p.app.startJob.stopAfter = true
	} else {
		c.log(Warn, "application %s: start aborted, %s is required and did not start", p.app.name, p.ns)
	}
	c.haltTickets(later, p)
}

// A required process may wait indefinitely for a lease, an address or a dependency. Neither a client nor the later
// applications should wait that long, so the rest of its sequence is recorded as IntentDeferred, and the tickets end.
// The Master issues new ones when the process is ready.

// deferRest defers the tickets after one that has ended.
func (c *Core) deferRest(t *ticket) {
	later := waitingAfter(t)
	c.deferStarts(later)
	c.haltTickets(later, t.proc)
}

func (c *Core) deferStarts(tickets []*ticket) {
	for _, t := range tickets {
		// The start that needs a repeated step asks for that step again.
		p := t.proc
		if !t.IsRepeat && p.ownState().IsStopped() && p.app.rules.Managed && !p.isJob() && !c.isStoppedByUser(p) {
			c.amendRecord(p, IntentDeferred)
		}
	}
}

// isUpdating reports whether any node is adding or replacing processes of an application.
func (c *Core) isUpdating(app *application) bool {
	return slices.ContainsFunc(c.runningNodes(), func(n *node) bool { return slices.Contains(n.modes.Updating, app.name) })
}
