package config

import (
	"fmt"
	"strconv"
	"strings"
	"time"
)

const (
	defaultInactivityTicks = 2
	// The range of node_timeout, in seconds. The upper end is that of inactivity_ticks.
	minNodeTimeout, maxNodeTimeout = 0.5, 3600.0
)

func parseNodeTimeout(text string) (time.Duration, error) {
	seconds, err := strconv.ParseFloat(strings.TrimSpace(text), 64)
	isInRange := seconds >= minNodeTimeout && seconds <= maxNodeTimeout // false for NaN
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
	s.warnAt(s.place("inactivity_ticks"), "inactivity_ticks",
		"it has no effect, because node_timeout is set. Remove one of the two")
	v.InactivityTicks = defaultInactivityTicks
}
