package plan

import (
	"slices"

	"github.com/supvisors/supvisors/rules"
)

// An application with a start_sequence runs its steps at every cold start, so they are safe to repeat. If the loss of a
// node has left nothing of such an application running, the application repeats its steps as at a cold start. That
// includes the steps that may run on several nodes, because such a step can be a mount that the new host lacks.
// hosts.go covers the steps that are tied to a host. A step with the step_scope CLUSTER is never repeated in this way.

// repeatsSteps reports whether the application has a start_sequence, and nothing of it is running.
func (s *appDecision) repeatsSteps() bool { return s.app.hasStartSequence() && !s.isUp }

// findRepeats returns the steps that have to run again before the application starts from nothing.
func (s *appDecision) findRepeats() (repeats []StepRun) {
	if !s.repeatsSteps() || !slices.ContainsFunc(s.steps, s.isRepeatable) {
		return nil
	}
	// No step runs for a program that cannot start. reach is the position of the last program that can. If no other
	// program follows that one, isLastService is true, and the steps after it are repeated too.
	reach, isLastService := 0, false
	for i := range s.entries {
		e := &s.entries[i]
		switch {
		case e.IsStep:
		case s.isAboutToBeRestored(e):
			reach = e.position
			isLastService = true
		case s.willHaltSequence(e):
			return s.listRepeatsBefore(reach)
		case e.isInSequence() && e.position > reach:
			isLastService = false
		}
	}
	if isLastService {
		reach = LastPosition
	}
	return s.listRepeatsBefore(reach)
}

// isAboutToBeRestored reports whether a process that has lost its node has an admitted ticket, and can start.
func (s *appDecision) isAboutToBeRestored(e *entry) bool {
	return e.isUndecided() && s.isLeftByNode(e) && s.canStart(e)
}

// willHaltSequence reports whether a required process has an admitted ticket, but cannot start.
func (s *appDecision) willHaltSequence(e *entry) bool {
	return e.isUndecided() && e.HoldsUp && !s.canStart(e)
}

func (s *appDecision) listRepeatsBefore(position int) (repeats []StepRun) {
	for _, e := range s.steps {
		if e.Sequence < position && s.isRepeatable(e) {
			repeats = append(repeats, StepRun{Step: e.Process})
		}
	}
	return repeats
}

// isRepeatable reports whether a step has no step_scope, is not tied to a host, and could run again.
func (s *appDecision) isRepeatable(e *entry) bool {
	switch {
	case !e.IsDone: // The step has yet to succeed for the first time.
		return false
	case e.Scope != rules.AutoScope, s.app.isTied(e.Process): // Other rules say when the step runs again.
		return false
	case e.isStoppedByUser(), e.IsFrozen: // The step must not run.
		return false
	case e.isLive(), s.app.hasTried(e.Process): // The step has its turn already, or has had it.
		return false
	}
	return s.hasNode(e.Process)
}

// isLeftByNode reports whether a ticket restores a process whose node was lost, drained or restarted.
func (s *appDecision) isLeftByNode(e *entry) bool {
	switch {
	case !e.traits.restores:
		return false
	case e.Phase == PhaseEvicted:
		return e.ticket.Kind == Drain || e.IsGivenUp
	case e.Phase == PhaseUnstarted:
		// No run is known if the Master has restarted, which counts as a loss. No run is known either if the first
		// start of the application has found no node, which does not count.
		hasNeverHadNode := func(p *Process) bool { return p.Phase == PhaseUnstarted && p.IsGivenUp }
		return !slices.ContainsFunc(s.app.Processes, hasNeverHadNode)
	}
	return e.hasEndedWithNode()
}

// canStart reports whether this side of a network partition is able to start the process.
func (s *appDecision) canStart(e *entry) bool {
	return s.hasNode(e.Process) && !e.isBlockedByFreeze() && !s.lacksMajority(e)
}

// checkRepeats makes a ticket wait until the steps that its application repeats have tickets too.
func (s *appDecision) checkRepeats(e *entry) Verdict {
	if len(s.repeats) > 0 {
		if !s.IsSettled {
			return waitFor(AwaitsAgreement, nil)
		}
		return Verdict{Act: Wait, Reason: NeedsStep, Blocker: s.repeats[0].Step, Steps: s.repeats}
	}
	// Without a majority, the steps are not repeated. If the process started now, it would get its lease as soon as the
	// majority returns, and would then run without them.
	if s.lacksMajority(e) && s.needsRepeats(e) {
		return withdraw(NoMajority)
	}
	return Verdict{}
}

// needsRepeats reports whether steps would have to run again before the process, if the process could start.
func (s *appDecision) needsRepeats(e *entry) bool {
	return s.repeatsSteps() && s.isLeftByNode(e) && len(s.listRepeatsBefore(e.position)) > 0
}
