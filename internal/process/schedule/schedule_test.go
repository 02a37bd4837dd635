package schedule

import (
	"strings"
	"testing"
	"time"
)

func parse(t *testing.T, text, zone string) *Schedule {
	t.Helper()
	location, err := Zone(zone)
	if err != nil {
		t.Fatal(err)
	}
	s, err := Parse(text, location)
	if err != nil {
		t.Fatal(err)
	}
	return s
}

func at(t *testing.T, text string) time.Time {
	t.Helper()
	when, err := time.Parse("2006-01-02T15:04:05Z07:00", text)
	if err != nil {
		t.Fatal(err)
	}
	return when
}

// TestNext checks sequences of scheduled times, written in local time with their UTC offset.
func TestNext(t *testing.T) {
	const berlin, newYork, lordHowe, cairo, apia = "Europe/Berlin", "America/New_York", "Australia/Lord_Howe", "Africa/Cairo", "Pacific/Apia"
	tests := []struct {
		name, zone, schedule, after string
		want                        string // want omits a date that equals the previous date.
	}{
		{"five fields", "UTC", "30 3 * * *", "2026-12-23T03:30:00Z", "2026-12-24T03:30:00Z 2026-12-25T03:30:00Z"},
		{"six fields", "UTC", "*/20 59 23 * * *", "2026-12-31T23:59:15Z",
			"2026-12-31T23:59:20Z 2026-12-31T23:59:40Z 2027-01-01T23:59:00Z"},
		{"names", "UTC", "0 12 * Feb Mon", "2026-12-23T00:00:00Z", "2027-02-01T12:00:00Z 2027-02-08T12:00:00Z"},
		{"a word", "UTC", "@Weekly", "2026-12-23T00:00:00Z", "2026-12-27T00:00:00Z 2027-01-03T00:00:00Z"},
		{"an interval", "UTC", "@every 1m30s", "2026-12-23T00:00:10Z", "2026-12-23T00:01:40Z 2026-12-23T00:03:10Z"},
		{"a day", "UTC", "@every 1d", "2026-12-23T00:00:10Z", "2026-12-24T00:00:10Z"},
		{"days and hours", "UTC", "@every 2d12h", "2026-12-23T00:00:00Z", "2026-12-25T12:00:00Z"},
		{"either of two days", "UTC", "0 0 13 * fri", "2026-12-05T00:00:00Z",
			"2026-12-11T00:00:00Z 2026-12-13T00:00:00Z 2026-12-18T00:00:00Z"},
		{"both days, as one has a star", "UTC", "0 0 */100,1-7 * mon", "2026-12-23T00:00:00Z",
			"2027-01-04T00:00:00Z 2027-02-01T00:00:00Z"},
		{"Sunday is 7", "UTC", "0 0 * * 7", "2026-12-23T00:00:00Z", "2026-12-27T00:00:00Z 2027-01-03T00:00:00Z"},
		{"a week ends with 7", "UTC", "0 0 * * 6-7", "2026-12-23T00:00:00Z",
			"2026-12-26T00:00:00Z 2026-12-27T00:00:00Z 2027-01-02T00:00:00Z"},
		{"a week ends with Sunday", "UTC", "0 0 * * Sat-Sun", "2026-12-23T00:00:00Z",
			"2026-12-26T00:00:00Z 2026-12-27T00:00:00Z 2027-01-02T00:00:00Z"},
		{"every other day to 7", "UTC", "0 0 * * 3-7/2", "2026-12-23T00:00:00Z",
			"2026-12-25T00:00:00Z 2026-12-27T00:00:00Z 2026-12-30T00:00:00Z"},
		{"a leap day", "UTC", "0 0 29 2 *", "2026-12-23T00:00:00Z", "2028-02-29T00:00:00Z 2032-02-29T00:00:00Z"},
		{"a zone of its own", "UTC", "CRON_TZ=Asia/Tokyo 0 3 * * *", "2026-12-23T00:00:00Z",
			"2026-12-24T03:00:00+09:00"},
		{"half an hour", "Asia/Kolkata", "0 3 * * *", "2026-12-23T00:00:00Z", "2026-12-24T03:00:00+05:30"},

		{"skipped", berlin, "30 2 * * *", "2027-03-27T12:00:00Z",
			"2027-03-28T03:00:00+02:00 2027-03-29T02:30:00+02:00"},
		{"skipped several times", berlin, "*/20 2 * * *", "2027-03-27T12:00:00Z",
			"2027-03-28T03:00:00+02:00 2027-03-29T02:00:00+02:00"},
		{"at the jump", berlin, "0 2,3 * * *", "2027-03-27T12:00:00Z",
			"2027-03-28T03:00:00+02:00 2027-03-29T02:00:00+02:00"},
		{"after the jump", berlin, "30 3 * * *", "2027-03-27T12:00:00Z",
			"2027-03-28T03:30:00+02:00 2027-03-29T03:30:00+02:00"},
		{"each hour over the jump", berlin, "30 * * * *", "2027-03-28T00:00:00Z",
			"2027-03-28T01:30:00+01:00 2027-03-28T03:30:00+02:00 2027-03-28T04:30:00+02:00"},
		{"twice", berlin, "30 2 * * *", "2027-10-30T12:00:00Z", "2027-10-31T02:30:00+02:00 2027-11-01T02:30:00+01:00"},
		{"each second twice", berlin, "* 59 2 * * *", "2027-10-31T00:59:58Z",
			"2027-10-31T02:59:59+02:00 2027-11-01T02:59:00+01:00"},
		{"at the end of what comes twice", berlin, "0 3 * * *", "2027-10-30T12:00:00Z",
			"2027-10-31T03:00:00+01:00 2027-11-01T03:00:00+01:00"},
		{"each hour when one comes twice", berlin, "30 * * * *", "2027-10-31T00:00:00Z",
			"2027-10-31T02:30:00+02:00 2027-10-31T02:30:00+01:00 2027-10-31T03:30:00+01:00"},
		{"steps in an hour that comes twice", berlin, "*/20 0-6 * * *", "2027-10-31T00:30:00Z",
			"2027-10-31T02:40:00+02:00 2027-10-31T02:00:00+01:00 2027-10-31T02:20:00+01:00"},
		{"asked between the two", berlin, "30 2 * * *", "2027-10-31T01:10:00Z", "2027-11-01T02:30:00+01:00"},

		{"skipped in New York", newYork, "15 2 * * *", "2027-03-13T12:00:00Z",
			"2027-03-14T03:00:00-04:00 2027-03-15T02:15:00-04:00"},
		{"twice in New York", newYork, "15 1 * * *", "2027-11-06T12:00:00Z",
			"2027-11-07T01:15:00-04:00 2027-11-08T01:15:00-05:00"},
		{"half an hour is skipped", lordHowe, "15 2 * * *", "2027-10-02T10:00:00Z",
			"2027-10-03T02:30:00+11:00 2027-10-04T02:15:00+11:00"},
		{"half an hour comes twice", lordHowe, "45 1 * * *", "2027-04-03T10:00:00Z",
			"2027-04-04T01:45:00+11:00 2027-04-05T01:45:00+10:30"},
		{"after half an hour that comes twice", lordHowe, "15 2 * * *", "2027-04-03T10:00:00Z",
			"2027-04-04T02:15:00+10:30 2027-04-05T02:15:00+10:30"},
		{"midnight is skipped", cairo, "@daily", "2027-04-29T12:00:00Z",
			"2027-04-30T01:00:00+03:00 2027-05-01T00:00:00+03:00"},
		{"a whole day is skipped", apia, "0 12 * * *", "2011-12-29T12:00:00Z",
			"2011-12-29T12:00:00-10:00 2011-12-31T00:00:00+14:00 2011-12-31T12:00:00+14:00"},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			s, when := parse(t, tt.schedule, tt.zone), at(t, tt.after)
			for _, want := range strings.Fields(tt.want) {
				next := s.Next(when)
				if !next.Equal(at(t, want)) {
					t.Fatalf("after %v comes %v, want %s", when, next, want)
				}
				when = next
			}
		})
	}
}

