package cluster

import (
	"iter"
	"slices"
	"time"

	"github.com/supvisors/supvisors/internal/cluster/plan"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/rules"
)

// ticket is the start of one process for which the local node is responsible, wherever the process will run. Events
// issue tickets, and plan.Decide says when each one is carried out; see starter.go. A process has at most one ticket on
// each node.
type ticket struct {
	// Ticket holds what plan.Decide needs to know. Its field Node is set only in the copy that publish returns.
	plan.Ticket
	delivery
	// proc is never nil. Its field ticket points back here until the ticket has ended or was replaced.
	proc     *proc
	cause    Cause
	strategy rules.StartingStrategy
	args     string
	// limitedTo is the nick of the only node that the rules may choose, or "". Unlike OnlyOn, it does not override the
	// rules.
	limitedTo string
	// ignoresExit is true if the start is complete at RUNNING, even for a wait_exit program.
	ignoresExit bool
	// isInherited is true if the local node has taken the ticket over. Its request may be older than a freeze.
	isInherited bool
	// mayBeSurplus is true if a lost node, which may only be cut off, may run or start the process too; see orderCause.
	mayBeSurplus bool
	// keepsPin is true if the node OnlyOn was already gone when a client asked for a start there; see releasePins.
	keepsPin bool
	// issuedAt is when the ticket was issued. It is not handed over in an upgrade, and is zero afterwards.
	issuedAt time.Time
	// obsoleteAfter is the highest ProcessInfo.Change that the process can reach without being started again.
	obsoleteAfter uint64

	stage ticketStage
	// isJudged is true if the ticket was part of the last input of plan.Decide.
	isJudged bool
	// verdict is the last verdict for the ticket. The reply to a request reads it after the ticket has ended.
	verdict plan.Verdict

	// hasStarted is true once the node has reported a state of the process for this start.
	hasStarted bool
	// isOrderedHere is true if the local node is responsible for a retry. Otherwise the ticket waits for a start that
	// was ordered elsewhere.
	isOrderedHere bool
	// isWithdrawn is true if a user has stopped the process while the order was on its way.
	isWithdrawn bool
	// awaitsGrant is true if, in the last round of verdicts, the start lacked only the grant of its StepClaim.
	awaitsGrant bool
	// hasSeenFailure is true if the ticket has followed a run of a step, and that run has failed to start.
	hasSeenFailure bool
	// failedOn lists the nodes on which this start has already failed.
	failedOn rejections
}

// ticketStage summarizes the verdicts that a ticket has had. The numbers are part of the handover of an upgrade.
type ticketStage int

const (
	stageNew      ticketStage = 0 // The ticket has had no verdict.
	stageDormant  ticketStage = 1 // The ticket waits for another change to end, and does not count as work.
	stageAdmitted ticketStage = 2 // The ticket waits for its turn, or is under way.
)

// isActive reports whether the ticket counts as work in progress. A speculative ticket counts only after its first
// verdict.
func (t *ticket) isActive() bool {
	if t.stage == stageNew {
		return !t.Kind.IsSpeculative()
	}
	return t.stage == stageAdmitted
}

func (p *proc) hasActiveTicket() bool   { return p.ticket != nil && p.ticket.isActive() }
func (p *proc) hasTicketUnderWay() bool { return p.ticket != nil && p.ticket.IsUnderWay }

// isForClient reports whether a client has asked for the start. Such a ticket outlasts an election.
func (t *ticket) isForClient() bool { return t.cause.Kind.isFromClient() || t.Kind == plan.Rerun }

func (w CauseKind) isFromClient() bool { return w == ByRequest || w == ByRollout }

// isOrdered reports whether the ticket is under way, and its order is not queued. It then waits for process events.
func (t *ticket) isOrdered() bool { return t.IsUnderWay && !t.isQueued }

// isAfter reports whether t comes later than other in the sequence of their application.
func (t *ticket) isAfter(other *ticket) bool {
	isComparable := other.proc.rules.StartSequence > 0 || t.Kind == other.Kind
	return isComparable && t.Position(t.proc.rules.StartSequence) > other.Position(other.proc.rules.StartSequence)
}

// returnToWaiting makes a ticket that was under way pass plan.Decide again.
func (t *ticket) returnToWaiting() {
	t.delivery = delivery{}
	t.IsUnderWay = false
	t.hasStarted = false
	t.isOrderedHere = false
	t.isWithdrawn = false
}

// startJob holds the tickets of one application on the local node.
type startJob struct {
	// app.startJob points back here until removeJob.
	app *application
	// tickets is sorted by the name of the process, and has at most one element for each. It may be empty.
	tickets []*ticket
	startProgress
}

