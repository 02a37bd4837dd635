package output

import (
	"regexp"
	"time"

	"github.com/supvisors/supvisors/internal/process/pattern"
	"github.com/supvisors/supvisors/internal/secret"
)

// Line is a line that a process has written.
type Line struct {
	Time   string `json:"time" xmlrpc:"time"` // in TimeFormat; "" if unknown
	Node   string `json:"node" xmlrpc:"node"`
	Name   string `json:"name" xmlrpc:"name"`
	Stream string `json:"stream" xmlrpc:"stream"` // stdout or stderr
	PID    int    `json:"pid" xmlrpc:"pid"`       // 0 if unknown
	Text   string `json:"text" xmlrpc:"text"`
}

// TimeFormat is the layout of the times of lines. They are in UTC, so they sort as text.
const TimeFormat = "2006-01-02T15:04:05.000000Z"

func at(t time.Time) string {
	if t.IsZero() {
		return ""
	}
	return t.UTC().Format(TimeFormat)
}

// Query says which lines are wanted.
type Query struct {
	Names  pattern.List   // of processes
	Stream string         // stdout or stderr; "" is both
	Since  time.Time      // zero is from the beginning
	Until  time.Time      // zero is to the end
	Grep   *regexp.Regexp // nil is all
	Hider  secret.Hider   // masks secrets in a line before Grep sees it, so that a search cannot confirm a guess
	Most   int            // the newest so many; -1 is all
	// Begun is given the line of a log that had no end yet at the time of Until, and may take it from the others. It may be nil.
	Begun func(*Line) (taken bool)
}

// bounds are the times of a Query as lines have them.
type bounds struct{ since, until string }

func (q *Query) bounds() bounds { return bounds{since: at(q.Since), until: at(q.Until)} }

func (q *Query) wants(l *Line, b bounds) bool {
	return b.have(l.Time) && (q.Grep == nil || q.Grep.MatchString(q.Hider.Hide(l.Text)))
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

func (b bounds) have(time string) bool { return time >= b.since && (b.until == "" || time <= b.until) }
