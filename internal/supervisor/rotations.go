package supervisor

import (
	"time"

	"github.com/supvisors/supvisors/internal/process"
)

// rotations tells when logs are rotated by log_rotate_at. The ticks ask it, which come at each full minute of the wall clock.
type rotations struct {
	asked time.Time           // at the last tick
	plans map[string]rotation // by the value of the option
}

type rotation struct{ last, next time.Time }

func newRotations(now time.Time) *rotations {
	return &rotations{asked: now.Round(0), plans: map[string]rotation{}}
}

// rotate has the logs rotated whose time has come.
func (r *rotations) rotate(now time.Time, all []*managed) {
	now = now.Round(0)
	if now.Before(r.asked) { // the clock was set back
		clear(r.plans)
		r.asked = now
	}
	for _, m := range all {
		if r.due(&m.spec.Stdout, now) { // both streams have the same
			m.RotateLogs()
		}
	}
	r.asked = now
}

func (r *rotations) due(log *process.LogSpec, now time.Time) bool {
	if log.RotateAt == "" {
		return false
	}
	plan := r.plans[log.RotateAt]
	if plan.next.IsZero() {
		plan.next = log.NextRotation(r.asked)
	}
	if !plan.next.After(now) {
		plan = rotation{last: now, next: log.NextRotation(now)}
	}
	r.plans[log.RotateAt] = plan
	return plan.last.Equal(now)
}
