package cluster

import (
	"slices"

	"github.com/supvisors/supvisors/internal/cluster/plan"
	"github.com/supvisors/supvisors/internal/process"
)

// This file carries out the verdicts of plan.Decide for the tickets of the local node. It has the only code that orders
// the start of a process that is not a replica.

// advanceStarts carries out one round of verdicts. It reports whether anything has changed, so that another round may
// have other verdicts.
func (c *Core) advanceStarts() (hasChanged bool) {
	for _, j := range c.starter.jobs {
		if j.app.stopJob == nil {
			j.endWaitForStop()
		}
	}
	for t := range c.starter.tickets() {
		t.awaitsGrant = false
	}
	c.releasePins()
	needsVerdict := func(t *ticket) bool { return !t.IsUnderWay || c.describeProcess(t.proc).Want == plan.WantStop }
	if c.starter.has(needsVerdict) {
		for _, v := range c.judgeTickets() {
			if t := c.find(v.Process.Name).ticket; t != nil && t.isJudged {
				hasChanged = c.obeyVerdict(t, v) || hasChanged
			}
		}
	}
	return c.finishStartJobs() || hasChanged
}

func (j *startJob) endWaitForStop() {
	for _, t := range j.tickets {
		if t.AwaitsStop {
			t.AwaitsStop = false
			t.noteChangeCount()
		}
	}
}

// obeyVerdict carries out the verdict for a ticket, and reports whether that may change other verdicts.
func (c *Core) obeyVerdict(t *ticket, v plan.Verdict) (hasChanged bool) {
	t.verdict = v
	if v.Act == plan.Withdraw {
		return c.withdrawTicket(t)
	}
	t.stage = stageAdmitted
	switch {
	case v.IsDormant:
		t.stage = stageDormant
	case v.Act == plan.Follow:
		t.beginSequence()
		t.isOrderedHere = t.IsResumed
		c.followRun(t)
		return true
	case v.Act == plan.Start:
		// A follower that is shutting down leaves its retries pending, so that the remaining nodes take them over.
		if t.IsRetry && c.self.shutdown != nil && !c.isMaster() {
			return false
		}
		if c.mayBeTakenOver(t) {
			return false
		}
		if t.OnlyOn == "" && t.proc.app.startJob.isLosingHome() {
			return false
		}
		t.beginSequence()
		c.launch(t, v.Obstacles)
		isAtRest := t.IsUnderWay || t.awaitsGrant
		return !isAtRest || t.proc.ticket != t
	case v.Reason == plan.NeedsStep:
		return c.issueSteps(t, v.Steps)
	case v.IsUnwatched:
		return c.watchBlocker(t, c.find(v.Blocker.Name))
	}
	return false
}

// beginSequence marks the tickets that belong to the sequence of t, which now has its turn among the applications.
func (t *ticket) beginSequence() {
	if t.HasBegun {
		return
	}
	for _, other := range t.proc.app.startJob.tickets {
		isWaiting := other.stage != stageDormant && !other.AwaitsStop
		isInSameSequence := isWaiting && other.BeginsWith(&t.Ticket)
		if other == t || isInSameSequence {
			other.HasBegun = true
		}
	}
}

// followRun makes a ticket wait for the copy of its process that is already up, instead of starting another.
func (c *Core) followRun(t *ticket) {
	t.node = t.proc.leadingCopy()
	t.hasSeenFailure = false
	t.IsUnderWay = true
	c.updateStart(t)
}

// watchBlocker issues a ticket for a process that is starting without one, and for which t has to wait. It reports
// whether it did.
func (c *Core) watchBlocker(t *ticket, blocker *proc) bool {
	if !blocker.state.IsRunning() || blocker.hasTicketUnderWay() {
		return false
	}
	watch := newTicket(blocker, plan.Step, t.cause)
	watch.OverridesStop = c.isStoppedByUser(blocker)
	watch.HasBegun = true
	watch.stage = stageAdmitted
	c.starter.add(watch)
	c.followRun(watch)
	return true
}