// startProgress is what the active tickets of an application have done so far.
type startProgress struct {
	// started lists the tickets that have succeeded.
	started []*ticket
	// tried is the value of plan.Application.Tried. Views share it, so it is replaced and not modified.
	tried []process.Namespec
	// failedAttempts is the value of plan.Application.FailedAttempts. Views share it too.
	failedAttempts []plan.Attempt
	// stopAfter is true if a required program with starting_failure_strategy STOP has failed, so the application
	// must be stopped when the starts that are under way have ended.
	stopAfter bool
	// home is nil until the nodes of an application that stays together have been chosen.
	home *home
}

// isActive reports whether the job has work in progress. The receiver may be nil.
func (j *startJob) isActive() bool {
	return j != nil && (j.stopAfter || slices.ContainsFunc(j.tickets, (*ticket).isActive))
}

// isCommitted reports whether the job has work other than automatic tickets whose sequence has not begun. A failure
// strategy or a drain waits for such a job. The receiver may be nil.
func (j *startJob) isCommitted() bool {
	isCommitted := func(t *ticket) bool { return t.isActive() && !t.MayBeDormant() }
	return j != nil && (j.stopAfter || slices.ContainsFunc(j.tickets, isCommitted))
}

func (j *startJob) noteTried(p *proc) { j.tried = appendNew(slices.Clip(j.tried), p.ns) }

// starter holds the start jobs of the local node.
type starter struct {
	jobs []*startJob // jobs is sorted by the name of the application.
	// recent lists the starts that have just succeeded, so that resolveDoubleStarts can still check them.
	recent []*ticket
}

// tickets yields all tickets. The caller must not issue or end one meanwhile.
func (s *starter) tickets() iter.Seq[*ticket] {
	return func(yield func(*ticket) bool) {
		for _, j := range s.jobs {
			for _, t := range j.tickets {
				if !yield(t) {
					return
				}
			}
		}
	}
}

// find returns the tickets for which f is true in a new slice.
func (s *starter) find(f func(*ticket) bool) (found []*ticket) {
	for t := range s.tickets() {
		if f(t) {
			found = append(found, t)
		}
	}
	return found
}

func (s *starter) has(f func(*ticket) bool) bool {
	for t := range s.tickets() {
		if f(t) {
			return true
		}
	}
	return false
}

// isStarting reports whether the ticket is active, and is not the second half of a restart that is still stopping.
func (t *ticket) isStarting() bool { return t.isActive() && !t.AwaitsStop }

func (s *starter) isBusy() bool { return s.has((*ticket).isStarting) }

// size returns how many starts are planned or in progress.
func (s *starter) size() (count int) {
	for t := range s.tickets() {
		if t.isStarting() {
			count++
		}
	}
	return count
}

// nextSerial returns a plan.Ticket.Serial that comes after those of all tickets.
func (s *starter) nextSerial() (serial int) {
	for t := range s.tickets() {
		serial = max(serial, t.Serial)
	}
	return serial + 1
}

// add stores a ticket in place of any other for its process.
func (s *starter) add(t *ticket) {
	j := s.jobOf(t.proc.app)
	if old := t.proc.ticket; old != nil {
		j.tickets[slices.Index(j.tickets, old)] = t
	} else {
		j.tickets = insertSorted(j.tickets, t, func(t *ticket) string { return t.Process.Process })
	}
	t.proc.ticket = t
}

// jobOf returns the job of an application, which it creates if necessary.
func (s *starter) jobOf(app *application) *startJob {
	if app.startJob == nil {
		app.startJob = &startJob{app: app}
		s.jobs = insertSorted(s.jobs, app.startJob, func(j *startJob) string { return j.app.name })
	}
	return app.startJob
}

// remove ends a ticket. Its job stays until finishStartJobs.
func (s *starter) remove(t *ticket) {
	j := t.proc.app.startJob
	j.tickets = without(j.tickets, t)
	t.proc.ticket = nil
}

func (s *starter) removeJob(j *startJob) {
	for _, t := range j.tickets {
		t.proc.ticket = nil
	}
	j.app.startJob = nil
	s.jobs = without(s.jobs, j)
}

// newTicket returns a ticket that starts a process with the strategy of its application and its last arguments.
func newTicket(p *proc, kind plan.Kind, cause Cause) *ticket {
	return &ticket{
		Ticket:      plan.Ticket{Process: p.ns, Kind: kind},
		proc:        p,
		cause:       cause,
		strategy:    p.app.rules.StartingStrategy,
		args:        p.args,
		ignoresExit: p.rules.StartSequence <= 0,
	}
}

