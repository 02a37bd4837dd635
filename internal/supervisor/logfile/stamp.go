package logfile

import (
	"regexp"
	"strconv"
	"strings"
	"sync"
	"time"
)

// stampEnd is how far into a line its time may reach, in bytes.
const stampEnd = 200

// Before the time there may be colours, brackets and one word, such as a level, or anything and a key that says what it is.
const (
	plain  = `(?:\x1b\[[\d;]*m|[^0-9A-Za-z])*`
	keyed  = `.*?\b(?:time|ts|timestamp|date|t)"?[=:] ?"?`
	worded = plain + `(?:[A-Za-z_]{1,12}` + plain + `)?`
)

// The forms in which programs begin their lines with a time: that of ISO 8601 and its relatives, that of syslog, that of web servers, and seconds or
// milliseconds since the Epoch.
var stampForms = []struct {
	pattern func() *regexp.Regexp
	read    func(part []string, changed time.Time) (time.Time, error)
}{
	{
		pattern: form(`^(?:` + worded + `|` + keyed +
			`)(\d{4})[-/](\d\d)[-/](\d\d)[T _](\d\d:\d\d)(:\d\d)?(?:[.,](\d+))?(?: ?(Z|UTC|GMT|[-+]\d\d:?\d\d))?`),
		read: readISO,
	},
	{pattern: form(`^(?:<\d+>)?([A-Z][a-z][a-z] [ \d]\d \d\d:\d\d:\d\d)`), read: readSyslog},
	{
		pattern: form(`\[(\d\d/[A-Z][a-z][a-z]/\d{4}:\d\d:\d\d:\d\d [-+]\d{4})\]`),
		read: func(part []string, _ time.Time) (time.Time, error) {
			return time.Parse("02/Jan/2006:15:04:05 -0700", part[0])
		},
	},
	{pattern: form(`^(?:` + plain + `|` + keyed + `)(\d{10})(?:\.(\d+)|(\d{3})|)(?:\D|$)`), read: readSeconds},
}

func form(pattern string) func() *regexp.Regexp {
	return sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(pattern) })
}

// Stamp is the time with which a line begins, if it has one. One without a zone is taken as local. changed is when the file was written last: no line
// is much later, which tells the year where there is none.
func Stamp(line []byte, changed time.Time) (t time.Time, ok bool) {
	text := string(line[:min(len(line), stampEnd)])
	for _, f := range stampForms {
		if part := f.pattern().FindStringSubmatch(text); part != nil {
			t, err := f.read(part[1:], changed)
			return t, err == nil && t.Before(changed.Add(25*time.Hour))
		}
	}
	return t, false
}

func readISO(part []string, _ time.Time) (time.Time, error) {
	layout := "2006-01-02 15:04"
	text := strings.Join(part[:3], "-") + " " + part[3]
	if part[4] != "" {
		layout += ":05"
		text += part[4]
		if part[5] != "" {
			text += "." + part[5]
		}
	}
	switch zone := strings.ReplaceAll(part[6], ":", ""); {
	case zone == "":
		return time.ParseInLocation(layout, text, time.Local)
	case len(zone) == 5:
		return time.Parse(layout+"-0700", text+zone)
	}
	return time.Parse(layout, text)
}

func readSyslog(part []string, changed time.Time) (time.Time, error) {
	t, err := time.ParseInLocation("2006 "+time.Stamp, strconv.Itoa(changed.Year())+" "+part[0], time.Local)
	if t.After(changed.Add(24 * time.Hour)) {
		t = t.AddDate(-1, 0, 0)
	}
	return t, err
}

func readSeconds(part []string, changed time.Time) (time.Time, error) {
	seconds, err := strconv.ParseFloat(part[0]+"."+part[1]+part[2], 64)
	t := time.UnixMicro(int64(seconds * 1e6))
	if t.Before(changed.AddDate(-5, 0, 0)) {
		return t, strconv.ErrRange // it is another number
	}
	return t, err
}
