package notify

import (
	"cmp"
	"maps"
	"time"

	"github.com/supvisors/supvisors/internal/api/doctor"
)

// quietPeriods delays alerts during planned maintenance. If users have drained or shut down every node that may run a
// process, its alert waits for doctor.DefaultGrace. After the return of a node, the cluster gets problemDelay to start
// the process. The map is keyed by the name of the process or program. Callers pass in the current time.
type quietPeriods map[string]quietPeriod

type quietPeriod struct {
	began time.Time
	// ended is zero while the nodes are away.
	ended time.Time
}

func quietKey(p doctor.Problem) string { return cmp.Or(p.Name, p.Key()) }

// observe begins and ends the quiet periods. problems must have all problems that exist now.
func (q quietPeriods) observe(problems []doctor.Problem, now time.Time) {
	maps.DeleteFunc(q, func(_ string, period quietPeriod) bool {
		return !period.ended.IsZero() && now.Sub(period.ended) >= problemDelay
	})
	isAway := map[string]bool{}
	for _, p := range problems {
		if p.AwaitsPlannedReturn {
			key := quietKey(p)
			isAway[key] = true
			q[key] = quietPeriod{began: cmp.Or(q[key].began, now)}
		}
	}
	for key, period := range q {
		if !isAway[key] && period.ended.IsZero() {
			q[key] = quietPeriod{began: period.began, ended: now}
		}
	}
}

// until returns the time before which a problem raises no alert, or the zero time. Planned work excuses no crash and no
// failed check.
func (q quietPeriods) until(p doctor.Problem) time.Time {
	period, isQuiet := q[quietKey(p)]
	isExcusable := p.AwaitsPlannedReturn || p.RestsOnAbsence()
	switch {
	case !isQuiet || !isExcusable:
		return time.Time{}
	case period.ended.IsZero():
		return period.began.Add(doctor.DefaultGrace)
	}
	return period.ended.Add(problemDelay)
}
