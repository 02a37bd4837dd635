package process

import "time"

// A process flaps when it was restarted by itself flappingRestarts times within flappingPeriod.
const (
	flappingRestarts = 3
	flappingPeriod   = 10 * time.Minute
)

// Restarts are the starts that the daemon has decided on by itself since the last requested start: after an exit or a
// failed start, and after a stop of its own, such as for memory_restart.
type Restarts struct {
	Count  int                         `json:"count"`
	Latest [flappingRestarts]time.Time `json:"latest"` // oldest first, zero for none
}

func (r *Restarts) add(now time.Time) {
	r.Count++
	copy(r.Latest[:], r.Latest[1:])
	r.Latest[flappingRestarts-1] = now
}

// flappingUntil returns when the process will not flap any more if it stays up; zero when it has not been restarted often enough.
func (r *Restarts) flappingUntil() time.Time {
	oldest := r.Latest[0]
	if oldest.IsZero() || r.Latest[flappingRestarts-1].Sub(oldest) > flappingPeriod {
		return time.Time{}
	}
	return oldest.Add(flappingPeriod)
}

// calmAt returns when a process that has flapped will have been up for long enough to count as well; zero when it has not.
func (r *Restarts) calmAt() time.Time {
	if r.flappingUntil().IsZero() {
		return time.Time{}
	}
	return r.Latest[flappingRestarts-1].Add(flappingPeriod)
}

// calmDown announces that a process does not flap any more.
func (s *step) calmDown() {
	if s.due(s.m.Restarts.calmAt()) {
		s.m.Restarts.Latest = [flappingRestarts]time.Time{}
		s.do(HealthChanged{s.Info()})
	}
}

// Flapping reports whether the process comes up again and again: three automatic restarts within ten minutes.
func (i *Info) Flapping(now time.Time) bool { return now.Before(i.FlappingUntil) }

// ComesBack reports whether a process that is down will be started again automatically.
func (i *Info) ComesBack(s *Spec) bool {
	return i.Again || i.State == Exited && !i.Disabled && s.Restarts(i.ExitStatus)
}
