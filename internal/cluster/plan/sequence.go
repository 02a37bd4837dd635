package plan

import (
	"cmp"
	"slices"

	"github.com/supvisors/supvisors/internal/process"
)

// predecessors summarizes the processes of an application that come before a position. Each field holds the first
// process that fits its description, or nil.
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
	// unfinishedStep has not succeeded. failedUntiedStep has failed, and is not tied to a host.
	unfinishedStep, failedUntiedStep *Process

	// unready is required, and is neither ready nor finished.
	unready *Process
}

// add records a process that has its verdict.
func (b *predecessors) add(s *scope, e *entry) {
	if e.Sequence <= 0 {
		if e.isLive() && b.unsequenced[e.ticket.Kind] == nil {
			if b.unsequenced == nil {
				b.unsequenced = map[Kind]*Process{}
			}
			b.unsequenced[e.ticket.Kind] = e.Process
		}
		return
	}
	hasFinished := !e.isUp() && e.HasDoneItsWork() && e.Want != WantDeferred
	isReady := hasFinished || e.Phase == PhaseRunning && !e.IsStep
	resumesNow := e.ticket == nil && e.verdict.Act == Start
	barsOnlyItsHost := e.isHostStep() && e.Phase == PhaseFailed
	noteFirst(&b.unready, e, e.HoldsUp && !isReady && !resumesNow && !barsOnlyItsHost)
	switch {
	case e.isLive() && e.isPreparation():
		noteFirst(&b.preparation, e, true)
	case e.isLive():
		noteFirst(&b.ticket, e, true)
		noteFirst(&b.promptTicket, e, e.verdict.Reason != AwaitsApplication || e.traits.lane == repairLane)
	case e.isOnItsWay():
		isNew := !slices.Contains(s.app.Tried, e.Name)
		noteFirst(&b.onItsWay, e, isNew)
		noteFirst(&b.requiredStep, e, isNew && e.IsStep && e.HoldsUp)
	case e.isHostStep():
		// The step halts nothing. checkHosts keeps the later processes from the hosts that lack it.
	case e.HoldsUp && !isReady && e.Phase != PhaseStopping:
		noteFirst(&b.failed, e, e.Phase == PhaseFailed || e.Shown == process.Fatal)
		noteFirst(&b.missing, e, e.isDesired() || e.IsStep && e.isStoppedByUser())
		noteFirst(&b.unfinishedStep, e, e.IsStep)
		noteFirst(&b.failedUntiedStep, e, e.IsStep && e.Phase == PhaseFailed && !s.app.isTied(e.Process))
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
		if e.Phase == PhaseLost || e.Phase == PhaseForgotten {
			// The process was running, so only a step that has failed since its start halts it. A tied step only keeps
			// it from that step's host.
			blocker = b.failedUntiedStep
			if blocker != nil && blocker.StartedAt < e.StartedAt {
				blocker = nil
			}
		}
	case haltsAtFailures:
		blocker = b.failed
	case haltsAtMissing:
		blocker = b.missing
	}
	if blocker == nil || e.isUp() || e.Sequence <= 0 {
		return Verdict{}
	}
	return Verdict{Act: Withdraw, Reason: Halted, Blocker: blocker}
}

// checkOrder makes a ticket wait for the earlier processes of its application.
func (b *predecessors) checkOrder(e *entry) Verdict {
	if e.ticket.IsOutOfOrder {
		return Verdict{}
	}
	blocker := b.ticket
	// A repair must not wait for an earlier ticket that in turn waits for another application.
	if e.traits.lane == repairLane || e.ticket.Kind == Single {
		blocker = b.promptTicket
	}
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
	if e.Sequence > 0 {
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
	return p.Phase == PhaseFailed && (p.Shown == process.Fatal || p.IsStep)
}
