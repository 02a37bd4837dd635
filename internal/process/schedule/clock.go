package schedule

import "time"

// Clock notices that the wall clock was set: it has moved on by another time than has passed.
type Clock struct {
	passed time.Time
	wall   time.Time
}

// least is the smallest step that is told. The two clocks are not read at one moment, and less makes no difference to a schedule.
const least = time.Second

// NewClock returns a clock that is right now.
func NewClock(now time.Time) Clock { return Clock{passed: now, wall: now.Round(0)} }

// Set returns by how much the wall clock was set since that was last told, 0 for not at all.
func (c *Clock) Set(now time.Time) time.Duration { return c.set(now, now.Round(0)) }

func (c *Clock) set(passed, wall time.Time) time.Duration {
	by := wall.Sub(c.wall) - passed.Sub(c.passed)
	if by.Abs() < least {
		return 0
	}
	c.passed = passed
	c.wall = wall
	return by
}
