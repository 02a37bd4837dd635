package schedule

import (
	"cmp"
	"errors"
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/robfig/cron/v3"
)

// minInterval is the shortest time between two runs. It equals the resolution of a cron expression with
// seconds.
const minInterval = time.Second

// maxInterval limits the days of an interval, so that they fit into a time.Duration.
const maxInterval = 100 * 365 * 24 * time.Hour

// Parse parses a schedule: five cron fields, six fields with the seconds first, a descriptor such as @daily, or
// @every with a duration. The prefix CRON_TZ= or TZ= overrides zone.
func Parse(text string, zone *time.Location) (*Schedule, error) {
	text = strings.TrimSpace(text)
	for _, prefix := range []string{"CRON_TZ=", "TZ="} {
		if rest, given := strings.CutPrefix(text, prefix); given {
			name, fields, _ := strings.Cut(rest, " ")
			var err error
			zone, err = Zone(name)
			if err != nil {
				return nil, err
			}
			text = strings.TrimSpace(fields)
			break
		}
	}
	s := &Schedule{zone: zone}
	fields := strings.Fields(strings.ToLower(text))
	var err error
	switch {
	case len(fields) == 0:
		err = errors.New("it is empty")
	case fields[0] == "@every":
		s.interval, err = parseInterval(strings.Join(fields[1:], ""))
	case fields[0] == "@reboot":
		err = errors.New("write autostart=true to run it with the daemon")
	default:
		err = s.parseTable(fields)
	}
	if err != nil {
		return nil, fmt.Errorf("%q is not a schedule such as 30 3 * * *, @daily or @every 90s: %w", text, err)
	}
	return s, nil
}

// Zone returns a time zone by its name in the tz database. "" means the time zone of the daemon.
func Zone(name string) (*time.Location, error) {
	if name == "" {
		return time.Local, nil
	}
	zone, err := time.LoadLocation(name)
	if err != nil {
		return nil, fmt.Errorf("%q is not a time zone such as Europe/Paris or UTC", name)
	}
	return zone, nil
}

func parseInterval(text string) (time.Duration, error) {
	var days time.Duration
	rest := text
	if count, after, found := strings.Cut(text, "d"); found { // time.ParseDuration knows no days.
		hours, err := time.ParseDuration(count + "h")
		if _, bad := strconv.ParseFloat(count, 64); err != nil || bad != nil || hours < 0 || hours > maxInterval/24 {
			return 0, fmt.Errorf("%q is not a number of days", count)
		}
		days, rest = 24*hours, cmp.Or(after, "0")
	}
	interval, err := time.ParseDuration(rest)
	interval += days
	if err == nil && interval < minInterval {
		err = fmt.Errorf("%s is less than a second", text)
	}
	return interval, err
}

func (s *Schedule) parseTable(fields []string) error {
	last := len(fields) - 1
	if last >= 4 {
		fields[last] = normalizeWeekdays(fields[last])
	}
	parser := cron.NewParser(
		cron.SecondOptional | cron.Minute | cron.Hour | cron.Dom | cron.Month | cron.Dow | cron.Descriptor)
	parsed, err := parser.Parse(strings.Join(fields, " "))
	if err != nil {
		return err
	}
	s.table = parsed.(*cron.SpecSchedule) // Only @every yields another type.
	// With time.Local, the cron library uses the zone of the time that is passed to Next.
	s.table.Location = time.Local
	// As in cron, day of month and day of week must both match if either field starts with "*", even with a
	// step.
	if last >= 4 {
		s.table.Dom |= starBit(fields[last-2])
		s.table.Dow |= starBit(fields[last])
		s.isWild = starBit(fields[last-4])|starBit(fields[last-3]) != 0
	}
	if s.table.Next(time.Unix(0, 0)).IsZero() {
		return errors.New("no date matches it")
	}
	return nil
}

// starBit returns the bit with which the cron library marks a wildcard field, or 0 if field does not start with
// "*".
func starBit(field string) uint64 {
	if strings.HasPrefix(field, "*") {
		return 1 << 63
	}
	return 0
}

// normalizeWeekdays rewrites a day-of-week field so that Sunday is always 0. The input may use 7 for Sunday, or
// end a range with Sunday.
func normalizeWeekdays(field string) string {
	items := strings.Split(field, ",")
	for i, item := range items {
		days, step, stepped := strings.Cut(item, "/")
		first, last, isRange := strings.Cut(days, "-")
		begin, err := strconv.Atoi(first)
		for day, name := range []string{"sun", "mon", "tue", "wed", "thu", "fri", "sat"} {
			if first == name {
				begin = day
				err = nil
			}
		}
		every := 1
		if stepped {
			every, _ = strconv.Atoi(step)
		}
		switch {
		case days == "7" && !stepped:
			items[i] = "0"
		case isRange && err == nil && begin >= 0 && every > 0 && (last == "7" || last == "sun" && begin > 0):
			var all []string
			for day := begin; day <= 7; day += every {
				all = append(all, strconv.Itoa(day%7))
			}
			items[i] = strings.Join(all, ",")
		}
	}
	return strings.Join(items, ",")
}
