package plan

import "slices"

// admit checks a ticket against the desired state and the last run of its process. The zero Verdict admits the ticket.
func (s *scope) admit(e *entry) Verdict {
	t := e.ticket
	isPaused := e.Want == WantPause && s.app.IsUpdating
	switch {
	case e.isStoppedByUser() && !isPaused && !t.OverridesStop:
		return withdraw(StoppedByUser)
	case t.IsUnderWay:
		return Verdict{Act: Keep, Reason: Running}
	case t.AwaitsStop:
		return waitFor(AwaitsStop, nil)
	}
	if change := s.findAwaitedChange(e, isPaused); change != None {
		return Verdict{Act: Wait, Reason: change, IsDormant: t.Kind.IsAutomatic() && !t.HasBegun}
	}
	if reason := s.findObjection(e); reason != None {
		return withdraw(reason)
	}
	return Verdict{}
}

// findAwaitedChange returns what is changing the application, if the ticket has to wait for that.
func (s *scope) findAwaitedChange(e *entry, isPaused bool) Reason {
	t, app := e.ticket, s.app
	switch {
	case isPaused && !t.OverridesStop, t.IsInterrupted && app.IsUpdating:
		return AwaitsUpdate
	case t.HasBegun || t.Kind.IsRequest():
		return None
	case s.IsElecting:
		return AwaitsElection
	case !t.Kind.IsAutomatic():
		return None
	case app.AwaitsStrategy:
		return AwaitsStrategy
	case app.IsStopping:
		return AwaitsStop
	case e.traits.force == startsMissing && (app.IsUpdating || app.IsRollingOut):
		return AwaitsUpdate
	}
	return None
}

// findObjection returns why a ticket of its kind does not start the process, or None.
func (s *scope) findObjection(e *entry) Reason {
	t, force := e.ticket, e.traits.force
	switch {
	case force == startsAll || e.isOnItsWay():
		return None
	case e.IsDone:
		if t.Kind.IsAutomatic() && !s.isKeptDown && s.preparesAtOnce(e) {
			return None
		}
		return Finished
	case force >= retriesSteps:
		return None
	case e.Phase == PhaseFailed && (e.IsStep || force == startsMissing):
		return Failed
	case e.Want == WantFinished && (e.Phase == PhaseExited || force == startsMissing):
		return Finished
	case e.Want == WantNothing && (e.IsStep || force == startsMissing):
		return NotWanted
	case s.isKeptDown && !t.HasBegun && s.obeysStrategy(t):
		return StoppedByStrategy
	case force == startsMissing:
		return s.findWhyNotMissing(e)
	}
	return None
}

// findWhyNotMissing returns why a ticket with the force startsMissing leaves a desired process alone, or None.
func (s *scope) findWhyNotMissing(e *entry) Reason {
	switch {
	case e.isUp() || e.Phase == PhaseRestarting:
		return Running
	case e.IsDisabled:
		return Disabled
	case e.IsManualTask && e.ticket.Kind != Restored:
		return Untriggered
	case e.IsFrozen:
		return Frozen
	case e.Phase == PhaseEvicted && !e.IsGivenUp && !s.continuesSequence(e):
		return StoppedByStrategy
	case !s.hasNode(e.Process):
		return NoNode
	}
	return None
}

// continuesSequence reports whether the ticket follows that of a required process, so that it continues a sequence which
// that process may have halted.
func (s *scope) continuesSequence(e *entry) bool {
	return e.ticket.HasBegun || slices.ContainsFunc(s.entries, func(other entry) bool {
		return other.HoldsUp && other.Sequence > 0 && other.Sequence < e.Sequence && other.isLive()
	})
}

// obeysStrategy reports whether a ticket must not start an application that a failure strategy has stopped. A Created
// ticket may start it, because an update is a user's attempt to fix the failure. A Sequence ticket may start it only if
// none of its processes has failed or was lost.
func (s *scope) obeysStrategy(t *Ticket) bool {
	hasFailure := func(p *Process) bool { return p.Phase == PhaseLost || p.Phase == PhaseFailed && p.Sequence > 0 }
	return t.Kind == Returned || t.Kind == Sequence && slices.ContainsFunc(s.app.Processes, hasFailure)
}

// isKeptDownByStrategy reports whether the strategy STOP_APPLICATION or STOP keeps the application down.
func (s *scope) isKeptDownByStrategy() bool {
	isActive := func(p *Process) bool {
		isService := p.Sequence > 0 || !p.IsScheduled
		return isService && (p.isUp() || p.Phase == PhaseStopping)
	}
	return !slices.ContainsFunc(s.app.Processes, isActive) && slices.ContainsFunc(s.app.Processes, s.stopsApplication)
}

// stopsApplication reports whether a failure strategy of p stops the whole application because p is down.
func (s *scope) stopsApplication(p *Process) bool {
	switch {
	case !p.isDesired():
		return false
	case p.StopsAllOnFailedStart && (p.hasFailedToStart() || !s.hasNode(p)):
		return true
	}
	// If the process was given up, a start was requested after the failure.
	return p.StopsAllOnFailure && !p.IsGivenUp
}