// issueSteps issues the tickets for the steps that have to run before t. It reports whether that may change any
// verdict.
func (c *Core) issueSteps(t *ticket, runs []plan.StepRun) (hasChanged bool) {
	for _, run := range runs {
		p := c.find(run.Step.Name)
		if p.isHostStep() && p.ticket != nil && p.ticket.occupiesStep() {
			continue // The host gets its turn when that ticket has ended.
		}
		hasChanged = true
		nick := ""
		if run.Node != nil {
			nick = run.Node.Nick
		}
		step := newStepTicket(p, nick, t.cause)
		step.mayBeSurplus = t.mayBeSurplus
		t.proc.app.startJob.noteTried(p)
		c.issue(step)
	}
	return hasChanged
}

// newStepTicket returns a ticket that runs a step for other processes. With an empty nick, the rules choose the node.
func newStepTicket(step *proc, nick string, cause Cause) *ticket {
	t := newTicket(step, plan.Step, cause)
	t.HasBegun = true
	t.limitedTo = nick
	return t
}

// launch chooses a node for a ticket whose verdict is Start, and orders the start unless that node has an obstacle.
func (c *Core) launch(t *ticket, obstacles []plan.Obstacle) {
	reserved := t.node
	n, rejected := c.placeStart(t, obstacles)
	if barrier := findObstacle(obstacles, reserved); n != nil && barrier.Reason == plan.StepFailed {
		c.log(Warn, "application %s: the required step %s has failed on %s, so the waiting processes start on other hosts",
			t.proc.app.name, barrier.Step.Name, reserved)
	}
	t.node = n
	switch obstacle := findObstacle(obstacles, n); {
	case obstacle.Reason == plan.Finished, n == nil && t.IsRepeat && !c.hasFailedOnRunningNode(t):
		t.proc.app.startJob.noteTried(t.proc)
		c.endTicket(t)
	case obstacle.Reason != plan.None:
		// The node stays reserved, and the next verdict names the step that the ticket waits for.
	case n == nil:
		c.reportPlacement(t, rejected)
		c.giveUpStart(t, rejected)
	case !c.claimStep(t):
		// The node stays reserved, and the ticket passes plan.Decide again until the Master grants the claim.
	case t.hasSeenFailure:
		c.adoptFailure(t)
	default:
		c.orderStart(t, rejected)
	}
}

// findObstacle returns the obstacle of a node, or the zero value. n may be nil.
func findObstacle(obstacles []plan.Obstacle, n *node) plan.Obstacle {
	if i := slices.IndexFunc(obstacles, func(o plan.Obstacle) bool { return o.Node.ID == identifierOf(n) }); i >= 0 {
		return obstacles[i]
	}
	return plan.Obstacle{}
}

func (c *Core) hasFailedOnRunningNode(t *ticket) bool {
	return slices.ContainsFunc(t.failedOn, func(r rejection) bool { return c.runningFilter(r.node) == "" })
}

func (c *Core) reportPlacement(t *ticket, rejected rejections) {
	if c.onPlaced != nil {
		c.onPlaced(t, rejected)
	}
}

// orderStart sends the order of a ticket to its node, or queues it until that node has a free order slot.
func (c *Core) orderStart(t *ticket, rejected rejections) {
	hasSlot := c.acquireOrderSlot(&t.delivery)
	t.IsUnderWay = true
	if !hasSlot {
		return
	}
	c.reportPlacement(t, rejected)
	t.isOrderedHere = true
	t.IsInterrupted = false
	t.noteChangeCount()
	c.sendOrder(t.node, Order{
		Action:    StartProcess,
		Epoch:     t.node.epoch,
		Namespec:  t.Process,
		ExtraArgs: t.args,
		Until:     c.self.monotonicAt(t.deadline),
		Cause:     c.orderCause(t),
		Strategy:  t.strategy,
		Moved:     t.proc.lostWithNode(),
		Stamp:     c.latestClock(t.proc),
	})
}

