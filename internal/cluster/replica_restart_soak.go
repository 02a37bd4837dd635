package cluster

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/supvisors/supvisors/internal/cluster/settings"
	"github.com/supvisors/supvisors/internal/lib/shellword"
	"github.com/supvisors/supvisors/internal/process"
)

// Changed secrets can break a program just as a new version can. A rolling restart therefore soaks each program's first
// process with the new secrets: it observes that process for a while, and stops no other replica meanwhile. The Core
// watches the process. The daemon finds the soak in the View, times it, judges the front page and the requests as in a
// deploy, and responds with EndSoak.

// A Soak asks the local daemon to judge a replica, which may be on another node.
type Soak struct {
	// ID is unique within one Core.
	ID      uint64
	Program process.Namespec
	// Replica describes the replica when the soak began.
	Replica ReplicaView
}

// EndSoak gives the verdict on a Soak. The request's result is true, even if no restart awaits the verdict any more.
type EndSoak struct {
	ID uint64
	// Failure is a clause that says what was wrong with the replica's responses. It is empty if the replica has passed.
	Failure string
}

func (EndSoak) request() {}

// soakRun is the state of the soak of one child.
type soakRun struct {
	// soak is nil until a suitable child serves. subject identifies its replica, and requestClock is the clock of the
	// last command for that replica when the soak began.
	soak         *Soak
	subject      copyID
	requestClock int64
	hasPassed    bool
	// failure is a clause that says how the soak has failed, or "".
	failure string
}

func (t *soakRun) isOpen() bool    { return !t.hasPassed && t.failure == "" }
func (t *soakRun) isSoaking() bool { return t.isOpen() && t.soak != nil }

func (t *soakRun) begin(s *replicaScheduler, l *layout, subject *replica) {
	s.lastSoakID++
	t.soak = &Soak{ID: s.lastSoakID, Program: l.name, Replica: s.buildReplicaView(l, subject)}
	t.subject, t.requestClock = subject.id(), subject.request.Clock
}

func (t *soakRun) describeSubject() string {
	text := t.soak.Replica.Name.String() + " on " + t.soak.Replica.Nick
	if t.soak.Replica.IsSpare {
		return "the spare " + text
	}
	return text
}

// secretsTrial is the state of one program to which a restart brings changed secrets.
type secretsTrial struct {
	// Halt is stored if the program fails. Its To is the clock of the secrets that are on trial.
	settings.Halt
	program process.Namespec
	soakRun
}

// trialOf returns the trial of a program, or nil.
func (r *replicaRestart) trialOf(program process.Namespec) *secretsTrial {
	if i := slices.IndexFunc(r.trials, func(t *secretsTrial) bool { return t.program == program }); i >= 0 {
		return r.trials[i]
	}
	return nil
}

// openTrial begins a trial if a replica's next start will use secrets that are new to the replica, or that have failed
// before. If the secrets change again during the restart, the trial starts over.
func (r *replicaRestart) openTrial(l *layout, before ReplicaView) {
	isService := !l.options.IsJob && !l.isManualTask
	if !r.control.InTurn || !r.control.ChecksPages || !isService || l.definition.Version == 0 {
		return
	}
	current := r.scheduler.settings.current
	clock := current.SecretsClock(l.name.Group)
	from := clock
	if before.Info != nil && before.Info.Replica.TracksRestarts {
		from = before.Info.Replica.SecretsClock
	}
	if halt, exists := current.Halt(l.name.Group, l.name.Process); exists {
		from = min(from, halt.From)
	}
	switch t := r.trialOf(l.name); {
	case from >= clock:
	case t == nil:
		r.trials = append(r.trials, &secretsTrial{program: l.name, Halt: settings.Halt{From: from, To: clock}})
	case t.To < clock && t.hasPassed:
		*t = secretsTrial{program: l.name, Halt: settings.Halt{From: t.To, To: clock}}
	case t.soak == nil && t.isOpen():
		t.To = clock
	}
}

// skipTrialIfRestarted skips a program's soak if a restart has already succeeded with the current secrets.
func (r *replicaRestart) skipTrialIfRestarted(l *layout) {
	if t := r.trialOf(l.name); t != nil {
		isLater := func(restart settings.Record) bool { return restart.RestartClock() > t.To }
		_, hasHalted := r.scheduler.settings.current.Halt(l.name.Group, l.name.Process)
		t.hasPassed = !hasHalted && slices.ContainsFunc(l.completedRestarts(), isLater)
	}
}

