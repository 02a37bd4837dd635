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
	{names: "us usec µs", length: time.Microsecond},
	{names: "ms msec", length: time.Millisecond},
	{names: "s sec second seconds", length: time.Second},
	{names: "m min minute minutes", length: time.Minute},
	{names: "h hr hour hours", length: time.Hour},
	{names: "d day days", length: 24 * time.Hour},
	{names: "w week weeks", length: 7 * 24 * time.Hour},
	{names: "M month months", length: 2629800 * time.Second},
	{
		names:  "y year years",
		length: 31557600 * time.Second,
	},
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
		total += n * float64(length)
		if err != nil || length == 0 || total >= 1<<62 {
			return 0, errors.New("the value is not a time span such as 1min 30s")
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
