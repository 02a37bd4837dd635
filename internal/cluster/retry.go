package cluster

import (
	"cmp"
	"slices"

	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/rules"
)

// If a start does not bring its program to RUNNING, the cluster retries it on another node until no candidate
// is left. Supvisors tries only one node.

// noResource is the reason that Supvisors gives for a process that no node can take.
const noResource = "No resource available"

// retryOnOtherNode returns a ticket to waiting after its start has failed on its node.
func (c *Core) retryOnOtherNode(t *ticket, reason string) {
	c.log(Warn, "process %s did not start on %s: %s", t.Process, t.node, reason)
	switch {
	case t.followsStep() && t.hasLostItsNode(): // The run has no result to adopt, so the ticket resumes.
	case t.followsStep():
		t.awaitRetryOfStep()
		return
	case t.hasStarted && !t.isOrderedHere: // Another node ordered this start, and is responsible for the retry.
		c.adoptFailure(t)
		return
	}
	t.failedOn.add(t.node, reason)
	t.returnToWaiting()
	t.IsRetry = true
	t.noteChangeCount()
}

// hasLostItsNode reports whether the node of a ticket that is under way is lost, or has stopped the process to shut down.
func (t *ticket) hasLostItsNode() bool {
	info := t.proc.infos[t.node]
	return t.node.state != InstanceRunning || info == nil || info.HasEndedWithNode()
}

// relocateStarts retries on other nodes the starts that were in progress on a lost node, and ends the reservations of
// that node. Supvisors treats such starts as failures instead.
func (c *Core) relocateStarts(gone *node) {
	for _, t := range c.starter.find(func(t *ticket) bool { return t.node == gone }) {
		switch {
		case !t.IsUnderWay:
			t.node = nil
		case t.isOrderedHere || !t.hasStarted || t.followsStep():
			c.clearLoss(t.proc)
			c.retryOnOtherNode(t, "the instance was lost")
		}
	}
}

// markSurplusStarts marks the tickets whose process a lost node may run. If that node is only cut off, it keeps its copy,
// or takes the ticket over and starts one. The tickets that have succeeded count, because they may be repeated.
func (c *Core) markSurplusStarts(gone *node) {
	if gone.shutdown != nil {
		return
	}
	for _, j := range c.starter.jobs {
		for _, t := range slices.Concat(j.tickets, j.started) {
			mayRunThere := t.OnlyOn == gone.id.Nick || slices.Contains(c.eligibleNodes(t.proc), gone)
			t.mayBeSurplus = t.mayBeSurplus || mayRunThere
		}
	}
}

// orderCause returns the cause with which the start of a ticket is ordered. The cluster never stops a user's copy to end
// a conflict, so a start that may turn out to be surplus counts as the cluster's. It stays the user's if the user has
// decided about the copy on the lost node, by overriding its freeze.
func (c *Core) orderCause(t *ticket) Cause {
	if !t.mayBeSurplus || !t.cause.isUser() || !t.proc.isManaged() || t.OverridesFreeze {
		return t.cause
	}
	return Cause{Kind: BySequence}
}

// repeatLostStarts issues again the tickets of a user's job whose processes have since gone down with their node, if
// their strategy is RESTART_PROCESS. Otherwise the sequence would continue and report success without them.
func (c *Core) repeatLostStarts(j *startJob) {
	if j.home != nil || j.stopAfter {
		return
	}
	needsRepeat := func(t *ticket) bool {
		p := t.proc
		mayMove := t.OnlyOn == "" && p.rules.RunningFailure == rules.RunningFailureRestartProcess &&
			p.rules.Partition != rules.Freeze
		isLost := func(l loss) bool { return l.proc == p && l.hasFailed }
		return t.cause.isUser() && mayMove && p.ticket == nil && slices.ContainsFunc(c.lost, isLost) && c.isDesired(p)
	}
	for _, t := range matching(j.started, needsRepeat) {
		switch info := t.proc.infos[t.node]; {
		case t.proc.isDown():
			t.returnToWaiting()
			t.IsRetry = true
		case info != nil && info.State == process.Stopping && info.EndsWithNode:
			// The ticket waits for the end of the stop, and updateStart then returns it to waiting.
			t.isOrderedHere = true
			t.deadline = c.now.Add(info.stopTime() + orderMargin)
		default:
			continue
		}
		t.failedOn = nil
		t.noteChangeCount()
		j.started = without(j.started, t)
		c.starter.recent = without(c.starter.recent, t)
		c.starter.add(t)
	}
}

// giveUpStart ends a start for which no node is left, and shows the process as FATAL with the reasons.
func (c *Core) giveUpStart(t *ticket, rejected rejections) {
	p := t.proc
	c.endTicket(t)
	reason := noResource
	if len(t.failedOn) == 0 {
		c.log(Warn, "process %s: no resource available (%s)", p.ns, rejected)
	} else if p.state == process.Fatal {
		// The process is already FATAL with its own error, as in Supvisors. Only details are added.
		reason = ""
	} else {
		reason = t.failedOn[len(t.failedOn)-1].reason
	}
	if len(rejected) != 1 || len(t.failedOn) == 0 {
		reason += "; " + rejected.explain()
	}
	if reason != "" {
		c.forceState(p, process.Fatal, reason)
	}
	// The start sequence continues when some node passes the takeover_check.
	if t.hasTriedTakeoverCheck() && p.holdsUpSequence() {
		c.deferRest(t)
		return
	}
	c.applyStartingFailure(t)
}

// clearNeedlessFailures is called when a process starts on n. A required step before it may be shown as FATAL because
// its repetition has found no node. If the step has succeeded on n, the application relies on that earlier run, and
// no later start would clear the failure. A step with the step_scope CLUSTER keeps its failure, because that step
// should have run again.
func (c *Core) clearNeedlessFailures(later *proc, n *node) {
	for _, f := range c.self.forced {
		step := c.find(f.Namespec)
		if step == nil || step.app != later.app || f.Reason != noResource {
			continue
		}
		isAwaited := step.isStep() && step.holdsUpSequence() && later.startsAfter(step)
		if isAwaited && step.rules.Scope != rules.ClusterScope && step.infos[n].hasSucceeded() {
			c.clearForcedState(step)
		}
	}
}

// triedFilter rejects the nodes on which the start has already failed, giving the reason for each failure.
func triedFilter(t *ticket) filter {
	return func(n *node) string {
		if i := slices.IndexFunc(t.failedOn, func(r rejection) bool { return r.node == n }); i >= 0 {
			return t.failedOn[i].reason
		}
		return ""
	}
}

// failureReason returns the best available explanation of why the process did not start.
func (p *ProcessInfo) failureReason() string {
	return cmp.Or(p.SpawnErr, p.How, "it is "+p.State.String())
}
