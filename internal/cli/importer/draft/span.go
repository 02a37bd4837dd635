package draft

import (
	"errors"
	"strconv"
	"strings"
	"time"
)

// Forever is the time span "infinity".
const Forever time.Duration = -1

var spanUnits = []struct {
	names  string
	length time.Duration
}{
	{"us usec µs", time.Microsecond}, {"ms msec", time.Millisecond}, {"s sec second seconds", time.Second},
	{"m min minute minutes", time.Minute}, {"h hr hour hours", time.Hour}, {"d day days", 24 * time.Hour},
	{"w week weeks", 7 * 24 * time.Hour}, {"M month months", 2629800 * time.Second}, {"y year years",
		31557600 * time.Second},
}

// ParseSpan reads a time span of systemd.time(7), such as "1min 5s". A bare number is seconds.
func ParseSpan(text string) (time.Duration, error) {
	if text == "infinity" {
		return Forever, nil
	}
	total := 0.0
	for rest := text; ; {
		afterNumber := strings.TrimLeft(rest, Digits+".")
		n, err := strconv.ParseFloat(rest[:len(rest)-len(afterNumber)], 64)
		rest = strings.TrimLeft(afterNumber, Letters+"µ ")
		name := strings.TrimSpace(afterNumber[:len(afterNumber)-len(rest)])
		var length time.Duration
		for _, unit := range spanUnits {
			if Among(name, unit.names) || name == "" && unit.length == time.Second {
				length = unit.length
			}
		}
		if total += n * float64(length); err != nil || length == 0 || total >= 1<<62 {
			return 0, errors.New("the value is no time span such as 1min 30s")
		}
		if rest == "" {
			return time.Duration(total).Round(time.Microsecond), nil
		}
	}
}

// Span returns the time span of a setting, or the default if it has none that is valid.
func (s *Setting) Span(fallback time.Duration) time.Duration {
	if s.Or("") == "" {
		return fallback
	}
	d, err := ParseSpan(s.Value)
	if err != nil {
		s.LeaveOut("%v, so systemd ignores it too. Correct it", err)
		return fallback
	}
	return d
}
