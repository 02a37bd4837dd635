package importer

import (
	"errors"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/supvisors/supvisors/internal/process/schedule"
)

const noRandomDelay = "jobs start on time. Give each host its own minute"

// addTimer makes the program a job. If no time can be translated, the job runs only when a user starts it.
func (p *program) addTimer(u *unit) {
	p.settings = slices.Concat(p.settings, u.settings)
	for _, s := range p.settings.named("WantedBy") {
		if filepath.Ext(s.file) == ".service" {
			s.differ("only the timer starts the job. If the service is enabled too, set autostart=true")
		}
	}
	all := u.section("Timer")
	if !p.has("schedule") {
		p.set("autostart", "false")
	}
	const once, repeated = "OnBootSec OnStartupSec OnActiveSec", " OnCalendar OnUnitActiveSec OnUnitInactiveSec"
	for _, s := range all.list(strings.Fields(once + repeated)...) {
		switch {
		case among(s.name, once):
			p.set("autostart", "true", s)
			s.differ("the job runs at each start of the daemon, without a delay")
		case p.has("schedule"):
			s.leaveOut("a program has one schedule. Copy the section for this time")
		case s.name == "OnCalendar":
			plan, zone, err := parseCalendar(u.expand(s.value, s))
			if err != nil {
				s.leaveOut("%v. Write a schedule that is close, or the job runs only when a user starts it", err)
			} else if p.set("schedule", plan, s); zone != "" {
				p.set("schedule_timezone", zone, s)
			}
		case s.span(0) > 0:
			p.set("schedule", "@every "+s.span(0).String(), s)
			s.differ("the interval counts from the start of the daemon, not from the last run")
		}
	}
	if s := all.last("Persistent"); s.isTrue() && p.has("schedule") {
		p.set("catch_up", "true", s)
	}
}

var calendarWords = [][2]string{
	{"minutely", "*:*"}, {"hourly", "*:00"}, {"daily", "00:00"}, {"weekly", "Mon"}, {"monthly", "*-01"},
	{"quarterly", "01,04,07,10-01"}, {"semiannually", "01,07-01"}, {"yearly", "01-01"}, {"annually", "01-01"},
}

var errCalendar = errors.New("schedule has no form for this time")

// parseCalendar rewrites a calendar event of systemd.time(7), "WEEKDAYS DATE TIME ZONE", in the fields of cron.
func parseCalendar(text string) (plan, zone string, err error) {
	words := strings.Fields(strings.ReplaceAll(text, ", ", " "))
	if n := len(words) - 1; n > 0 && consistsOf(words[n][:1], letters) {
		if _, err := schedule.Zone(words[n]); err != nil {
			return "", "", err
		}
		words, zone = words[:n], words[n]
	}
	weekdays, date, clock := "*", []string{"*", "*"}, []string{"0", "0"}
	for _, word := range words {
		for _, short := range calendarWords {
			if strings.EqualFold(word, short[0]) {
				word = short[1]
			}
		}
		switch {
		case consistsOf(word[:1], letters):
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

// cronField rewrites a list of numbers, ranges and steps. Both read 5/10 as "from 5 on, every tenth".
func cronField(field string) string {
	items := strings.Split(field, ",")
	for i, item := range items {
		ends := strings.Split(item, "..")
		for j, end := range ends {
			if len(end) > 1 && end[0] == '0' && consistsOf(end[1:2], digits) {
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
					ends[i] = digits[day : day+1]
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
