package systemd

import (
	"errors"
	"slices"
	"strings"
	"time"

	"github.com/supvisors/supvisors/internal/cli/importer/draft"
	"github.com/supvisors/supvisors/internal/process/schedule"
)

// addTimer makes the program a job. If no time can be translated, the job runs only when a user starts it.
func addTimer(p *draft.Program, u *unit) {
	p.Settings = slices.Concat(p.Settings, u.settings)
	all := u.section("Timer")
	if !u.graph.atBoot[u.name] || u.graph.masked[u.triggered()] {
		leaveOutTimer(u)
		return
	}
	if !p.Has("autostart") { // The service is enabled too, and is in another folder than its timer.
		p.Set("autostart", "true")
	}
	const once, repeated = "OnBootSec OnStartupSec OnActiveSec", " OnCalendar OnUnitActiveSec OnUnitInactiveSec"
	for _, s := range all.List(strings.Fields(once + repeated)...) {
		switch {
		case draft.Among(s.Name, once):
			p.Set("autostart", "true", s)
			s.Differ("the job runs at each start of the daemon, without a delay")
		case p.Has("schedule"):
			s.LeaveOut("a program can have only one schedule. Copy the section, and give the copy this schedule")
		case s.Name == "OnCalendar":
			plan, zone, err := parseCalendar(u.expand(s.Value, s))
			if err != nil {
				s.LeaveOut("%v. Write a similar schedule, or the job runs only when a user starts it", err)
			} else if p.Set("schedule", plan, s); zone != "" {
				p.Set("schedule_timezone", zone, s)
			}
		case s.Span(0) > 0:
			p.Set("schedule", "@every "+s.Span(0).String(), s)
			s.Differ("the interval counts from the start of the daemon, not from the last run")
		}
	}
	if s := all.Last("Persistent"); s.IsTrue() && p.Has("schedule") {
		p.Set("catch_up", "true", s)
	}
	// If a time of the calendar passes during a run, systemd starts the next run as soon as that one ends.
	deferred := all.Last("DeferReactivation")
	deferred.Keep("overlap")
	if p.Has("schedule") && all.List("OnCalendar") != nil && !deferred.IsTrue() {
		p.Set("overlap", "wait")
	}
}

// leaveOutTimer reports a timer that does not start at boot.
func leaveOutTimer(u *unit) {
	for _, s := range u.section("Timer") {
		remedy := "Enable it, and import again"
		if plan, zone, err := parseCalendar(s.Value); s.Name == "OnCalendar" && err == nil && zone == "" {
			remedy = "To run the job, add schedule=" + plan
		}
		if strings.HasPrefix(s.Name, "On") {
			s.LeaveOut("%s is not enabled or its service is masked, so it never starts the job. %s", u.name, remedy)
		} else {
			s.Keep("the timer is not enabled")
		}
	}
}

var calendarWords = [][2]string{
	{"minutely", "*:*"}, {"hourly", "*:00"}, {"daily", "00:00"}, {"weekly", "Mon"}, {"monthly", "*-01"},
	{"quarterly", "01,04,07,10-01"}, {"semiannually", "01,07-01"}, {"yearly", "01-01"}, {"annually", "01-01"},
}

var errCalendar = errors.New("schedule cannot express this time")

// parseCalendar rewrites a calendar event of systemd.time(7), "WEEKDAYS DATE TIME ZONE", in the fields of cron.
func parseCalendar(text string) (plan, zone string, err error) {
	words := strings.Fields(strings.ReplaceAll(text, ", ", " "))
	if n := len(words) - 1; n > 0 && draft.ConsistsOf(words[n][:1], draft.Letters) {
		if _, err := schedule.Zone(words[n]); err != nil {
			return "", "", err
		}
		words, zone = words[:n], words[n]
	}
	weekdays := "*"
	date := []string{"*", "*"}
	clock := []string{"0", "0"}
	for _, word := range words {
		for _, short := range calendarWords {
			if strings.EqualFold(word, short[0]) {
				word = short[1]
			}
		}
		switch {
		case draft.ConsistsOf(word[:1], draft.Letters):
			weekdays = cronWeekdays(word)
		case strings.Contains(word, ":"):
			clock = strings.Split(word, ":")
		default:
			date = strings.Split(word, "-")
		}
	}
	if len(date) == 3 && date[0] == "*" {
		date = date[1:]
	}
	if len(words) == 0 || len(date) != 2 || len(clock) > 3 {
		return "", "", errCalendar
	}
	if weekdays != "*" && date[1] != "*" {
		return "", "", errors.New("systemd needs both the weekday and the day to match, and schedule only one of them")
	}
	fields := []string{cronField(clock[1]), cronField(clock[0]), cronField(date[1]), cronField(date[0]), weekdays}
	if len(clock) == 3 && cronField(clock[2]) != "0" {
		fields = slices.Insert(fields, 0, cronField(clock[2]))
	}
	plan = strings.Join(fields, " ")
	if _, err := schedule.Parse(plan, time.UTC); err != nil {
		return "", "", errCalendar
	}
	return plan, zone, nil
}

// cronField converts a list of numbers, ranges and steps to cron syntax. In both syntaxes, 5/10 means "every
// tenth value, starting at 5".
func cronField(field string) string {
	items := strings.Split(field, ",")
	for i, item := range items {
		ends := strings.Split(item, "..")
		for j, end := range ends {
			if len(end) > 1 && end[0] == '0' && draft.ConsistsOf(end[1:2], draft.Digits) {
				ends[j] = end[1:]
			}
		}
		items[i] = strings.Join(ends, "-")
	}
	return strings.Join(items, ",")
}

// cronWeekdays rewrites Mon..Fri and Sat,Sun with numbers. The week of systemd ends with Sunday.
func cronWeekdays(list string) string {
	var items []string
	for item := range strings.SplitSeq(strings.ToLower(strings.ReplaceAll(list, "..", "-")), ",") {
		ends := strings.Split(item, "-")
		for i, name := range ends {
			ends[i] = "invalid"
			for day := range time.Weekday(7) {
				if full := strings.ToLower(day.String()); name == full || name == full[:3] {
					ends[i] = draft.Digits[day : day+1]
				}
			}
		}
		if len(ends) == 2 && ends[1] == "0" && ends[0] != "0" {
			ends[1] = "6,0"
		}
		items = append(items, strings.Join(ends, "-"))
	}
	return strings.Join(items, ",")
}
