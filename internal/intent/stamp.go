package intent

import (
	"time"

	"github.com/supvisors/supvisors/internal/process"
)

// A Stamp gives a command its place among the other commands that reach one node. The zero value is a command that has
// no place but its arrival.
type Stamp struct {
	// ID is the same in all calls of one command. It may be 0.
	ID uint64
	// Began is when the command began, by the monotonic clock of the local node. It is never sent or stored.
	Began time.Time
}

// IsZero reports whether the command has no stamp.
func (s Stamp) IsZero() bool { return s.Began.IsZero() }

// Admits reports whether a start may be carried out. It may not if its command began before the latest stop of the
// process, or if it is the restart that this stop has interrupted.
func (b Book) Admits(name process.Namespec, node string, start Stamp) bool {
	r := b.Resolve(name, node)
	if r.Want != Stop || start.IsZero() {
		return true
	}
	isInterrupted := start.ID != 0 && start.ID == r.Stamp.ID
	return !isInterrupted && !r.Stamp.Began.After(start.Began)
}

// AfterRestart returns the record that follows r when the first half of a restart reaches the process.
func (r Record) AfterRestart(restart Stamp) Record {
	if r.Want != Run || !r.Stamp.Began.After(restart.Began) {
		r.Want = Run
		r.Stamp = restart
	}
	return r
}

// AfterStop returns the record that follows r when a stop reaches the process. A stop without a stamp may carry out a
// command of any age, so it counts only against a restart that has already reached the process.
//
// The record takes the ID of the restart that the stop interrupts. The times alone would not do, because each call from
// another node seems to have begun later by the time that it was under way.
func (r Record) AfterStop(stop Stamp) Record {
	isEarlier := stop.Began.Before(r.Stamp.Began)
	switch {
	case !isEarlier:
		r.Stamp.Began = stop.Began
	case r.Want == Run && !stop.IsZero():
		r.Stamp = Stamp{Began: stop.Began}
	}
	r.Want = Stop
	return r
}
