// Package timespec reads moments as people write them on a command line.
package timespec

import (
	"fmt"
	"regexp"
	"strconv"
	"strings"
	"sync"
	"time"
)

// layouts are the ways to write a date, in local time but for the first.
var layouts = []string{time.RFC3339, "2006-01-02 15:04:05", "2006-01-02 15:04", "2006-01-02T15:04:05",
	"2006-01-02T15:04", time.DateOnly}

var ago = sync.OnceValue(func() *regexp.Regexp {
	return regexp.MustCompile(`^(?:(\d+)d)?(?:(\d+)h)?(?:(\d+)m)?(?:(\d+)s)?$`)
})

// Parse reads how long ago it was (90s, 10m, 1h30m, 2d), RFC 3339, a date with or without a time, or a time of day: the last time it was that.
func Parse(text string, now time.Time) (time.Time, error) {
	text = strings.TrimSpace(text)
	if parts := ago().FindStringSubmatch(strings.ToLower(text)); parts != nil && text != "" {
		total := 0.0
		for i, unit := range []float64{24 * 3600, 3600, 60, 1} {
			if parts[i+1] != "" {
				n, _ := strconv.ParseFloat(parts[i+1], 64) // digits
				total += n * unit
			}
		}
		if total > 200*365*24*3600 { // a Duration holds no more
			return time.Time{}, fmt.Errorf("%s is too long ago", text)
		}
		return now.Add(-time.Duration(total * float64(time.Second))), nil
	}
	if moment, zone, spaced := strings.Cut(text, " "); spaced && strings.Contains(moment, "T") { // the + of RFC 3339 is a blank in the query of a URL
		text = moment + "+" + zone
	}
	for _, layout := range layouts {
		if t, err := time.ParseInLocation(layout, text, now.Location()); err == nil {
			return t, nil
		}
	}
	if t, ok := clock(text, now); ok {
		if t.After(now) {
			t = t.AddDate(0, 0, -1)
		}
		return t, nil
	}
	return time.Time{},
		fmt.Errorf("%q is no time: write how long ago it was (90s, 1h30m, 2d), 2026-12-18 10:32, 2026-12-18, 10:32 or RFC 3339", text)
}

// clock reads a time of day, on the day of another time.
func clock(text string, day time.Time) (t time.Time, ok bool) {
	for _, layout := range []string{"15:04:05", "15:04"} {
		if c, err := time.ParseInLocation(layout, strings.TrimSpace(text), day.Location()); err == nil {
			return time.Date(day.Year(), day.Month(), day.Day(), c.Hour(), c.Minute(), c.Second(), 0, day.Location()),
				true
		}
	}
	return t, false
}

// End is Parse for the end of a period: a time of day that was last before its beginning is the next one after it.
func End(text string, beginning, now time.Time) (time.Time, error) {
	end, err := Parse(text, now)
	if err != nil || !end.Before(beginning) {
		return end, err
	}
	if next, ok := clock(text, beginning.In(now.Location())); ok {
		if next.Before(beginning) {
			next = next.AddDate(0, 0, 1)
		}
		return next, nil
	}
	return end, nil
}

// Span reads how long something is to hold: 90s, 12h, 30d.
func Span(text string) (time.Duration, error) {
	now := time.Now()
	before, err := Parse(text, now)
	if err != nil || !before.Before(now) || strings.ContainsAny(text, "-:") { // a date
		return 0, fmt.Errorf("%q is no time such as 90s, 12h or 30d", text)
	}
	return now.Sub(before), nil
}
