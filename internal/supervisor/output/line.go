package output

import (
	"time"

	"github.com/supvisors/supvisors/internal/lib/pattern"
	"github.com/supvisors/supvisors/internal/lib/secret"
)

// Line is a line that a process has written.
type Line struct {
	Time   string `json:"time" xmlrpc:"time"` // in TimeFormat; "" if unknown
	Node   string `json:"node" xmlrpc:"node"`
	Name   string `json:"name" xmlrpc:"name"`
	Stream string `json:"stream" xmlrpc:"stream"` // stdout or stderr
	PID    int    `json:"pid" xmlrpc:"pid"`       // 0 if unknown
	Text   string `json:"text" xmlrpc:"text"`
	// Unread is set only in the notice for a node whose logs are missing or incomplete, and gives the reason.
	Unread string `json:"unread,omitempty" xmlrpc:"unread,omitempty"`
}

// IsNotice reports whether the daemon has added the line, for example in place of lines that it cannot read.
func (l *Line) IsNotice() bool { return l.Name == "" }

// TimeFormat is the layout of the times of lines. They are in UTC, so they sort as text.
const TimeFormat = "2006-01-02T15:04:05.000000Z"

func formatTime(t time.Time) string {
	if t.IsZero() {
		return ""
	}
	return t.UTC().Format(TimeFormat)
}

// A timeFormatter is formatTime with a cache for the last time, which many lines share.
type timeFormatter struct {
	time time.Time
	text string
}

func (f *timeFormatter) format(t time.Time) string {
	if !t.Equal(f.time) {
		f.time, f.text = t, formatTime(t)
	}
	return f.text
}

// A Query selects lines of output.
type Query struct {
	// Names selects processes by name.
	Names pattern.List
	// Stream is "stdout", "stderr", or "" for both.
	Stream string
	// Since is the earliest time to include. Zero means no lower bound.
	Since time.Time
	// Until is the latest time to include. Zero means no upper bound.
	Until time.Time
	// Grep, if not nil, selects the lines that match.
	Grep *pattern.Matcher
	// Hider masks secrets before Grep is applied, so that a search cannot confirm a guessed secret.
	Hider secret.Hider
	// Limit restricts the result to that many of the newest lines. -1 means no limit.
	Limit int
	// OnCount, if not nil, receives the number of lines in the result, without notices, before the first line is
	// yielded. It is called only for a query with a Limit.
	OnCount func(int)
	// OnPartial, if not nil, receives each line that was still unterminated at Until, possibly twice. If it returns
	// true, the line is omitted from the result.
	OnPartial func(*Line) (taken bool)
}

// bounds holds a Query's time range in TimeFormat, for comparison with Line.Time.
type bounds struct{ since, until string }

func (q *Query) bounds() bounds {
	return bounds{since: formatTime(q.Since), until: formatTime(q.Until)}
}

// selects reports whether the query asks for a stream of a process.
func (q *Query) selects(name, stream string) bool {
	return q.Names.Has(name) && (q.Stream == "" || q.Stream == stream)
}

func (q *Query) wants(l *Line, b bounds) bool {
	return b.contains(l.Time) && (q.Grep == nil || q.Grep.MatchString(q.Hider.Hide(l.Text)))
}

// matches reports whether the text of a line passes Grep.
func (q *Query) matches(text []byte) bool {
	if q.Grep == nil {
		return true
	}
	if q.Hider.IsZero() {
		return q.Grep.Match(text)
	}
	return q.Grep.MatchString(q.Hider.Hide(string(text)))
}

func (b bounds) contains(time string) bool { return b.overlaps(time, time) }

// overlaps reports whether any time from earliest to latest is within the bounds.
func (b bounds) overlaps(earliest, latest string) bool {
	return latest >= b.since && (b.until == "" || earliest <= b.until)
}
