package process

import (
	"log/slog"
	"slices"
	"time"
)

// A due time that has run does not run again after the clock was set back by up to maxRewind. Due times that the clock
// has only jumped over do run, so a clock that was briefly ahead does not pause a job. An interval has no such times.

// maxRewind is the greatest backward step of a clock after which a job repeats no run, as in cron. After a greater step,
// waiting would do more harm than repeating.
const maxRewind = 3 * time.Hour

// pastRuns remembers the recent due times of a job that have run.
type pastRuns struct {
	// knownSince is the first due time that this daemon has seen. All earlier ones count as run. It may be zero.
	knownSince time.Time
	// times holds the later due times that have run, as sorted Unix seconds.
	times []int64
}

// add records that a due time has run, and forgets the times that no step of up to maxRewind can bring back.
func (p *pastRuns) add(due int64, now time.Time) {
	expired, _ := slices.BinarySearch(p.times, now.Add(-maxRewind).Unix())
	p.times = p.times[expired:]
	if i, found := slices.BinarySearch(p.times, due); !found {
		p.times = slices.Insert(p.times, i, due)
	}
}

func (p *pastRuns) contains(due time.Time) bool {
	_, found := slices.BinarySearch(p.times, due.Unix())
	return found || due.Before(p.knownSince)
}

// hasCronSchedule reports whether the process is a job that runs at times of the wall clock.
func (m *Machine) hasCronSchedule() bool { return m.plan != nil && m.plan.Interval() == 0 }

// recordDueRun records that the run for a due time has begun, on any node.
func (s *step) recordDueRun(due int64) {
	if s.hasCronSchedule() {
		s.pastRuns.add(due, s.now)
	}
}

// assumeRunsBefore records that an earlier daemon or another node has carried out the schedule up to a due time. It
// ignores a time that is not in the schedule, because that time comes from another time zone.
func (m *Machine) assumeRunsBefore(due time.Time) {
	if m.hasCronSchedule() && m.plan.Includes(due) && due.After(m.pastRuns.knownSince) {
		m.pastRuns.knownSince = due
	}
}

// skipPastRuns moves the next run past the due times that have already run.
func (s *step) skipPastRuns() {
	past, now, planned := &s.pastRuns, s.now.Round(0), s.m.NextRun
	if !s.hasCronSchedule() || !planned.After(now) {
		return
	}
	horizon := now.Add(maxRewind)
	if len(past.times) > 0 && past.times[len(past.times)-1] > horizon.Unix() {
		*past = pastRuns{}
	}
	if past.knownSince.After(horizon) && past.knownSince.After(s.plan.Next(horizon)) {
		past.knownSince = time.Time{}
	}
	var skipped time.Time
	for !s.m.NextRun.IsZero() && past.contains(s.m.NextRun) {
		skipped = s.m.NextRun
		s.m.NextRun = s.plan.Next(skipped)
	}
	if IsAhead(skipped.Unix(), now.Unix()) {
		s.log(slog.LevelWarn, "the next run of '%s' is at %s, because the earlier ones took place while a clock was ahead",
			s.spec.Name, s.m.NextRun.Format(time.RFC3339))
	}
}
