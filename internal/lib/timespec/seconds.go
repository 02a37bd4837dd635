package timespec

import (
	"fmt"
	"math"
	"regexp"
	"strconv"
	"strings"
	"sync"
	"time"
)

// unitPattern matches a duration with units. It captures the number of days, and the rest.
var unitPattern = sync.OnceValue(func() *regexp.Regexp {
	return regexp.MustCompile(`^(?:([\d.]+)d)?((?:[\d.]+(?:ms|s|m|h))*)$`)
})

// parseWithUnit returns the seconds in a text such as 500ms, 1.5h or 1d12h.
func parseWithUnit(text string) (seconds float64, ok bool) {
	parts := unitPattern().FindStringSubmatch(strings.TrimSpace(text))
	if parts == nil || parts[0] == "" {
		return 0, false
	}
	// The package time has no unit for days, so they are parsed as hours and multiplied.
	var days time.Duration
	if parts[1] != "" {
		hours, err := time.ParseDuration(parts[1] + "h")
		if err != nil || hours > math.MaxInt64/24 {
			return 0, false
		}
		days = 24 * hours
	}
	rest, err := time.ParseDuration("0s" + parts[2])
	return days.Seconds() + rest.Seconds(), err == nil
}

// ParseSeconds parses a bare number of seconds, or a duration with the units ms, s, m, h and d. The caller checks the
// range, because a bare number may be negative, infinite or NaN.
func ParseSeconds(text string) (float64, error) {
	if seconds, err := strconv.ParseFloat(strings.TrimSpace(text), 64); err == nil {
		return seconds, nil
	}
	if seconds, ok := parseWithUnit(text); ok {
		return seconds, nil
	}
	return 0, fmt.Errorf("%q is not a duration such as 90, 500ms, 10m, 2h or 1d", text)
}

// WithUnits extends a parser for whole seconds by the units of ParseSeconds. The new parser refuses a fraction of a
// second. It passes a text without a unit to parse unchanged, so the errors of parse keep their words.
func WithUnits(parse func(string) (int, error)) func(string) (int, error) {
	return func(text string) (int, error) {
		n, err := parse(text)
		if err == nil {
			return n, nil
		}
		seconds, ok := parseWithUnit(text)
		switch {
		case !ok:
			return n, err
		case seconds != math.Trunc(seconds):
			return 0, fmt.Errorf("%q has a fraction of a second, but only whole seconds are allowed here: write %.0fs",
				text, math.Ceil(seconds))
		}
		return parse(strconv.FormatFloat(seconds, 'f', 0, 64))
	}
}