// advanceTrials begins and watches the soaks, and halts the restart if one has failed.
func (r *replicaRestart) advanceTrials(targets []*restartTarget, state *requestState) {
	for _, target := range targets {
		if target.isOld && !target.isOrdered && r.haltReason == "" {
			r.openTrial(target.layout, target.view)
		}
	}
	for _, t := range r.trials {
		l := r.scheduler.layoutOf(t.program)
		if l == nil {
			t.soak = nil
			continue
		}
		if t.isSoaking() {
			r.watchSoak(l, &t.soakRun, t.hasEndedAsBefore)
			if t.hasPassed {
				r.scheduler.removeHalt(t.program)
			}
		}
		if t.soak == nil && r.needsSoak(l) && r.haltReason == "" {
			r.beginSoak(l, t, targets)
		}
		switch {
		case t.hasPassed:
			state.steps++
		case t.isSoaking():
			state.isWaiting = true
			state.awaitsSoak = true
		case t.failure != "" && r.haltReason == "":
			r.haltReason = fmt.Sprintf("%s has failed with the changed secrets: %s", t.describeSubject(), t.failure)
		}
	}
}

// needsSoak reports whether a child of the program has yet to pass its soak.
func (r *replicaRestart) needsSoak(l *layout) bool {
	t := r.trialOf(l.name)
	return t != nil && t.isOpen() && !r.control.IsForced
}

// beginSoak begins the soak of the spare, or else of a replaced replica, if one of them serves with the secrets.
func (r *replicaRestart) beginSoak(l *layout, t *secretsTrial, targets []*restartTarget) {
	s := r.scheduler
	var candidates []*replica
	if l.spare != nil {
		candidates = append(candidates, l.spare.replica)
	}
	for _, target := range targets {
		if target.layout == l && !target.isOld && !target.hasCrashed {
			candidates = append(candidates, target.replica)
		}
	}
	for _, c := range candidates {
		if v := s.buildReplicaView(l, c); v.runsWell() && v.hasSecretsOf(t.To) {
			t.begin(s, l, c)
			return
		}
	}
}

// watchSoak fails a soak whose process has exited or is unhealthy. If the process is gone because of another command or
// a lost node, watchSoak discards the soak, so that a new soak can begin. An exit passes if isExcused returns true.
func (r *replicaRestart) watchSoak(
	l *layout, t *soakRun, isExcused func(before ReplicaView, ended *ProcessInfo, hasDomain bool) bool,
) {
	s := r.scheduler
	subject := l.byID[t.subject]
	if subject == nil || subject.holder() == nil {
		t.soak = nil
		return
	}
	h, v := subject.holder(), s.buildReplicaView(l, subject)
	isGone := h.info == nil || !s.isConnected(h.node) || v.Identifier != t.soak.Replica.Identifier
	isCommanded := h.isLeaving || h.isReplacing || h.node.shutdown != nil || subject.request.Clock != t.requestClock
	switch isSame := isSameRun(t.soak.Replica, v); {
	case isGone, !isSame && isCommanded:
		t.soak = nil
	case !isSame && (h.info.State == process.Stopping || h.info.Replica.UnhealthyStop != ""):
		t.failure = "its node has had to stop it; see supervisorctl why " + shellword.Quote(v.Name.String())
	case !isSame && isExcused(r.control.before[l.controlledID(v)], h.info, l.options.HasDomain):
		t.hasPassed = true
	case !isSame:
		t.failure = fmt.Sprintf("it has ended (%s); see supervisorctl crash %s",
			cmp.Or(h.info.How, h.info.State.String()), shellword.Quote(l.name.String()))
		if !h.info.crashed() && r.control.Soak == 0 {
			t.failure += ". Only if the program is meant to exit this soon, use --force"
		}
	case v.IsUnhealthy():
		t.failure = "it is unhealthy: " + h.info.Unhealthy
	}
}

// hasEndedAsBefore is like that of soakRun, but only a predecessor with other secrets can excuse the exit.
func (t *secretsTrial) hasEndedAsBefore(before ReplicaView, ended *ProcessInfo, hasDomain bool) bool {
	return !before.hasSecretsOf(t.To) && t.soakRun.hasEndedAsBefore(before, ended, hasDomain)
}

