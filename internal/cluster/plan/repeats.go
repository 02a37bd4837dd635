package plan

import (
	"slices"

	"github.com/supvisors/supvisors/rules"
)

// An application with a start_sequence runs its steps at every cold start, so they are safe to repeat. If the loss of a
// node has left nothing of such an application running, the application repeats its steps as at a cold start. That
// includes the steps that may run on several nodes, because such a step can be a mount that the new host lacks.
// hosts.go covers the steps that are tied to a host. A step with the step_scope CLUSTER is never repeated in this way.

// findRepeats returns the steps that have to run again before the application starts from nothing.
func (s *scope) findRepeats() (repeats []StepRun) {
	if s.app.Sequence <= 0 || !slices.ContainsFunc(s.steps, s.isRepeatable) || s.isUp {
		return nil
	}
	// No step runs for a program that cannot start. reach is the position of the last program that can. If no other
	// program follows that one, isLastService is true, and the steps after it are repeated too.
	reach, isLastService := 0, false
	for i := range s.entries {
		e := &s.entries[i]
		switch {
		case e.IsStep:
		case e.isUndecided() && s.isLeftByNode(e) && s.canStart(e):
			reach = e.position
			isLastService = true
		case e.isUndecided() && e.HoldsUp && !s.canStart(e):
			return s.listRepeatsBefore(reach)
		case e.Sequence > 0 && e.position > reach:
			isLastService = false
		}
	}
	if isLastService {
		reach = LastPosition
	}
	return s.listRepeatsBefore(reach)
}

func (s *scope) listRepeatsBefore(position int) (repeats []StepRun) {
	for _, e := range s.steps {
		if e.Sequence < position && s.isRepeatable(e) {
			repeats = append(repeats, StepRun{Step: e.Process})
		}
	}
	return repeats
}

// isRepeatable reports whether a step has no step_scope, is not tied to a host, and could run again.
func (s *scope) isRepeatable(e *entry) bool {
	if !e.IsDone || e.Scope != rules.AutoScope || s.app.isTied(e.Process) || e.isStoppedByUser() || e.IsFrozen {
		return false
	}
	return !e.isLive() && !slices.Contains(s.app.Tried, e.Name) && s.hasNode(e.Process)
}

// isLeftByNode reports whether a ticket restores a process whose node was lost, drained or restarted.
func (s *scope) isLeftByNode(e *entry) bool {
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
	return e.Phase == PhaseLost || e.Phase == PhaseForgotten
}

// canStart reports whether this side of a network partition is able to start the process.
func (s *scope) canStart(e *entry) bool {
	return s.hasNode(e.Process) && !e.isBlockedByFreeze() && (s.HasMajority || !e.NeedsLease)
}

// checkRepeats makes a ticket wait until the steps that its application repeats have tickets too.
func (s *scope) checkRepeats(e *entry) Verdict {
	if len(s.repeats) > 0 {
		if !s.IsSettled {
			return waitFor(AwaitsAgreement, nil)
		}
		return Verdict{Act: Wait, Reason: NeedsStep, Blocker: s.repeats[0].Step, Steps: s.repeats}
	}
	// Without a majority, the steps are not repeated. If the process started now, it would get its lease as soon as the
	// majority returns, and would then run without them.
	lacksLease := e.NeedsLease && !s.HasMajority
	if lacksLease && s.app.Sequence > 0 && !s.isUp && s.isLeftByNode(e) && len(s.listRepeatsBefore(e.position)) > 0 {
		return withdraw(NoMajority)
	}
	return Verdict{}
}
