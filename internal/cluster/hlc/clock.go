package hlc

import (
	"sync/atomic"
	"time"
)

// After a wall clock was ahead, the timestamps stay ahead until the corrected clocks reach them. If they only counted
// commands meanwhile, the busier side of a partition would win. So they follow the wall clock in slow motion: a
// timestamp equals wall/slowdown, modulo period. The nodes agree on that without a message, and also after a restart.
const (
	// period is also the lead up to which timestamps only count, because such a lead is soon over.
	period   = int64(10 * time.Second / time.Microsecond)
	slowdown = 10_000
	// tolerance is how far the latest timestamp may be ahead of the slow motion without forcing it into the next period.
	// It allows for bursts of commands, and for wall clocks that differ by up to tolerance*slowdown.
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