// TestEveryJump runs a daily and an hourly schedule for years, in zones with unusual daylight saving rules.
// Each day or hour must have exactly one run.
func TestEveryJump(t *testing.T) {
	for _, zone := range []string{"Europe/London", "America/Sao_Paulo", "America/Havana", "Asia/Beirut", "Asia/Tehran",
		"Australia/Lord_Howe",
		"Africa/Casablanca", "Antarctica/Troll", "America/St_Johns"} {
		for _, table := range []string{"0 0 * * *", "15 1 * * *", "30 2 * * *", "59 23 * * *"} {
			s := parse(t, table, zone)
			when := s.Next(at(t, "2015-01-01T12:00:00Z"))
			for range 8 * 365 {
				next := s.Next(when)
				if d := next.Sub(when); next.YearDay() == when.YearDay() || d > 27*time.Hour || d < 21*time.Hour {
					t.Fatalf("%s in %s: after %v comes %v", table, zone, when, next)
				}
				when = next
			}
		}
		s := parse(t, "7 * * * *", zone)
		for when := s.Next(at(t, "2020-01-01T12:00:00Z")); when.Year() < 2022; {
			next := s.Next(when)
			if d := next.Sub(when); d < 30*time.Minute || d > 90*time.Minute {
				t.Fatalf("each hour in %s: after %v comes %v", zone, when, next)
			}
			when = next
		}
	}
}

