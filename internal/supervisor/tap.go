package supervisor

import (
	"slices"
	"time"

	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/supervisor/event"
)

// tap is a subscriber to the output of all processes.
type tap struct {
	handle func(ns process.Namespec, c event.Channel, pid int, stamp time.Time, data []byte)
}

// Tap calls f with the output of all processes as it is read, until stop is called. f must not block, and data
// is valid only during the call. See child.Hooks.Log for stamp.
func (s *Supervisor) Tap(f func(ns process.Namespec, c event.Channel, pid int, stamp time.Time, data []byte)) (stop func()) {
	t := &tap{handle: f}
	s.updateTaps(func(taps []*tap) []*tap { return append(slices.Clone(taps), t) })
	return func() {
		s.updateTaps(func(taps []*tap) []*tap {
			return slices.DeleteFunc(slices.Clone(taps), func(o *tap) bool { return o == t })
		})
	}
}

// updateTaps atomically replaces the list of taps with the result of f. An empty list is stored as nil.
func (s *Supervisor) updateTaps(f func([]*tap) []*tap) {
	for {
		old := s.taps.Load()
		var before []*tap
		if old != nil {
			before = *old
		}
		after := f(before)
		next := &after
		if len(after) == 0 {
			next = nil
		}
		if s.taps.CompareAndSwap(old, next) {
			return
		}
	}
}
