package timespec

import (
	"fmt"
	"strings"
	"time"
)

// layouts lists the accepted date formats. All except RFC 3339 are interpreted in local time.
var layouts = []string{time.RFC3339, "2006-01-02 15:04:05", "2006-01-02 15:04", "2006-01-02T15:04:05",
	"2006-01-02T15:04", time.DateOnly}

// Parse parses a point in time: a duration before now (90s, 10m, 1h30m, 2d), an RFC 3339 timestamp, a date with
// an optional time, or a time of day. A time of day means its most recent occurrence.
func Parse(text string, now time.Time) (time.Time, error) {
	text = strings.TrimSpace(text)
	if total, ok := parseWithUnit(strings.ToLower(text)); ok {
		if total > 200*365*24*3600 { // A time.Duration overflows at about 292 years.
			return time.Time{}, fmt.Errorf("%s is too long ago", text)
		}
		return now.Add(-time.Duration(total * float64(time.Second))), nil
	}
	// In a URL query, the "+" of an RFC 3339 zone offset is decoded as a space, so restore it.
	if moment, zone, spaced := strings.Cut(text, " "); spaced && strings.Contains(moment, "T") {
		text = moment + "+" + zone
	}
	for _, layout := range layouts {
		if t, err := time.ParseInLocation(layout, text, now.Location()); err == nil {
			return t, nil
		}
	}
	if t, ok := parseTimeOfDay(text, now); ok {
		if t.After(now) {
			t = t.AddDate(0, 0, -1)
		}
		return t, nil
	}
	return time.Time{},
		fmt.Errorf("%q is not a valid time: write how long ago it was (90s, 1h30m, 2d), 2026-12-18 10:32, "+
			"2026-12-18, 10:32 or RFC 3339", text)
}

// parseTimeOfDay parses HH:MM or HH:MM:SS, and returns that time on the given day.
func parseTimeOfDay(text string, day time.Time) (t time.Time, ok bool) {
	for _, layout := range []string{"15:04:05", "15:04"} {
		if c, err := time.ParseInLocation(layout, strings.TrimSpace(text), day.Location()); err == nil {
			return time.Date(day.Year(), day.Month(), day.Day(), c.Hour(), c.Minute(), c.Second(), 0, day.Location()),
				true
		}
	}
	return t, false
}

// ParseEnd is like Parse, but for the end of a period. A time of day that would fall before beginning means its
// first occurrence after beginning instead.
func ParseEnd(text string, beginning, now time.Time) (time.Time, error) {
	end, err := Parse(text, now)
	if err != nil || !end.Before(beginning) {
		return end, err
	}
	if next, ok := parseTimeOfDay(text, beginning.In(now.Location())); ok {
		if next.Before(beginning) {
			next = next.AddDate(0, 0, 1)
		}
		return next, nil
	}
	return end, nil
}

// ParseDuration parses a positive duration such as 90s, 12h or 30d.
func ParseDuration(text string) (time.Duration, error) {
	now := time.Now()
	before, err := Parse(text, now)
	// Parse also accepts dates and times of day, which contain "-" or ":".
	if err != nil || !before.Before(now) || strings.ContainsAny(text, "-:") {
		return 0, fmt.Errorf("%q is not a duration such as 90s, 12h or 30d", text)
	}
	return now.Sub(before), nil
}
