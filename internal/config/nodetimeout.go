package config

import (
	"fmt"
	"time"

	"github.com/supvisors/supvisors/internal/lib/timespec"
)

const (
	defaultInactivityTicks = 2
	// These constants bound node_timeout, in seconds. The maximum equals the longest time that inactivity_ticks
	// allows.
	minNodeTimeout, maxNodeTimeout = 0.5, 3600.0
)

func parseNodeTimeout(text string) (time.Duration, error) {
	seconds, err := timespec.ParseSeconds(text)
	isInRange := seconds >= minNodeTimeout && seconds <= maxNodeTimeout // This is false for NaN.
	if err != nil || !isInRange {
		return 0, fmt.Errorf("%q is not a valid timeout. Use a number of seconds from %g to %g, such as 1.5",
			text, minNodeTimeout, maxNodeTimeout)
	}
	return time.Duration(seconds * float64(time.Second)), nil
}

// preferNodeTimeout resets a raised inactivity_ticks, with a warning, if node_timeout is set too.
func (s *section) preferNodeTimeout(v *Supvisors) {
	if v.NodeTimeout == 0 || v.InactivityTicks == defaultInactivityTicks {
		return
	}
	s.warnAt(s.optionPos("inactivity_ticks"), "inactivity_ticks",
		"it has no effect, because node_timeout is set. Remove one of the two")
	v.InactivityTicks = defaultInactivityTicks
}
