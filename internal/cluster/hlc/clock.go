package hlc

import "sync/atomic"

// A Clock issues timestamps, in microseconds since the Unix epoch. It has no file of its own: after a restart, its
// users pass the timestamps that they have stored to Observe.
//
// The zero value is ready for use. A Clock is safe for concurrent use.
type Clock struct{ latest atomic.Int64 }

// Next returns the timestamp for a new command. That is the given reading of the wall clock, raised above all
// timestamps that the Clock has issued or observed.
func (c *Clock) Next(wall int64) int64 {
	c.Observe(wall - 1)
	return c.latest.Add(1)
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
