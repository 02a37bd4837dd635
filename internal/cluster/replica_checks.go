package cluster

import (
	"reflect"
	"slices"
	"time"

	"github.com/supvisors/supvisors/internal/process"
)

// A replica is unhealthy only after several periodic checks have failed, which is too late for the budget. Before the
// Master allows a stop, it therefore asks for a round of checks: each holder checks its replicas of the program at
// once, and publishes those that fail. The holder repeats a failed check until the replica passes, ends or is unhealthy.

const (
	// recheckPause is the time between a failed check and the next one.
	recheckPause = time.Second
	// roundMargin is how long the Master waits for a holder, beyond the timeout of the check.
	roundMargin = 5 * time.Second
	// validityPerReplica, times the number of replicas, is how long the result of a round counts as fresh. This limits
	// the rate of checks in a large program.
	validityPerReplica = 10 * time.Millisecond
)

// CheckReplica runs the health check of a local replica once. The caller does that in the background and then passes a
// ReplicaChecked event.
type CheckReplica struct {
	Program, Name process.Namespec
	PID           int
}

// ReplicaChecked reports the outcome of a CheckReplica effect. Failure is empty if the check has passed.
type ReplicaChecked struct {
	Check   CheckReplica
	Failure string
}

func (CheckReplica) effect()  {}
func (ReplicaChecked) event() {}

// CheckReport is what a node publishes about the rounds of checks of one program.
type CheckReport struct {
	Program process.Namespec `json:"program"`
	// Asked is the ID of the round that the node waits for as the Master, or 0.
	Asked int64 `json:"asked,omitempty"`
	// Answered is the ID of the Master's round once the node has checked its replicas for it, or 0.
	Answered int64         `json:"answered,omitempty"`
	Failures []FailedCheck `json:"failures,omitempty"`
}

// FailedCheck describes a replica whose last check has failed, but which is not unhealthy yet.
type FailedCheck struct {
	Replica string `json:"replica"`
	PID     int    `json:"pid"`
	Reason  string `json:"reason"`
	// IsLasting is true once the replica has been failing for returnGrace.
	IsLasting bool `json:"lasting,omitempty"`
}

// checkRound is a round that the local node has asked for as the Master. The zero value means that there is none.
type checkRound struct {
	id     int64
	isOver bool
	// until is the deadline for the holders' responses. After the round, it is the expiry time of the result.
	until time.Time
	// unanswered holds the nodes whose answers are missing.
	unanswered []*node
}

// localChecks holds the checks of a program's local replicas that are under way or have failed.
type localChecks struct {
	// round is the ID of the last round for which the checks were begun.
	round  int64
	checks map[CheckReplica]*localCheck
}

type localCheck struct {
	begunAt time.Time
	// dueAt is the time of the next attempt. It is zero while an attempt is running.
	dueAt   time.Time
	failure string
}

// isCheckable reports whether a replica seems to serve, and its node can verify that.
func (r *replica) isCheckable() bool {
	return r.usesBudget() && r.holder().info.Replica.CheckTimeout > 0 && r.holder().info.Unhealthy == ""
}

// isHealthy reports whether a RUNNING replica passes its checks, as far as is known.
func (r *replica) isHealthy() bool { return r.holder().info.Unhealthy == "" && r.failedCheck == nil }

// requireFreshChecks reports whether the Master has just learned which replicas of a program serve. Otherwise it asks
// for a round, whose end leads to another review of the program.
func (s *replicaScheduler) requireFreshChecks(l *layout) bool {
	if l.round.id != 0 {
		return l.round.isOver
	}
	var round checkRound
	var timeout time.Duration
	for _, r := range matching(l.replicas, (*replica).isCheckable) {
		round.unanswered = append(round.unanswered, r.holder().node)
		timeout = max(timeout, r.holder().info.Replica.CheckTimeout)
	}
	if len(round.unanswered) == 0 || len(l.replicas) == 1 {
		return true
	}
	now := s.core.currentTime()
	round.id = s.claims.nextID(now)
	round.until = now.Add(timeout + roundMargin)
	l.round = round
	s.touch(l.program)
	return false
}