// hasEndedAsBefore reports whether the soaking child has exited by design, like a worker that limits its own lifetime.
// before describes the replica when the restart began.
func (t *soakRun) hasEndedAsBefore(before ReplicaView, ended *ProcessInfo, hasDomain bool) bool {
	old, soaked := before.Info, t.soak.Replica.Info
	if old == nil || before.Identifier != t.soak.Replica.Identifier {
		return false
	}
	between := func(from, to float64) time.Duration { return time.Duration((to - from) * float64(time.Second)) }
	predecessor := process.Predecessor{
		HasRecycled: old.Restarts > old.Repairs || soaked.Restarts > soaked.Repairs,
		Lifetime:    between(old.StartMono, soaked.StartMono),
	}
	return predecessor.Excuses(process.Exit{
		IsExpected:  ended.hasSucceeded(),
		WillRestart: ended.WillRestart,
		HasDomain:   hasDomain,
		Lifetime:    between(soaked.StartMono, ended.StopMono),
	})
}

// assessSoak returns the view of a replica with the progress of its soak, and whether that soak decides its progress.
func (r *replicaRestart) assessSoak(target *restartTarget, v ReplicaView) (ReplicaView, bool) {
	if target == nil || target.layout == nil {
		return v, false
	}
	t, c := r.trialOf(target.layout.name), r.childSoakOf(target.layout.name, target.replica)
	isOnTrial := t != nil && t.soak != nil && !t.hasPassed && t.subject == target.replica.id()
	switch {
	case isOnTrial && !t.isSoaking():
		v.Progress, v.Reason = ReplicaStuck, "it has failed with the changed secrets: "+t.failure
	case c != nil && c.failure != "":
		v.Progress, v.Reason = ReplicaStuck, "it has failed its soak: "+c.failure
	case isOnTrial:
		v.Progress, v.Reason = ReplicaChanging, "its soak with the changed secrets has not ended"
	case c != nil && c.isSoaking():
		v.Progress, v.Reason = ReplicaChanging, "its soak has not ended"
	default:
		return v, false
	}
	return v, true
}

// hasFailedSoak reports whether a replica has failed its soak.
func (r *replicaRestart) hasFailedSoak(v ReplicaView) bool {
	hasFailed := func(t *soakRun) bool { return t.failure != "" && t.soak != nil && t.soak.Replica.Name == v.Name }
	return slices.ContainsFunc(r.trials, func(t *secretsTrial) bool { return hasFailed(&t.soakRun) }) ||
		slices.ContainsFunc(r.childSoaks, func(c *childSoak) bool { return hasFailed(&c.soakRun) })
}

// runsWell reports whether a replica is RUNNING, and neither a check nor the gate has found a fault.
func (r ReplicaView) runsWell() bool {
	isRunning := r.Progress == ReplicaReady && r.Info != nil && r.Info.State == process.Running
	return isRunning && !r.IsUnhealthy() && r.CheckFailure == "" && r.Gate() == process.Gate{}
}

// hasSecretsOf reports whether the child of a replica began with the secrets of that clock, or with later ones.
func (r ReplicaView) hasSecretsOf(clock int64) bool {
	return r.Info != nil && r.Info.Replica.SecretsClock >= clock
}

// soakingTrials returns the trials of all requests that wait for an EndSoak.
func (s *replicaScheduler) soakingTrials() (trials []*secretsTrial) {
	for _, request := range s.requests {
		if request.restart != nil {
			trials = append(trials, matching(request.restart.trials, (*secretsTrial).isSoaking)...)
		}
	}
	return trials
}

func (s *replicaScheduler) soakViews() (soaks []Soak) {
	for _, t := range s.soakingTrials() {
		soaks = append(soaks, *t.soak)
	}
	return soaks
}

func (s *replicaScheduler) endSoak(verdict EndSoak) {
	for _, t := range s.soakingTrials() {
		if t.soak.ID != verdict.ID {
			continue
		}
		t.failure = verdict.Failure
		t.hasPassed = verdict.Failure == ""
		t.FailsVisitors = !t.hasPassed
		if t.hasPassed {
			s.removeHalt(t.program)
		}
	}
}
