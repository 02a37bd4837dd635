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

// shortest is the least time between two runs, as in a table of cron with seconds.
const shortest = time.Second

// longest bounds the days of an interval, so that they fit into a time.Duration.
const longest = 100 * 365 * 24 * time.Hour

// Parse reads five fields of cron, or six with the seconds first, a word such as @daily, or @every with a duration. A CRON_TZ= before it names another
// time zone.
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
		return nil, fmt.Errorf("%q is no schedule such as 30 3 * * *, @daily or @every 90s: %w", text, err)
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
		return nil, fmt.Errorf("%q is no time zone such as Europe/Paris or UTC", name)
	}
	return zone, nil
}

func parseInterval(text string) (time.Duration, error) {
	var days time.Duration
	rest := text
	if count, after, found := strings.Cut(text, "d"); found { // time.ParseDuration knows no days.
		hours, err := time.ParseDuration(count + "h")
		if _, bad := strconv.ParseFloat(count, 64); err != nil || bad != nil || hours < 0 || hours > longest/24 {
			return 0, fmt.Errorf("%q is no number of days", count)
		}
		days, rest = 24*hours, cmp.Or(after, "0")
	}
	interval, err := time.ParseDuration(rest)
	interval += days
	if err == nil && interval < shortest {
		err = fmt.Errorf("%s is less than a second", text)
	}
	return interval, err
}

func (s *Schedule) parseTable(fields []string) error {
	last := len(fields) - 1
	if last >= 4 {
		fields[last] = weekdays(fields[last])
	}
	parser := cron.NewParser(cron.SecondOptional | cron.Minute | cron.Hour | cron.Dom | cron.Month | cron.Dow | cron.Descriptor)
	parsed, err := parser.Parse(strings.Join(fields, " "))
	if err != nil {
		return err
	}
	s.table = parsed.(*cron.SpecSchedule) // only @every gives another one
	s.table.Location = time.Local         // that is: of the times it is asked for
	if last >= 4 {                        // both days must match if one of them begins with a star, be it with a step
		s.table.Dom |= star(fields[last-2])
		s.table.Dow |= star(fields[last])
		s.isWild = star(fields[last-4])|star(fields[last-3]) != 0
	}
	if s.table.Next(time.Unix(0, 0)).IsZero() {
		return errors.New("that time never comes")
	}
	return nil
}

// star returns the bit by which the table knows a field that begins with a star.
func star(field string) uint64 {
	if strings.HasPrefix(field, "*") {
		return 1 << 63
	}
	return 0
}

// weekdays has Sunday as 0 in a field with days of the week, where it may be 7, or the end of a range.
func weekdays(field string) string {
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
