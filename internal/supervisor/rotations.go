package supervisor

import (
	"time"

	"github.com/supvisors/supvisors/internal/process"
)

// rotations decides when logs are rotated according to log_rotate_at. It is driven by the TICK events, which
// occur at least at every full minute of the wall clock.
type rotations struct {
	lastTick time.Time
	plans    map[string]rotation // plans is keyed by the value of log_rotate_at.
}

type rotation struct{ last, next time.Time }

func newRotations(now time.Time) *rotations {
	return &rotations{lastTick: now.Round(0), plans: map[string]rotation{}}
}

// rotate rotates the logs whose scheduled time has come.
func (r *rotations) rotate(now time.Time, all []*proc) {
	now = now.Round(0)
	if now.Before(r.lastTick) { // The system clock was set back.
		clear(r.plans)
		r.lastTick = now
	}
	for _, m := range all {
		if r.isDue(&m.spec.Stdout, now) { // Stdout and stderr share the log_rotate_at setting.
			m.RotateLogs(now)
		}
	}
	r.lastTick = now
}

func (r *rotations) isDue(log *process.LogSpec, now time.Time) bool {
	if log.RotateAt == "" {
		return false
	}
	plan := r.plans[log.RotateAt]
	if plan.next.IsZero() {
		plan.next = log.NextRotation(r.lastTick)
	}
	if !plan.next.After(now) {
		plan = rotation{last: now, next: log.NextRotation(now)}
	}
	r.plans[log.RotateAt] = plan
	return plan.last.Equal(now)
}
