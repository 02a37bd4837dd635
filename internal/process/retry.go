package process

import "time"

// The delay before a FATAL replica of an app is started again doubles from firstFatalDelay up to maxFatalDelay.
const (
	firstFatalDelay = 5 * time.Second
	maxFatalDelay   = time.Minute
)

// PlanFatalRetry sets the time of the next start of a FATAL replica of an app, unless that time is already set.
func (m *Snapshot) PlanFatalRetry(spec *Spec, now time.Time) {
	if m.State == Fatal && m.RetryAt.IsZero() && spec.AppDefaults.RetriesFatal {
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
	return i.State == Fatal && !i.Disabled && !i.StaysDown && (s.AppDefaults.RetriesFatal || s.RetryFatal > 0)
}
