package hlc

import (
	"sync/atomic"
	"time"
)

// A wall clock that is ahead leaves a timestamp in the future. Later timestamps must be greater, so they stay in the
// future until the corrected wall clocks catch up. If each command only added 1 during that time, the side of a
// partition with more commands would win, instead of the side with the later command.
//
// The timestamps therefore still advance with the wall clock, but more slowly: a timestamp equals wall/slowdown, modulo
// period. All nodes compute the same value without exchanging messages, even after a restart.
const (
	// period is the modulus of that formula. If the latest timestamp is at most one period ahead of the wall clock,
	// each command only adds 1, because the wall clock soon catches up.
	period   = int64(10 * time.Second / time.Microsecond)
	slowdown = 10_000
	// tolerance is how far the latest timestamp may be ahead of the formula's value before the next timestamp has to
	// jump into the next period. It allows for bursts of commands, and for wall clocks that differ by up to
	// tolerance*slowdown.
	tolerance = period / 1000
)

// A Clock issues timestamps, in microseconds since the Unix epoch. It has no file of its own: after a restart, its
// users pass the timestamps that they have stored to Observe.
//
// The zero value is ready for use. A Clock is safe for concurrent use.
type Clock struct{ latest atomic.Int64 }

// Next returns the timestamp for a new command. That is the given reading of the wall clock, raised above all
// timestamps that the Clock has issued or observed.
func (c *Clock) Next(wall int64) int64 {
	c.Observe(followWall(wall, c.Latest()) - 1)
	return c.latest.Add(1)
}

// followWall returns the timestamp that stands for a reading of the wall clock. It may be below latest.
func followWall(wall, latest int64) int64 {
	if latest-wall <= period {
		return wall
	}
	earliest := latest - tolerance
	return earliest + ((wall/slowdown-earliest)%period+period)%period
}

// Observe makes all later results of Next greater than timestamp.
func (c *Clock) Observe(timestamp int64) {
	for {
		latest := c.latest.Load()
		if timestamp <= latest || c.latest.CompareAndSwap(latest, timestamp) {
			return
		}
	}
}

// Latest returns the greatest timestamp that the Clock has issued or observed.
func (c *Clock) Latest() int64 { return c.latest.Load() }
