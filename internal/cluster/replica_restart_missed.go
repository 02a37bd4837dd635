package cluster

import (
	"cmp"
	"slices"
	"time"

	"github.com/supvisors/supvisors/internal/cluster/settings"
)

// The Master replaces the replicas that have missed a stored restart. It also completes a restart whose node is lost.
// For both, it runs a restart in turn without a client, so that the same budget, spare and halt apply as in a command.

// MissedRestartReason is a clause that explains ReplicaView.HasMissedRestart to users.
const MissedRestartReason = "it has missed a restart, and is replaced once the other replicas serve"

// missedRestartRetry is how long the Master waits after it has failed to replace the replicas of a program.
const missedRestartRetry = 60 * time.Second

// missedRestarts is the Master's state for one program.
type missedRestarts struct {
	// isUnderWay is true while a request replaces the replicas.
	isUnderWay bool
	// noticedAt is since when the Master has had work to do, or zero. retryAt is the earliest time for the next request.
	noticedAt, retryAt time.Time
}

// reviewMissedRestarts queues a program for beginMissedRestarts if the Master has had work to do for catchUpGrace. It
// waits, because the record of a restart may arrive before the nodes whose restarted copies make a stop unnecessary.
func (s *replicaScheduler) reviewMissedRestarts(l *layout) {
	if l.missed.isUnderWay || !s.hasMissedRestartWork(l) {
		l.missed.noticedAt = noDeadline
		return
	}
	now := s.core.currentTime()
	l.missed.noticedAt = earliest(l.missed.noticedAt, now)
	for _, at := range []time.Time{l.missed.retryAt, l.missed.noticedAt.Add(catchUpGrace)} {
		if at.After(now) {
			s.wake(l.program, at)
			return
		}
	}
	s.missedPrograms = appendNew(s.missedPrograms, l.program)
	s.claims.hasNews = true
}

// isRestartLeftToMaster reports whether no roll-out and no command is replacing the replicas of a program.
func (s *replicaScheduler) isRestartLeftToMaster(l *layout) bool {
	return l.plan == nil && !slices.ContainsFunc(l.restarts, func(r settings.Record) bool {
		n := s.nodeByNick(r.RestartNick())
		return isUnderWay(r) && !r.IsAbandoned() && n != nil && s.mayHoldReplicas(n)
	})
}

// hasMissedRestartWork reports whether a restart has lost its node, or a replica that has missed one can be replaced.
// Such a replica waits for all others, because they may be down for a reason that would also hit its successor.
func (s *replicaScheduler) hasMissedRestartWork(l *layout) bool {
	if len(l.restarts) == 0 || s.master != s.self || s.hasUnknownNodes() || !s.isRestartLeftToMaster(l) {
		return false
	}
	if slices.ContainsFunc(l.restarts, isUnderWay) {
		return true
	}
	hasWork := false
	budgets := s.budgetsOf(l)
	for _, r := range l.regularReplicas() {
		switch h := r.holder(); {
		case s.isDueForMissedRestart(l, r):
			offer := l.offers[h.node]
			canStart := s.isConnected(h.node) && !l.isBehind(h.node) && offer != nil && !offer.IsDisabled
			if canStart && !hasWork {
				hasWork = !r.usesBudget() || !budgets.get(forRequest).check(r).isLasting
			}
		case r.isStopped, h == nil && s.progressOf(l, r) == ReplicaStuck, h.gate().IsTolerated():
		case !s.serves(r):
			return false
		}
	}
	return hasWork
}

// isDueForMissedRestart reports whether a replica has missed a restart, and no update lock postpones its stop.
func (s *replicaScheduler) isDueForMissedRestart(l *layout, r *replica) bool {
	return r.missesAny(l.restarts) && s.awaitLock(l.lockWaits, l.program, r.holder().node) != lockAwaited
}

// beginMissedRestarts begins one request for the queued programs of each app, so that one failure halts them all.
func (s *replicaScheduler) beginMissedRestarts() {
	byApp := map[string][]*program{}
	for _, p := range s.missedPrograms {
		if p.layout != nil && s.hasMissedRestartWork(p.layout) {
			byApp[p.name.Group] = append(byApp[p.name.Group], p)
		}
	}
	s.missedPrograms = nil
	for _, app := range sortedKeys(byApp) {
		s.requests = append(s.requests, s.requestMissedRestarts(byApp[app]))
	}
}

// requestMissedRestarts returns a restart in turn that takes the children of the other replicas for restarted ones.
func (s *replicaScheduler) requestMissedRestarts(programs []*program) *replicaRequest {
	ctl := &control{
		ControlReplicas: ControlReplicas{Verb: VerbRestart, InTurn: true, Wait: true, ChecksPages: true},
		before:          map[controlledID]ReplicaView{},
	}
	var restarts []settings.Record
	for _, p := range programs {
		l := p.layout
		p.missed.isUnderWay = true
		restarts = append(restarts, l.restarts...)
		ctl.selections = append(ctl.selections, selection{program: p.name, skipsStopped: true})
		for _, r := range l.regularReplicas() {
			v := s.buildReplicaView(l, r)
			id := l.controlledID(v)
			if s.isDueForMissedRestart(l, r) {
				s.core.log(Info, "%s on %s has missed a restart, and will be replaced", v.Name, v.Nick)
			} else {
				v.Info = nil
			}
			ctl.before[id] = v
		}
	}
	request := &replicaRequest{isDetached: true, outlivesClient: true, progressAt: s.core.currentTime()}
	ctl.restart = newReplicaRestart(s, ctl, &request.claimant)
	request.restart = ctl.restart
	for _, p := range programs {
		ctl.restart.skipTrialIfRestarted(p.layout)
	}
	isInterrupted := false
	request.advance = func() requestState {
		if !isInterrupted && !s.mayContinueMissedRestarts(programs, restarts) {
			isInterrupted = true
			ctl.restart.haltReason = cmp.Or(ctl.restart.haltReason, "another change has taken over")
		}
		return s.advanceControl(ctl)
	}
	request.end = func() {
		var retryAt time.Time
		if !isInterrupted {
			s.endRestarts(restarts, ctl.hasSucceeded)
			ctl.restart.storeHalts()
			if ctl.restart.hasOldChildren() {
				retryAt = s.core.currentTime().Add(missedRestartRetry)
			}
		}
		for _, p := range programs {
			p.missed = missedRestarts{retryAt: retryAt}
			s.touchProgram(p.name)
		}
	}
	return request
}

// mayContinueMissedRestarts reports whether the local node is still in charge, and the restarts are unchanged.
func (s *replicaScheduler) mayContinueMissedRestarts(programs []*program, restarts []settings.Record) bool {
	var current []settings.Record
	for _, p := range programs {
		if p.layout == nil || !s.isRestartLeftToMaster(p.layout) {
			return false
		}
		current = append(current, p.layout.restarts...)
	}
	return s.master == s.self && slices.Equal(current, restarts)
}

// hasOldChildren reports whether the restart has left any replica as it was.
func (r *replicaRestart) hasOldChildren() bool {
	for _, t := range r.targets {
		if t.isOld {
			return true
		}
	}
	return false
}
