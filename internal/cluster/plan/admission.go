package plan

import "slices"

// admit checks a ticket against the desired state and the last run of its process. The zero Verdict admits the ticket.
func (s *appDecision) admit(e *entry) Verdict {
	t := e.ticket
	switch {
	case e.obeysStop() && !s.isPausedForUpdate(e):
		return withdraw(StoppedByUser)
	case t.IsUnderWay:
		return Verdict{Act: Keep, Reason: Running}
	case t.AwaitsStop:
		return waitFor(AwaitsStop, nil)
	}
	if change := s.findAwaitedChange(e); change != None {
		return Verdict{Act: Wait, Reason: change, IsDormant: t.MayBeDormant()}
	}
	if reason := s.findObjection(e); reason != None {
		return withdraw(reason)
	}
	return Verdict{}
}

// obeysStop reports whether a user has stopped the process, and that stop applies to its ticket.
func (e *entry) obeysStop() bool { return e.isStoppedByUser() && !e.ticket.OverridesStop }

// isPausedForUpdate reports whether the stop of the process is part of an update, and so is not a stop by a user.
func (s *appDecision) isPausedForUpdate(e *entry) bool {
	return e.Want == WantPause && s.app.IsUpdating
}

// findAwaitedChange returns what is changing the application, if the ticket has to wait for that.
func (s *appDecision) findAwaitedChange(e *entry) Reason {
	t, app := e.ticket, s.app
	isStoppedForUpdate := e.obeysStop() && s.isPausedForUpdate(e)
	isInterruptedByUpdate := t.IsInterrupted && app.IsUpdating
	isBeingReplaced := app.IsUpdating || app.IsRollingOut
	switch {
	case isStoppedForUpdate, isInterruptedByUpdate:
		return AwaitsUpdate
	case t.HasBegun, t.Kind.IsRequest():
		return None
	case s.IsElecting:
		return AwaitsElection
	case !t.Kind.IsAutomatic():
		return None
	case app.AwaitsStrategy:
		return AwaitsStrategy
	case app.IsStopping:
		return AwaitsStop
	case e.traits.force == startsMissing && isBeingReplaced:
		return AwaitsUpdate
	}
	return None
}

// findObjection returns why a ticket of its kind does not start the process, or None.
func (s *appDecision) findObjection(e *entry) Reason {
	force := e.traits.force
	// Only the force retriesServices gives a process one more try, and it gives none to a step.
	getsNoRetry := e.IsStep || force == startsMissing
	staysFinished := e.Phase == PhaseExited || force == startsMissing
	// The restart that has interrupted a step runs that step itself. A host step may have succeeded on another host.
	hasSucceededInRestart := e.ticket.IsInterrupted && e.IsStep && !e.isHostStep() && e.Phase == PhaseExited
	isOwnRequest := e.ticket.Kind.IsRequest() && !e.ticket.IsResumed
	switch {
	case hasSucceededInRestart && !isOwnRequest:
		return Finished
	case force == startsAll, e.isOnItsWay():
		return None
	case e.IsDone:
		if s.preparesReturnedHost(e) || s.completesRestart(e) {
			return None
		}
		return Finished
	case force >= retriesSteps:
		return None
	case e.Phase == PhaseFailed && getsNoRetry:
		return Failed
	case e.Want == WantFinished && staysFinished:
		return Finished
	case e.Want == WantNothing && getsNoRetry:
		return NotWanted
	case s.isKeptDown && s.obeysStrategy(e.ticket):
		return StoppedByStrategy
	case force == startsMissing:
		return s.findWhyNotMissing(e)
	}
	return None
}

// preparesReturnedHost reports whether an automatic ticket runs a finished step again, because its node has returned.
func (s *appDecision) preparesReturnedHost(e *entry) bool {
	return e.ticket.Kind.IsAutomatic() && !s.isKeptDown && s.preparesAtOnce(e)
}

// completesRestart reports whether a finished step runs again, because a restart has been aborted before its turn. It
// does not if a user has started a later program without it.
func (s *appDecision) completesRestart(e *entry) bool {
	isLaterService := func(p *Process) bool { return p.Sequence > e.Sequence && p.isActiveService() }
	return e.OwesRun && !s.isKeptDown && !slices.ContainsFunc(s.app.Processes, isLaterService)
}

// findWhyNotMissing returns why a ticket with the force startsMissing leaves a desired process alone, or None.
func (s *appDecision) findWhyNotMissing(e *entry) Reason {
	needsUser := e.IsManualTask && e.ticket.Kind != Restored
	// If the process was given up, a start was requested after the strategy had stopped it.
	wasStoppedByStrategy := e.Phase == PhaseEvicted && !e.IsGivenUp
	switch {
	case e.isUp(), e.Phase == PhaseRestarting:
		return Running
	case e.IsDisabled:
		return Disabled
	case needsUser:
		return Untriggered
	case e.IsFrozen:
		return Frozen
	case wasStoppedByStrategy && !s.continuesSequence(e):
		return StoppedByStrategy
	case !s.hasNode(e.Process):
		return NoNode
	}
	return None
}

// continuesSequence reports whether the ticket follows that of a required process, so that it continues a sequence which
// that process may have halted.
func (s *appDecision) continuesSequence(e *entry) bool {
	if e.ticket.HasBegun {
		return true
	}
	return slices.ContainsFunc(s.entries, func(other entry) bool {
		isEarlier := other.isInSequence() && other.Sequence < e.Sequence
		return isEarlier && other.HoldsUp && other.isLive()
	})
}

// obeysStrategy reports whether a ticket must not start an application that a failure strategy has stopped. A Created
// ticket may start it, because an update is a user's attempt to fix the failure. A Sequence ticket may start it only if
// none of its processes has failed or was lost.
func (s *appDecision) obeysStrategy(t *Ticket) bool {
	switch {
	case t.HasBegun:
		return false
	case t.Kind == Sequence:
		return slices.ContainsFunc(s.app.Processes, (*Process).countsAsFailure)
	}
	return t.Kind == Returned
}

// isKeptDownByStrategy reports whether the strategy STOP_APPLICATION or STOP keeps the application down.
func (s *appDecision) isKeptDownByStrategy() bool {
	if slices.ContainsFunc(s.app.Processes, (*Process).isActiveService) {
		return false
	}
	return slices.ContainsFunc(s.app.Processes, s.stopsApplication)
}

// stopsApplication reports whether a failure strategy of p stops the whole application because p is down.
func (s *appDecision) stopsApplication(p *Process) bool {
	switch {
	case !p.isDesired():
		return false
	case p.StopsAllOnFailedStart && s.isStartingFailure(p):
		return true
	}
	// If the process was given up, a start was requested after the failure.
	return p.StopsAllOnFailure && !p.IsGivenUp
}

// isStartingFailure reports whether the starting_failure_strategy applies: p has failed to start, or has no node.
func (s *appDecision) isStartingFailure(p *Process) bool {
	return p.hasFailedToStart() || !s.hasNode(p)
}
