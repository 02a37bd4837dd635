package schedule

import (
	"time"

	"github.com/robfig/cron/v3"
)

// Schedule is a plan: by the clock of a time zone, or one time in each interval.
type Schedule struct {
	interval time.Duration // 0 with a table
	table    *cron.SpecSchedule
	zone     *time.Location
	isWild   bool // The minute or the hour begins with a star.
}

// Interval returns the time from one run to the next, 0 when the clock tells the times.
func (s *Schedule) Interval() time.Duration { return s.interval }

// everyHour is the hour field of a table that leaves none out.
const everyHour = 1<<24 - 1

// Next returns the first time after another one, zero when there is none. What summer time does to a fixed time is cron's way: one that is skipped comes
// right after the jump, one that comes twice counts the first time. A plan for every hour goes on by the time that passes.
// A plan whose minute or hour begins with a star runs again in an hour that comes twice.
func (s *Schedule) Next(after time.Time) time.Time {
	if s.interval > 0 {
		return after.Add(s.interval)
	}
	fixed := s.table.Hour&everyHour != everyHour
	// From one change of the zone's clock to the next its hours are plain: only there the table is asked.
	for period := after.In(s.zone); ; {
		_, offset := period.Zone()
		begin, end := period.ZoneBounds()
		next := s.table.Next(after.In(time.FixedZone("", offset)))
		switch {
		case next.IsZero():
			return next
		case !end.IsZero() && !next.Before(end):
			if fixed && next.Before(end.Add(jump(end))) {
				return end.In(s.zone)
			}
			after = end.Add(-time.Second)
			period = end
		case fixed && !s.isWild && !begin.IsZero() && next.Before(begin.Add(-jump(begin))):
			after = begin.Add(-jump(begin) - time.Second)
		default:
			return next.In(s.zone)
		}
	}
}

// jump returns by how much the zone sets its clock forward at that time.
func jump(at time.Time) time.Duration {
	_, before := at.Add(-time.Second).Zone()
	_, then := at.Zone()
	return time.Duration(then-before) * time.Second
}

// Nearest returns that time after now which is nearest to another one.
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
