package plan

import (
	"cmp"

	"github.com/supvisors/supvisors/internal/process"
)

// predecessors summarizes the processes of an application that come before a position. Each field holds the first
// process that fits its description, or nil. checkOrder reads the first two groups of fields, and says which field
// takes precedence. checkHalts reads the third group. unready serves the processes without a ticket.
type predecessors struct {
	// These processes have live tickets.
	ticket *Process
	// promptTicket is like ticket, but leaves out the tickets that wait for another application, unless they are
	// repairs.
	promptTicket *Process
	// preparation is a pinned step or a host step that runs again. It concerns only its own host, so ticket leaves it out.
	preparation *Process
	// unsequenced holds the processes without a start_sequence that requests start first, by the kind of ticket.
	unsequenced map[Kind]*Process

	// These processes are up but not ready, and have no live ticket. requiredStep considers only required steps.
	onItsWay, requiredStep *Process

	// These processes are required, are down, and have no live ticket.
	failed, missing *Process
	// unfinishedStep has not succeeded. The other two steps have failed, and differ in whether they are tied to a host.
	unfinishedStep, failedTiedStep, failedUntiedStep *Process

	// unready is required, and is neither ready nor finished.
	unready *Process
}

// add records a process that has its verdict.
func (b *predecessors) add(s *appDecision, e *entry) {
	if !e.isInSequence() {
		b.addUnsequenced(e)
		return
	}
	holdsBackSequence := e.HoldsUp && !e.isReady()
	resumesNow := e.ticket == nil && e.verdict.Act == Start
	barsOnlyItsHost := e.isHostStep() && e.Phase == PhaseFailed
	noteFirst(&b.unready, e, holdsBackSequence && !resumesNow && !barsOnlyItsHost)
	switch {
	case e.isLive():
		b.addTicket(e)
	case e.isOnItsWay():
		if !s.app.hasTried(e.Process) {
			noteFirst(&b.onItsWay, e, true)
			noteFirst(&b.requiredStep, e, e.IsStep && e.HoldsUp)
		}
	case e.isHostStep():
		// The step halts nothing. checkHosts keeps the later processes from the hosts that lack it.
	case e.Phase == PhaseStopping:
		// The process is not down yet.
	case holdsBackSequence:
		b.addDown(s.app, e)
	}
}

// addUnsequenced records a process without a start_sequence.
func (b *predecessors) addUnsequenced(e *entry) {
	if !e.isLive() {
		return
	}
	if b.unsequenced == nil {
		b.unsequenced = map[Kind]*Process{}
	}
	b.unsequenced[e.ticket.Kind] = cmp.Or(b.unsequenced[e.ticket.Kind], e.Process)
}

// addTicket records a process with a live ticket.
func (b *predecessors) addTicket(e *entry) {
	if e.isPreparation() {
		noteFirst(&b.preparation, e, true)
		return
	}
	isPrompt := e.verdict.Reason != AwaitsApplication || e.traits.lane == repairLane
	noteFirst(&b.ticket, e, true)
	noteFirst(&b.promptTicket, e, isPrompt)
}

// addDown records a required process that is down, and has no live ticket.
func (b *predecessors) addDown(app *Application, e *entry) {
	hasFailed := e.Phase == PhaseFailed || e.Shown == process.Fatal
	noteFirst(&b.failed, e, hasFailed)
	noteFirst(&b.missing, e, e.isDesired())
	if e.IsStep {
		noteFirst(&b.missing, e, e.isStoppedByUser())
		noteFirst(&b.unfinishedStep, e, true)
		noteFirst(&b.failedTiedStep, e, e.Phase == PhaseFailed && app.isTied(e.Process))
		noteFirst(&b.failedUntiedStep, e, e.Phase == PhaseFailed && !app.isTied(e.Process))
	}
}

func noteFirst(first **Process, e *entry, applies bool) {
	if *first == nil && applies {
		*first = e.Process
	}
}

// isPreparation reports whether the ticket of an entry repeats a step for one host.
func (e *entry) isPreparation() bool { return e.ticket.IsRepeat && e.preparesHosts() }

// checkHalts withdraws a ticket if a required earlier process is down, and nothing is about to start that process.
func (b *predecessors) checkHalts(e *entry) Verdict {
	var blocker *Process
	switch e.traits.halt {
	case neverHalts:
	case haltsAtSteps:
		blocker = b.unfinishedStep
		if e.hasEndedWithNode() {
			blocker = b.findFailureSinceStart(e)
		}
	case haltsAtFailures:
		blocker = b.failed
	case haltsAtMissing:
		blocker = b.missing
	}
	canBeHalted := e.isInSequence() && !e.isUp()
	if blocker == nil || !canBeHalted {
		return Verdict{}
	}
	return Verdict{Act: Withdraw, Reason: Halted, Blocker: blocker}
}

// findFailureSinceStart returns the failed step that halts e after the node of e has ended, or nil. A step that failed
// before the last run of e does not count. A tied step only keeps e from the host of that step, unless e was already
// waiting for it: the reboot of a node must not continue a restart that the step has halted.
func (b *predecessors) findFailureSinceStart(e *entry) *Process {
	isRecent := func(step *Process) bool { return step != nil && step.StartedAt >= e.StartedAt }
	switch {
	case isRecent(b.failedUntiedStep):
		return b.failedUntiedStep
	case e.WasAwaitingStart && isRecent(b.failedTiedStep):
		return b.failedTiedStep
	}
	return nil
}

// checkOrder makes a ticket wait for the earlier processes of its application. Of those that the ticket has to wait
// for, the verdict names the first in this list. The code goes through the list backwards.
//
//  1. A process without a start_sequence that has a ticket of the same kind.
//  2. A process that is on its way without a ticket, as far as the waitPolicy says so.
//  3. A preparation, in the cold lane only.
//  4. Any other process with a live ticket.
func (b *predecessors) checkOrder(e *entry) Verdict {
	if e.ticket.IsOutOfOrder {
		return Verdict{}
	}
	blocker := b.ticket
	// A repair or the start of a single process does not wait for a ticket that in turn waits for another application.
	isUrgent := e.traits.lane == repairLane || e.ticket.Kind == Single
	if isUrgent {
		blocker = b.promptTicket
	}
	// The cold lane runs a sequence strictly in order, so it waits for a preparation on any host. A ticket in another
	// lane, such as a failover, may use another host meanwhile, and checkHosts makes it wait only for its own.
	if e.traits.lane == coldLane {
		blocker = cmp.Or(b.preparation, blocker)
	}
	switch e.traits.waitPolicy {
	case awaitsNothing:
	case awaitsRequiredSteps:
		blocker = cmp.Or(b.requiredStep, blocker)
	case awaitsAll:
		blocker = cmp.Or(b.onItsWay, blocker)
	}
	if e.isInSequence() {
		blocker = cmp.Or(b.unsequenced[e.ticket.Kind], blocker)
	}
	if blocker == nil {
		return Verdict{}
	}
	v := waitFor(AwaitsEarlier, blocker)
	v.IsUnwatched = blocker == b.onItsWay || blocker == b.requiredStep
	return v
}

// hasFailedToStart reports whether the starting failure strategy applies to the last run of the process.
func (p *Process) hasFailedToStart() bool {
	if p.Phase != PhaseFailed {
		return false
	}
	return p.Shown == process.Fatal || p.IsStep
}
