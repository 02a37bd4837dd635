package timespec

import (
	"testing"
	"time"
)

func TestParse(t *testing.T) {
	zone := time.FixedZone("here", 3600)
	now := time.Date(2026, 12, 18, 10, 32, 7, 500, zone)
	for text, want := range map[string]time.Time{
		"90s":                       now.Add(-90 * time.Second),
		"1H30m":                     now.Add(-90 * time.Minute),
		"1.5h":                      now.Add(-90 * time.Minute),
		" 2d ":                      now.Add(-48 * time.Hour),
		"2026-12-18T08:00:00Z":      time.Date(2026, 12, 18, 8, 0, 0, 0, time.UTC),
		"2026-12-18T09:00:00 01:00": time.Date(2026, 12, 18, 8, 0, 0, 0, time.UTC),
		"2026-12-18 10:32":          time.Date(2026, 12, 18, 10, 32, 0, 0, zone),
		"2026-12-18 10:32:07":       time.Date(2026, 12, 18, 10, 32, 7, 0, zone),
		"2026-12-17":                time.Date(2026, 12, 17, 0, 0, 0, 0, zone),
		"10:32":                     time.Date(2026, 12, 18, 10, 32, 0, 0, zone),
		"23:50":                     time.Date(2026, 12, 17, 23, 50, 0, 0, zone),
	} {
		if got, err := Parse(text, now); err != nil || !got.Equal(want) {
			t.Errorf("%q: %v, %v, want %v", text, got, err, want)
		}
	}
	for _, text := range []string{"", "soonish", "10", "1..h", "25:00", "2026-13-01", "999999999999999999999d", "-5m"} {
		if got, err := Parse(text, now); err == nil {
			t.Errorf("%q is %v", text, got)
		}
	}
}

func TestEnd(t *testing.T) {
	zone := time.FixedZone("here", 3600)
	now := time.Date(2026, 12, 18, 10, 30, 0, 0, zone)
	for _, tt := range []struct{ since, until, from, to string }{
		{"10:00", "11:00", "18 10:00", "18 11:00"}, // The period has not ended yet.
		{"09:00", "10:00", "18 09:00", "18 10:00"},
		{"11:00", "12:00", "17 11:00", "17 12:00"},
		{"23:00", "01:00", "17 23:00", "18 01:00"},
		{"23:00", "11:00", "17 23:00", "18 11:00"},
		{"07:00", "23:00:30", "18 07:00", "18 23:00"},
		{"10:00", "10:00", "18 10:00", "18 10:00"},
		{"1h", "11:00", "18 09:30", "18 11:00"},
		{"2026-12-18T08:00:00Z", "23:00", "18 09:00", "18 23:00"},
		{"2026-12-16", "23:00", "16 00:00", "17 23:00"},
		{"1h", "2h", "18 09:30", "18 08:30"},
	} {
		from, err := Parse(tt.since, now)
		if err != nil {
			t.Fatal(err)
		}
		to, err := ParseEnd(tt.until, from, now)
		if got := from.In(zone).Format("02 15:04"); got != tt.from || err != nil {
			t.Errorf("from %s is %s, %v", tt.since, got, err)
		}
		if got := to.Format("02 15:04"); got != tt.to {
			t.Errorf("%s to %s ends at %s", tt.since, tt.until, got)
		}
	}
	if _, err := ParseEnd("soon", now, now); err == nil {
		t.Error("soon is a time")
	}
}

func TestSpan(t *testing.T) {
	for text, want := range map[string]time.Duration{
		"90s":        90 * time.Second,
		"1d12h":      36 * time.Hour,
		"0s":         0,
		"2026-12-18": 0,
		"10:32":      0,
		"":           0,
		"soon":       0,
	} {
		if got, err := ParseDuration(text); got != want || (err == nil) != (want > 0) {
			t.Errorf("%q: %v, %v", text, got, err)
		}
	}
}
