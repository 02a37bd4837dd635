package supervisor

import (
	"context"
	"time"

	"github.com/supvisors/supvisors/internal/supervisor/event"
)

// tickPeriods lists the TICK periods in the order in which they are published when several coincide.
var tickPeriods = [...]event.TickPeriod{event.Every5, event.Every60, event.Every3600}

// publishTicks publishes a TICK event whenever a new period of the wall clock begins, until ctx ends. As in
// Supervisor, there is no event for the initial period, and a clock jump over several periods yields only one
// event.
func publishTicks(ctx context.Context, publish func(event.Event)) {
	last := [len(tickPeriods)]time.Time{}
	now := time.Now()
	for i, p := range tickPeriods {
		last[i] = periodStart(p, now)
	}
	timer := time.NewTimer(untilNextTick(now))
	defer timer.Stop()
	for {
		select {
		case <-ctx.Done():
			return
		case <-timer.C:
		}
		now = time.Now()
		for i, p := range tickPeriods {
			if begin := periodStart(p, now); !begin.Equal(last[i]) {
				last[i] = begin
				publish(event.Tick{Period: p, When: begin})
			}
		}
		timer.Reset(untilNextTick(now))
	}
}

// periodStart returns the start of the period that contains now. Periods are counted from the Unix epoch.
func periodStart(p event.TickPeriod, now time.Time) time.Time {
	s := now.Unix()
	return time.Unix(s-s%int64(p), 0)
}

// untilNextTick returns the time until the next 5-second period begins.
func untilNextTick(now time.Time) time.Duration {
	return periodStart(event.Every5, now).Add(time.Duration(event.Every5) * time.Second).Sub(now)
}