// issue records that a start is wanted. If the process has a ticket already, only one of the two stays; see
// plan.Kind.Outranks.
func (c *Core) issue(t *ticket) {
	p := t.proc
	// A process keeps the node that @ or # assigns, so the assignment waits until the process is really wanted.
	needsAssignment := p.assigned == nil && p.isNumbered()
	if needsAssignment && c.isReallyWanted(t) {
		c.assignNumbered(p.app)
	}
	isUnrequested := t.Kind.IsAutomatic() || t.Kind == plan.Step
	repeatsFinishedStep := isUnrequested && p.isStep() && c.isDone(p) && !c.owesRun(p)
	t.IsRepeat = repeatsFinishedStep || t.isForHost()
	t.OverridesFreeze = p.frozen != nil && t.cause.Kind == ByRequest && !t.isInherited
	// A user's request has already replaced the record of an earlier stop. A roll-out and a Step ticket leave that
	// record in place, so they have to override it.
	isIndirectRequest := t.cause.Kind == ByRequest && !t.cause.isUser()
	leavesRecord := t.Kind == plan.Step || isIndirectRequest
	t.OverridesStop = leavesRecord && c.isStoppedByUser(p)
	t.issuedAt = c.now
	t.noteChangeCount()
	old := p.ticket
	switch {
	case old == nil:
	case old.isAlreadyStarting(t):
		return
	case old.isOrdered() && !old.hasStarted:
		old.isWithdrawn = false // The order that is on its way serves the new ticket.
		return
	case old.Kind.Outranks(t.Kind) && !t.Kind.IsRequest():
		if t.AwaitsStop && !old.IsUnderWay {
			old.AwaitsStop = true
		}
		return
	default:
		t.AwaitsStop = t.AwaitsStop || old.AwaitsStop
		continuesSequence := old.HasBegun && !t.AwaitsStop
		t.HasBegun = t.HasBegun || continuesSequence
		t.ignoresExit = t.ignoresExit && old.ignoresExit
	}
	c.starter.add(t)
}

// isReallyWanted reports whether a ticket is not speculative, or its process should run.
func (c *Core) isReallyWanted(t *ticket) bool { return !t.Kind.IsSpeculative() || c.isDesired(t.proc) }

// isAlreadyStarting reports whether the order that t has sent makes a new ticket for its process unnecessary.
func (t *ticket) isAlreadyStarting(next *ticket) bool {
	isRestarted := next.AwaitsStop && t.hasStarted
	return t.isOrdered() && !t.isWithdrawn && !isRestarted
}

// noteChangeCount sets obsoleteAfter. Each running copy can change three more times without a new start: to RUNNING,
// STOPPING and STOPPED.
func (t *ticket) noteChangeCount() {
	t.obsoleteAfter = t.proc.changeCount() + 3*uint64(len(t.proc.running))
}

// issueAfterStop issues tickets for one application, which wait until the local node has finished stopping it. They
// also wait for those of their processes that are already STOPPING. Tickets that have to wait count as repairs, because
// they are the second half of a restart.
func (c *Core) issueAfterStop(tickets ...*ticket) {
	for _, t := range tickets {
		if t.proc.state == process.Stopping {
			c.stopProcess(t.proc, nil, false, t.cause)
		}
	}
	for _, t := range tickets {
		t.AwaitsStop = t.proc.app.stopJob != nil
		t.IsRepair = t.IsRepair || t.AwaitsStop
		c.issue(t)
	}
}

// endTicket removes a ticket whose start has succeeded or failed, or was withdrawn.
func (c *Core) endTicket(t *ticket) {
	p := t.proc
	isStillStarting := p.state == process.Starting || p.state == process.Backoff
	hadItsTurn := t.IsUnderWay || t.IsRetry || t.Kind == plan.Step
	awaitedExit := p.isStep() && !t.ignoresExit
	wasAwaited := awaitedExit || isStillStarting
	if hadItsTurn && wasAwaited {
		p.app.startJob.noteTried(p)
	}
	if hadItsTurn && p.isHostStep() && !t.ignoresExit {
		c.noteFailedAttempts(t)
	}
	c.starter.remove(t)
}

// waitingAfter returns the active tickets that come after t in its sequence, and are not under way.
func waitingAfter(t *ticket) []*ticket {
	return matching(t.proc.app.startJob.tickets, func(other *ticket) bool {
		isLaterRestart := other.AwaitsStop && !t.AwaitsStop
		return other.isActive() && !other.IsUnderWay && other.isAfter(t) && !isLaterRestart
	})
}

// haltTickets withdraws tickets because the required process blocker has not started.
func (c *Core) haltTickets(tickets []*ticket, blocker *proc) {
	for _, t := range tickets {
		t.verdict = plan.Verdict{Act: plan.Withdraw, Reason: plan.Halted, Blocker: c.describeProcess(blocker)}
		if !blocker.isDue() {
			t.proc.downtime.clearDue()
		}
		c.endTicket(t)
	}
}
