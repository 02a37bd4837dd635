package schedule

import (
	"time"

	"github.com/robfig/cron/v3"
)

// Schedule is either a cron expression in a time zone, or a fixed interval.
type Schedule struct {
	interval time.Duration // interval is 0 for a cron expression.
	table    *cron.SpecSchedule
	zone     *time.Location
	isWild   bool // The minute or the hour begins with a star.
}

// Interval returns the time between two runs, or 0 for a cron expression.
func (s *Schedule) Interval() time.Duration { return s.interval }

// everyHour is the bit mask of an hour field that matches all 24 hours.
const everyHour = 1<<24 - 1

// Next returns the first scheduled time after the given time, or zero if there is none.
//
// Daylight saving time is handled as in cron. A skipped time runs right after the jump, and a repeated time
// runs only the first time. A schedule for every hour follows elapsed time. A schedule whose minute or hour
// starts with "*" runs again in a repeated hour.
func (s *Schedule) Next(after time.Time) time.Time {
	if s.interval > 0 {
		return after.Add(s.interval)
	}
	fixed := s.table.Hour&everyHour != everyHour
	// Evaluate the cron expression separately for each period in which the zone has a constant UTC offset.
	for period := after.In(s.zone); ; {
		_, offset := period.Zone()
		begin, end := findZoneBounds(period)
		next := s.table.Next(after.In(time.FixedZone("", offset)))
		switch {
		case next.IsZero():
			return next
		case !end.IsZero() && !next.Before(end):
			if fixed && next.Before(end.Add(offsetChange(end))) {
				return end.In(s.zone)
			}
			after = end.Add(-time.Second)
			period = end
		case fixed && !s.isWild && !begin.IsZero() && next.Before(begin.Add(-offsetChange(begin))):
			after = begin.Add(-offsetChange(begin) - time.Second)
		default:
			return next.In(s.zone)
		}
	}
}

// Includes reports whether t is a scheduled time of a cron expression.
func (s *Schedule) Includes(t time.Time) bool {
	return !t.IsZero() && s.Next(t.Add(-time.Second)).Equal(t)
}

// findZoneBounds is like [time.Time.ZoneBounds], but the end is always zero or after t. If Go lacks the fix of
// https://go.dev/issue/81583, that method ends a leap year a day early, and Next would never get past that day.
func findZoneBounds(t time.Time) (begin, end time.Time) {
	begin, end = t.ZoneBounds()
	for !end.IsZero() && !end.After(t) {
		end = end.Add(24 * time.Hour)
	}
	return begin, end
}

// offsetChange returns how far the time zone moves its clock forward at the given time.
func offsetChange(at time.Time) time.Duration {
	_, before := at.Add(-time.Second).Zone()
	_, then := at.Zone()
	return time.Duration(then-before) * time.Second
}

// Nearest returns the scheduled time after now that is closest to the time to.
func (s *Schedule) Nearest(now, to time.Time) time.Time {
	next := s.Next(now)
	for {
		later := s.Next(next)
		if next.IsZero() || later.IsZero() || later.Sub(to) >= to.Sub(next) {
			return next
		}
		next = later
	}
}
