package plan

import (
	"cmp"
	"slices"
)

// A lane says for which other applications a ticket waits. No ticket does so once its sequence has begun.
type lane int

const (
	// coldLane waits for all starts of the earlier applications.
	coldLane lane = iota
	// repairLane waits for the repairs of the earlier applications, but not while those wait for a step, a lease or
	// a dependency.
	repairLane
	// promptLane waits like repairLane, but the repairs of later applications do not wait for it.
	promptLane
	// updateLane waits like a repair, and in the same way for the updates of the earlier applications.
	updateLane
	// queueLane waits for the applications that users have started before on the same node.
	queueLane
)

// earlierApplications summarizes the applications that come before a position in the start order.
type earlierApplications struct {
	// start, repair and update hold the first process with a live ticket, with a repair that makes progress, and with
	// an update that makes progress. Each may be nil.
	start, repair, update *Process
	// awaitsStrategy is true if a failure strategy has yet to stop or restart one of the applications.
	awaitsStrategy bool
	// steps lists the pinned steps and the host steps, which prepare their hosts for the later applications too.
	steps []*entry
}

// add records an application whose processes have their verdicts.
func (a *earlierApplications) add(s *appDecision) {
	if !s.app.hasStartSequence() {
		return
	}
	a.awaitsStrategy = a.awaitsStrategy || s.app.AwaitsStrategy
	for i := range s.entries {
		e := &s.entries[i]
		if !e.isLive() {
			continue
		}
		noteFirst(&a.start, e, true)
		if s.makesProgress(e) {
			noteFirst(&a.repair, e, e.traits.lane == repairLane)
			noteFirst(&a.update, e, e.traits.lane == updateLane)
		}
	}
	if slices.ContainsFunc(s.app.Processes, (*Process).preparesHosts) {
		a.steps = append(a.steps, s.listStepsForLaterApplications()...)
	}
}

// makesProgress reports whether a live ticket will end within the time limits of its program. A step, or a wait for an
// update lock, a lease or a dependency, can last indefinitely.
func (s *appDecision) makesProgress(e *entry) bool {
	switch {
	case e.verdict.Reason == AwaitsStop:
		return !s.app.IsLocked
	case e.verdict.Reason == NeedsStep, e.verdict.Reason == AwaitsAgreement:
		// The steps have no tickets yet. Only the next verdict shows whether the process starts before them or after.
		return true
	case e.verdict.Act == Wait:
		return false
	}
	return !e.IsStep && !e.WaitsForOthers
}

// checkOtherApplications makes a ticket wait for the applications that come first in its lane.
func (s *appDecision) checkOtherApplications(e *entry) Verdict {
	if e.ticket.HasBegun {
		return Verdict{}
	}
	var blocker *Process
	switch e.traits.lane {
	case coldLane:
		// A strategy may be about to restart an earlier application, whose capacity this start must not take.
		if s.earlier.awaitsStrategy {
			return waitFor(AwaitsStrategy, nil)
		}
		blocker = s.earlier.start
	case repairLane, promptLane:
		blocker = s.earlier.repair
	case updateLane:
		blocker = cmp.Or(s.earlier.repair, s.earlier.update)
	case queueLane:
		if head, hasHead := s.queues[e.ticket.Owner]; hasHead && head.ticket.Process.Group != s.app.Name {
			blocker = head.process
		}
	}
	if blocker == nil {
		return Verdict{}
	}
	return waitFor(AwaitsApplication, blocker)
}

// queueHead is the ticket that is first in the queue lane of a node.
type queueHead struct {
	ticket  *Ticket
	process *Process
}

// isInQueue reports whether the ticket is part of a user's start of a whole application. A restart does not queue.
func (t *Ticket) isInQueue() bool { return t.Kind == Whole && !t.IsRepair }

func findQueueHeads(apps []Application) map[string]queueHead {
	heads := map[string]queueHead{}
	for i := range apps {
		for j := range apps[i].Tickets {
			t := &apps[i].Tickets[j]
			if !t.isInQueue() {
				continue
			}
			index, isKnown := apps[i].indexOf(t.Process.Process)
			if !isKnown {
				continue
			}
			candidate := queueHead{ticket: t, process: apps[i].Processes[index]}
			if head, hasHead := heads[t.Owner]; !hasHead || candidate.precedes(head) {
				heads[t.Owner] = candidate
			}
		}
	}
	return heads
}

func (h queueHead) precedes(other queueHead) bool {
	bySerial := cmp.Compare(h.ticket.Serial, other.ticket.Serial)
	return cmp.Or(bySerial, cmp.Compare(h.process.Sequence, other.process.Sequence)) < 0
}

// hasWaitCycle reports whether some processes wait for each other. The package comment explains why such a cycle
// always includes a wait in a queue.
func hasWaitCycle(verdicts []Verdict) bool {
	if !slices.ContainsFunc(verdicts, func(v Verdict) bool { return v.Reason == AwaitsApplication }) {
		return false
	}
	blockers := map[*Process]*Process{}
	for i := range verdicts {
		if v := &verdicts[i]; v.isPassiveWait() {
			blockers[v.Process] = v.Blocker
		}
	}
	// Each process has at most one blocker, so a walk that meets its own trail has found a cycle.
	reachedFrom := map[*Process]*Process{}
	for start := range blockers {
		p := start
		for p != nil && reachedFrom[p] == nil {
			reachedFrom[p] = start
			p = blockers[p]
		}
		if reachedFrom[p] == start {
			return true
		}
	}
	return false
}
