package eventlog

import (
	"context"
	"iter"
	"time"

	"github.com/supvisors/supvisors/internal/history/lines"
)

// Select returns the records later than since that the selection selects, in order of their numbers, of those that are written at
// the beginning of the iteration; a nil selection is all. A limit keeps the last ones. However slowly they are taken, nothing waits for that.
func (l *Log) Select(sel *Selection, since time.Time) iter.Seq[Record] {
	return func(yield func(Record) bool) {
		wanted := sel.newest(func(r *Record) bool { return r.Time.After(since) })
		for line := range l.file.Select(func(line []byte) (take, more bool) {
			r, err := decode(line)
			if err != nil {
				if !lines.Sound(line) {
					l.harm.Do(func() {
						l.logger.Error("event log was damaged while it was in use: what cannot be read is left out")
					})
				}
				return false, true
			}
			return wanted(&r)
		}) {
			if r, err := decode(line); err == nil && !yield(r) {
				return
			}
		}
	}
}

// newest returns a function that is asked for records, from the newest to the oldest, whether one is selected and whether there may be more.
func (s *Selection) newest(also func(*Record) bool) func(*Record) (take, more bool) {
	now, left := time.Now(), 0
	if s != nil {
		left = s.Limit
	}
	return func(r *Record) (take, more bool) {
		if s != nil && r.ID <= s.after {
			return false, false
		}
		if !also(r) || !s.Match(r, now) {
			return false, true
		}
		left--
		return true, left != 0
	}
}

// DeleteSelected removes the records that the selection selects, except for the audit trail, and returns how many went.
func (l *Log) DeleteSelected(ctx context.Context, sel *Selection) (int, error) {
	return l.remove(ctx, sel, func(*Record) bool { return true })
}

// Prune removes the records that are not later than before, except for the audit trail, and returns how many went.
func (l *Log) Prune(ctx context.Context, before time.Time) (int, error) {
	return l.remove(ctx, nil, func(r *Record) bool { return !r.Time.After(before) })
}

func (l *Log) remove(ctx context.Context, sel *Selection, doomed func(*Record) bool) (removed int, err error) {
	if err := l.Flush(ctx); err != nil { // what was appended before counts
		return 0, err
	}
	wanted, more := sel.newest(doomed), true
	err = l.file.Keep(func(line []byte) bool {
		r, err := decode(line)
		if err != nil || !more {
			return true
		}
		var take bool
		take, more = wanted(&r)
		if !take || auditCodes[r.Code] {
			return true
		}
		removed++
		return false
	})
	if err != nil {
		return 0, err
	}
	return removed, nil
}
