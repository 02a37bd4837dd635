package logfile

import (
	"regexp"
	"strconv"
	"strings"
	"sync"
	"time"
)

// maxTimestampEnd is how many bytes at the start of a line are searched for a timestamp.
const maxTimestampEnd = 200

// These patterns match the text that may precede a timestamp: color codes, punctuation and one word such as a
// log level, or any text that ends in a key such as "time=".
const (
	punctuationPrefix = `(?:\x1b\[[\d;]*m|[^0-9A-Za-z])*`
	keyPrefix         = `.*?\b(?:time|ts|timestamp|date|t)"?[=:] ?"?`
	wordPrefix        = punctuationPrefix + `(?:[A-Za-z_]{1,12}` + punctuationPrefix + `)?`
)

// timestampFormats lists the recognized formats: ISO 8601 and its variants, syslog, web server access logs, and
// seconds or milliseconds since the Unix epoch.
var timestampFormats = []struct {
	pattern func() *regexp.Regexp
	read    func(part []string, changed time.Time) (time.Time, error)
}{
	{
		pattern: lazyRegexp(`^(?:` + wordPrefix + `|` + keyPrefix +
			`)(\d{4})[-/](\d\d)[-/](\d\d)[T _](\d\d:\d\d)(:\d\d)?(?:[.,](\d+))?(?: ?(Z|UTC|GMT|[-+]\d\d:?\d\d))?`),
		read: readISO,
	},
	{pattern: lazyRegexp(`^(?:<\d+>)?([A-Z][a-z][a-z] [ \d]\d \d\d:\d\d:\d\d)`), read: readSyslog},
	{
		pattern: lazyRegexp(`\[(\d\d/[A-Z][a-z][a-z]/\d{4}:\d\d:\d\d:\d\d [-+]\d{4})\]`),
		read: func(part []string, _ time.Time) (time.Time, error) {
			return time.Parse("02/Jan/2006:15:04:05 -0700", part[0])
		},
	},
	{
		pattern: lazyRegexp(`^(?:` + punctuationPrefix + `|` + keyPrefix + `)(\d{10})(?:\.(\d+)|(\d{3})|)(?:\D|$)`),
		read:    readSeconds,
	},
}

func lazyRegexp(pattern string) func() *regexp.Regexp {
	return sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(pattern) })
}

// ParseTimestamp returns the timestamp at the start of a line, if any. A timestamp without a zone is local
// time. changed is the file's modification time. It supplies a missing year, and timestamps 25 hours or more
// after it are rejected.
func ParseTimestamp(line []byte, changed time.Time) (t time.Time, ok bool) {
	text := string(line[:min(len(line), maxTimestampEnd)])
	for _, f := range timestampFormats {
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
		// A number that lies more than five years in the past is probably not a timestamp.
		return t, strconv.ErrRange
	}
	return t, err
}
