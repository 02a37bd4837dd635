package schedule

import "time"

// Clock detects jumps of the wall clock by comparing it with the monotonic clock.
type Clock struct {
	monotonic time.Time
	wall      time.Time
}

// minJump is the smallest clock jump that is reported. The two clocks are not read at exactly the same time,
// and smaller jumps do not affect a schedule.
const minJump = time.Second

// NewClock returns a Clock that measures jumps relative to now.
func NewClock(now time.Time) Clock { return Clock{monotonic: now, wall: now.Round(0)} }

// DetectJump returns how far the wall clock has jumped since the last reported jump, or 0 if it has not jumped.
func (c *Clock) DetectJump(now time.Time) time.Duration { return c.detectJump(now, now.Round(0)) }

func (c *Clock) detectJump(monotonic, wall time.Time) time.Duration {
	by := wall.Sub(c.wall) - monotonic.Sub(c.monotonic)
	if by.Abs() < minJump {
		return 0
	}
	c.monotonic = monotonic
	c.wall = wall
	return by
}
