package eventlog

import (
	"context"
	"iter"
	"time"

	"github.com/supvisors/supvisors/internal/state/history/lines"
)

// Select returns the records newer than since that match sel, in order of their IDs. A nil sel matches all
// records, and sel.Limit keeps the newest ones. The iterator sees the records that were written when the
// iteration began, and a slow consumer does not block writers.
func (l *Log) Select(sel *Selection, since time.Time) iter.Seq[Record] {
	return func(yield func(Record) bool) {
		wanted := sel.newMatcher(func(r *Record) bool { return r.Time.After(since) })
		for line := range l.file.Select(func(line []byte) (take, more bool) {
			r, err := decode(line)
			if err != nil {
				if !lines.HasValidChecksum(line) {
					l.logDamageOnce.Do(func() {
						l.logger.Error("event log was damaged while it was in use: unreadable records are skipped")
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

// newMatcher returns a function that must be called with records from the newest to the oldest. It reports
// whether the record matches both s and also, and whether older records can still match.
func (s *Selection) newMatcher(also func(*Record) bool) func(*Record) (take, more bool) {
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

// DeleteSelected removes the records that match sel, except for audit records, and returns how many it removed.
func (l *Log) DeleteSelected(ctx context.Context, sel *Selection) (int, error) {
	return l.remove(ctx, sel, func(*Record) bool { return true })
}

// Prune removes the records whose time is not after before, except for audit records, and returns how many it
// removed.
func (l *Log) Prune(ctx context.Context, before time.Time) (int, error) {
	return l.remove(ctx, nil, func(r *Record) bool { return !r.Time.After(before) })
}

func (l *Log) remove(ctx context.Context, sel *Selection, shouldRemove func(*Record) bool) (removed int, err error) {
	// Flush first, so that the removal also covers records that are still pending.
	if err := l.Flush(ctx); err != nil {
		return 0, err
	}
	wanted, more := sel.newMatcher(shouldRemove), true
	err = l.file.Compact(func(line []byte) bool {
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