func TestNearest(t *testing.T) {
	tests := []struct{ schedule, now, to, want string }{
		// The clock is set back by an hour, first after the run and then before the run.
		{"0 3 * * *", "2026-12-23T02:10:00Z", "2026-12-24T02:00:00Z", "2026-12-24T03:00:00Z"},
		{"0 3 * * *", "2026-12-23T01:55:00Z", "2026-12-23T02:00:00Z", "2026-12-23T03:00:00Z"},
		{"0 * * * *", "2026-12-23T11:55:00Z", "2026-12-23T12:50:00Z", "2026-12-23T13:00:00Z"},
		{"0 3 29 2 *", "2026-12-23T00:00:00Z", "2026-12-24T00:00:00Z", "2028-02-29T03:00:00Z"},
	}
	for _, tt := range tests {
		if got := parse(t, tt.schedule, "UTC").Nearest(at(t, tt.now), at(t, tt.to)); !got.Equal(at(t, tt.want)) {
			t.Errorf("%s: nearest to %s is %v, want %s", tt.schedule, tt.to, got, tt.want)
		}
	}
}

func TestWrongSchedules(t *testing.T) {
	for text, says := range map[string]string{
		"":                               "empty",
		"   ":                            "empty",
		"* * *":                          "found 3",
		"* * * * * * *":                  "found 7",
		"61 * * * *":                     "above maximum (59)",
		"* 24 * * *":                     "above maximum (23)",
		"0 0 0 * *":                      "below minimum",
		"0 0 30 2 *":                     "no date matches",
		"0 0 31 2,4,6,9,11 *":            "no date matches",
		"0 , * * *":                      "no date matches",
		"*/0 * * * *":                    "positive",
		"5-1 * * * *":                    "beyond end",
		"a * * * *":                      "parse int",
		"0 0 L * *":                      "parse int",
		"* * * * 8":                      "above maximum (6)",
		"@nightly":                       "unrecognized",
		"@reboot":                        "autostart=true",
		"@every":                         "invalid duration",
		"@every soon":                    "invalid duration",
		"@every 90":                      "missing unit",
		"@every 0s":                      "less than a second",
		"@every -5m":                     "less than a second",
		"@every 10ms":                    "less than a second",
		"TZ=0":                           "not a time zone",
		"CRON_TZ=Mars/Olympus 0 3 * * *": "not a time zone",
		"CRON_TZ=UTC":                    "empty",
		"TZ=../../etc/passwd 0 3 * * *":  "not a time zone",
	} {
		if s, err := Parse(text, time.UTC); err == nil || !strings.Contains(err.Error(), says) {
			t.Errorf("%q: %+v, %v; want an error with %q", text, s, err, says)
		}
	}
}

// FuzzParse looks for schedules that crash or hang. Every accepted schedule must have a next time in the
// future.
func FuzzParse(f *testing.F) {
	for _, text := range []string{"*/5 1-7/2 * feb-dec Mon-Sun", "0 30 3 1,15 * ?", "@every 1h5s",
		"CRON_TZ=Europe/Berlin @daily", "0 0 29 2 7"} {
		f.Add(text)
	}
	now := time.Date(2026, 12, 23, 0, 0, 0, 0, time.UTC)
	f.Fuzz(func(t *testing.T, text string) {
		s, err := Parse(text, time.UTC)
		if err != nil {
			return
		}
		if next := s.Next(now); !next.After(now) {
			t.Errorf("%q: after %v comes %v", text, now, next)
		}
	})
}