// withdrawTicket carries out the verdict Withdraw, and reports whether the ticket has ended.
func (c *Core) withdrawTicket(t *ticket) (hasEnded bool) {
	p := t.proc
	if t.isOrdered() && !t.hasStarted {
		t.isWithdrawn = true // The order cannot be recalled, so updateStart stops the process.
		return false
	}
	c.endTicket(t)
	isSilent := t.Kind.IsSpeculative() && !t.IsRetry
	switch reason := t.verdict.Reason; {
	case reason == plan.StoppedByUser:
		c.stopOvertakenStart(t)
		// If the stop came before the ticket, the sequence skips the process and continues.
		if t.stage == stageAdmitted {
			c.haltSequenceAt(t)
		}
	case t.Kind == plan.Step: // The ticket that needs the step gets a verdict of its own.
	case reason == plan.Frozen && !isSilent:
		c.postponeFrozenStart(t)
	case reason == plan.NoMajority:
		c.log(Warn, "process %s does not start yet: %s", p.ns, t.verdict)
		c.deferStarts([]*ticket{t})
		if p.holdsUpSequence() {
			c.deferRest(t)
		}
	case reason == plan.StepLapsed:
		c.log(Warn, "process %s does not start: %s", p.ns, t.verdict)
		c.haltSequenceAt(t)
	case reason == plan.StepFailed:
		c.log(Warn, "process %s does not start: %s", p.ns, t.verdict)
		c.applyStartingFailure(t)
		c.applyHostStepFailure(t)
	}
	return true
}

// withdrawForUser withdraws a ticket because a user has stopped its process.
func (c *Core) withdrawForUser(t *ticket) {
	t.verdict = plan.Verdict{Act: plan.Withdraw, Reason: plan.StoppedByUser}
	c.withdrawTicket(t)
}

// haltSequenceAt withdraws the tickets after one that has ended, if its process is required.
func (c *Core) haltSequenceAt(t *ticket) {
	if t.proc.holdsUpSequence() {
		c.haltTickets(waitingAfter(t), t.proc)
	}
}

// stopOvertakenStart handles a race between a start and a stop. It stops the copy that the local node has ordered if a
// user has meanwhile stopped the process through a node that did not see that copy yet.
func (c *Core) stopOvertakenStart(t *ticket) {
	p := t.proc
	if !t.isOrderedHere || !p.runsOn(t.node) || c.isBeingStopped(p) {
		return
	}
	if t.isWithdrawn || c.findStopRecord(p).Node != t.node.id.Identifier {
		c.stopProcess(p, []*node{t.node}, false, Cause{Kind: ByRequest})
	}
}

// finishStartJobs ends the jobs that have no active ticket left, and applies the starting_failure_strategy STOP. It
// reports whether it has planned a stop.
func (c *Core) finishStartJobs() (hasPlannedStop bool) {
	isFinished := func(j *startJob) bool { return !slices.ContainsFunc(j.tickets, (*ticket).isStarting) }
	for _, j := range matching(c.starter.jobs, isFinished) {
		if j.stopAfter {
			c.stopApplication(j.app, true, Cause{Kind: ByFailure})
			hasPlannedStop = true
		}
		j.startProgress = startProgress{}
		if len(j.tickets) == 0 {
			c.starter.removeJob(j)
		}
	}
	return hasPlannedStop
}

// postponeFrozenStart keeps the start of a frozen process pending until the lost node returns. If the process
// is required, the rest of the start sequence is dropped, but the application is not stopped.
func (c *Core) postponeFrozenStart(t *ticket) {
	p := t.proc
	if p.frozen.Ran {
		c.log(Warn, "process %s is %s", p.ns, p.frozen.reason())
	} else {
		c.forceState(p, process.Fatal, p.frozen.reason())
	}
	c.recordPendingStart(p.ns)
	c.haltSequenceAt(t)
}
