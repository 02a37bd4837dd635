package process

import (
	"cmp"
	"time"
)

// The defaults of alive_period and alive_failures. A Spec without an alive_check does not hold them.
const (
	defaultAlivePeriod   = 10 * time.Second
	defaultAliveFailures = 3
)

// HealthCheck is the check that runs while a process is RUNNING. Its Kind is NoCheck if there is none.
type HealthCheck struct {
	Check
	// Option names the option that configures the check.
	Option string
	Period time.Duration
	// Failures is the number of consecutive failures that make the process unhealthy.
	Failures int
}

// HealthCheck returns the alive_check, or the ready_check that takes its place in an app. The result is derived and
// not stored in the Spec, so that it does not change the fingerprints of running processes.
func (s *Spec) HealthCheck() HealthCheck {
	if !s.keepsReadyCheck() {
		return HealthCheck{Check: s.Alive, Option: "alive_check", Period: s.AlivePeriod, Failures: s.AliveFailures}
	}
	return HealthCheck{
		Check:    s.Ready,
		Option:   "ready_check",
		Period:   cmp.Or(s.AlivePeriod, defaultAlivePeriod),
		Failures: cmp.Or(s.AliveFailures, defaultAliveFailures),
	}
}

// keepsReadyCheck reports whether the ready_check keeps running after the start.
func (s *Spec) keepsReadyCheck() bool {
	return s.IsInApp() && s.Schedule == "" && s.Alive.Kind == NoCheck && s.Ready.IsNetwork()
}

// ActionFor returns what the daemon does with a process that lacks a sign of life. A failed ready_check never ends
// the process, because it often means that a database is down, which no restart repairs.
func (s *Spec) ActionFor(sign Sign) AliveAction {
	if sign == AliveCheck && s.keepsReadyCheck() {
		return AliveNone
	}
	return s.AliveAction
}