// reviewChecks does the local node's part in the rounds of a program, and marks the replicas that have not passed.
func (s *replicaScheduler) reviewChecks(l *layout) {
	if s.master != s.self || len(l.replicas) == 0 || (l.round.isOver && !l.round.until.After(s.core.currentTime())) {
		l.round = checkRound{}
	}
	asked := findCheckReport(s.claims.peers[s.master].Checks, l.name).Asked
	if s.master == s.self && !l.round.isOver {
		asked = l.round.id
	}
	own := s.checkLocalReplicas(l, asked)
	reportOf := func(n *node) CheckReport {
		if n == s.self {
			return own
		}
		return findCheckReport(s.claims.peers[n].Checks, l.name)
	}
	if l.round.id != 0 {
		l.round.advance(s.core.currentTime(), len(l.replicas), func(n *node) bool {
			return !s.isConnected(n) || reportOf(n).Answered == l.round.id
		})
		s.wake(l.program, l.round.until)
	}
	if !l.round.isOver {
		own.Asked = l.round.id
	}
	s.claims.setCheckReport(own)

	for _, r := range matching(l.replicas, (*replica).isCheckable) {
		h := r.holder()
		r.isUnconfirmed = l.round.isOver && slices.Contains(l.round.unanswered, h.node)
		for _, failure := range reportOf(h.node).Failures {
			if failure.Replica == r.name && failure.PID == h.info.PID {
				r.failedCheck = &failure
			}
		}
	}
}

// advance ends a round once all holders are done, or its time is up.
func (r *checkRound) advance(now time.Time, replicas int, isDone func(*node) bool) {
	if r.isOver {
		return
	}
	r.unanswered = slices.DeleteFunc(r.unanswered, isDone)
	if len(r.unanswered) == 0 || !r.until.After(now) {
		r.isOver = true
		r.until = now.Add(time.Duration(replicas) * validityPerReplica)
	}
}

// checkLocalReplicas begins the checks that are due, and returns the results so far. asked is the Master's round, or 0.
func (s *replicaScheduler) checkLocalReplicas(l *layout, asked int64) CheckReport {
	report := CheckReport{Program: l.name, Answered: asked}
	before := l.local
	if asked == 0 && len(before.checks) == 0 {
		return report
	}
	now := s.core.currentTime()
	l.local = localChecks{round: asked, checks: map[CheckReplica]*localCheck{}}
	for _, r := range l.replicas {
		if !r.isCheckable() || r.holder().node != s.self {
			continue
		}
		effect := CheckReplica{Program: l.name, Name: r.holder().info.Namespec(), PID: r.holder().info.PID}
		check := before.checks[effect]
		if check == nil {
			if asked == 0 || asked == before.round {
				continue
			}
			check = &localCheck{begunAt: now, dueAt: now}
		}
		l.local.checks[effect] = check
		if check.dueAt.After(now) {
			s.wake(l.program, check.dueAt)
		} else if !check.dueAt.IsZero() {
			check.dueAt = noDeadline
			s.core.emit(effect)
		}
		if check.failure == "" {
			report.Answered = 0
			continue
		}
		report.Failures = append(report.Failures, FailedCheck{
			Replica:   r.name,
			PID:       effect.PID,
			Reason:    check.failure,
			IsLasting: now.Sub(check.begunAt) >= returnGrace,
		})
	}
	return report
}

func (s *replicaScheduler) handleReplicaChecked(ev ReplicaChecked) {
	p := s.find(ev.Check.Program)
	if p == nil || p.local.checks[ev.Check] == nil {
		return
	}
	s.touch(p)
	if ev.Failure == "" {
		delete(p.local.checks, ev.Check)
		return
	}
	check := p.local.checks[ev.Check]
	check.failure = ev.Failure
	check.dueAt = s.core.currentTime().Add(recheckPause)
}

// findCheckReport returns the report about a program, which is empty if the list has none.
func findCheckReport(reports []CheckReport, program process.Namespec) CheckReport {
	if i := slices.IndexFunc(reports, func(r CheckReport) bool { return r.Program == program }); i >= 0 {
		return reports[i]
	}
	return CheckReport{Program: program}
}

// setCheckReport replaces the local node's report about a program.
func (t *claimTable) setCheckReport(report CheckReport) {
	if reflect.DeepEqual(report, findCheckReport(t.checks, report.Program)) {
		return
	}
	t.isUnpublished = true
	t.checks = slices.DeleteFunc(t.checks, func(r CheckReport) bool { return r.Program == report.Program })
	if report.Asked != 0 || report.Answered != 0 || len(report.Failures) > 0 {
		t.checks = append(t.checks, report)
	}
}
