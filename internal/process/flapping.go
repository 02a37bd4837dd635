package process

import (
	"time"

	"github.com/supvisors/supvisors/internal/lib/caller"
)

// A process is flapping if it was restarted automatically flappingRestarts times within flappingPeriod.
const (
	flappingRestarts = 3
	flappingPeriod   = 10 * time.Minute
)

// A replica of an app has recovered once it has stayed up for recoveryFactor times the longest interval between its
// last restarts, and at least for minRecovery.
const (
	recoveryFactor = 3
	minRecovery    = time.Minute
)

// Restarts tracks the automatic restarts since the last requested start. These follow an exit, a failed start,
// or a stop that the daemon initiated, for example because of memory_restart.
type Restarts struct {
	Count int `json:"count"`
	// Repairs counts the restarts that did not follow an expected exit.
	Repairs int `json:"repairs,omitempty"`
	// Latest holds the times of the most recent restarts, oldest first. Unused entries are zero.
	Latest [flappingRestarts]time.Time `json:"latest"`
}

// recordRestart records an automatic restart, before the process leaves its previous state.
func (s *step) recordRestart(isByCluster bool) {
	r := &s.m.Restarts
	r.Count++
	if s.m.State != Exited || !s.m.Expected {
		r.Repairs++
	}
	if s.countsAsFlapping(isByCluster) {
		copy(r.Latest[:], r.Latest[1:])
		r.Latest[flappingRestarts-1] = s.now
	}
}

// countsAsFlapping reports whether an automatic restart counts towards flapping.
//
// The cluster also restarts sound processes, with their application or after the loss of a node. Its restart counts only
// if the last run has failed, or was stopped by a check or a limit.
//
// In an app, the retry of a failed start does not count. The replica is reported as missing for as long as its starts
// fail, and one outage of its database would otherwise look like a crash loop after the recovery.
func (s *step) countsAsFlapping(isByCluster bool) bool {
	switch s.m.State {
	case Backoff, Fatal:
		return !s.spec.IsInApp()
	case Exited:
		return !isByCluster || !s.m.Expected
	case Stopped:
		reason := s.m.Cause.Kind
		return !isByCluster || reason == caller.ReasonNotAlive || reason.IsAutomaticRestart()
	}
	return true
}

// FlappingUntil returns the time at which a process with the given automatic restarts, oldest first, stops counting as
// flapping if it stays up. It returns zero if there were too few restarts.
func FlappingUntil(restarts []time.Time, isInApp bool) time.Time {
	latest := LatestRestarts(restarts)
	if len(latest) < flappingRestarts {
		return time.Time{}
	}
	oldest, newest := latest[0], latest[flappingRestarts-1]
	if oldest.IsZero() || newest.Sub(oldest) > flappingPeriod {
		return time.Time{}
	}
	until := oldest.Add(flappingPeriod)
	if !isInApp {
		return until
	}
	recovery := minRecovery
	for i, at := range latest[1:] {
		recovery = max(recovery, recoveryFactor*at.Sub(latest[i]))
	}
	return earlier(until, newest.Add(recovery))
}

// LoopSpan returns the time that the last restarts of a flapping process took together, given its start and the result
// of FlappingUntil. A run that lasts longer has outlived each run between them. For a replica of an app, the result is
// the time until it has recovered, if that is shorter.
func LoopSpan(start, flappingUntil time.Time) time.Duration {
	remaining := flappingUntil.Sub(start)
	if remaining <= 0 {
		return 0
	}
	return min(flappingPeriod-remaining, remaining)
}

// LatestRestarts returns the end of a list of restarts, as far as FlappingUntil needs it.
func LatestRestarts(restarts []time.Time) []time.Time {
	return restarts[max(0, len(restarts)-flappingRestarts):]
}

// stableAt returns the time at which a flapping process will have stayed up for a whole flappingPeriod. It
// returns zero if the process has not been flapping.
func (r *Restarts) stableAt() time.Time {
	if FlappingUntil(r.Latest[:], false).IsZero() {
		return time.Time{}
	}
	return r.Latest[flappingRestarts-1].Add(flappingPeriod)
}

// clearFlapping forgets the recent restarts once the process is stable, and announces the change of health.
func (s *step) clearFlapping() {
	if s.isDue(s.m.Restarts.stableAt()) {
		s.m.Restarts.Latest = [flappingRestarts]time.Time{}
		s.emit(HealthChanged{Info: s.Info()})
	}
}

// Flapping reports whether the process is in a restart loop. See [FlappingUntil].
func (i *Info) Flapping(now time.Time) bool { return now.Before(i.FlappingUntil) }

// WillRestart reports whether a process that is down will be started again automatically.
func (i *Info) WillRestart(s *Spec) bool {
	return i.Again || i.State == Exited && !i.Disabled && !i.StaysDown && s.Restarts(i.ExitStatus)
}
