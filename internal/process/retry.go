package process

import "time"

// The delay before a FATAL replica is started again doubles from firstFatalDelay up to maxFatalDelay.
const (
	firstFatalDelay = 5 * time.Second
	maxFatalDelay   = time.Minute
)

// RetriesFatal reports whether a FATAL process is started again after a growing delay. Outside an app, that holds for a
// replica that should always run, unless one of its options limits or times the attempts.
func (s *Spec) RetriesFatal() bool {
	if s.Replica == nil || s.IsInApp() {
		return s.AppDefaults.RetriesFatal
	}
	hasOwnPolicy := s.StartRetries == 0 || s.RestartLimit.Count > 0 || s.RetryFatal > 0 || s.OptOuts.StaysFatal
	return s.Autorestart == RestartAlways && s.Schedule == "" && !hasOwnPolicy
}

// PlanFatalRetry sets the time of the next start of a FATAL replica, unless that time is already set.
func (m *Snapshot) PlanFatalRetry(spec *Spec, now time.Time) {
	if m.State == Fatal && m.RetryAt.IsZero() && spec.RetriesFatal() {
		m.RetryAt = now.Add(fatalDelay(m.FatalRetries))
	}
}

// fatalDelay returns the delay that follows the given number of failed retries.
func fatalDelay(retries int) time.Duration {
	delay := firstFatalDelay
	for ; retries > 0 && delay < maxFatalDelay; retries-- {
		delay *= 2
	}
	return min(delay, maxFatalDelay)
}

// WillRetry reports whether a process is FATAL and will be started again automatically, unless a user stops it.
func (i *Info) WillRetry(s *Spec) bool {
	// For a replica, StaysDown decides, because the OptOuts of s may be outdated.
	mayRetry := s.Replica != nil || s.RetriesFatal() || s.RetryFatal > 0
	return i.State == Fatal && !i.Disabled && !i.StaysDown && mayRetry
}
