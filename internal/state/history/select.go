package history

import (
	"cmp"
	"context"
	"iter"
	"reflect"
	"slices"
	"time"
)

// A Query selects records from the history.
type Query struct {
	// Limit restricts the result to this many of the newest matching records. Zero means no limit.
	Limit int
	// After selects only records with a greater ID. A query with a positive After comes from a follower, which is a
	// reader that continues where it left off. A follower also gets the records that a burst has just pushed out of
	// the files.
	After int
	// Since excludes earlier records. The zero value means no lower bound.
	Since time.Time
	// Until excludes later records. The zero value means no upper bound.
	Until time.Time
	// Filter reports whether to include a record. If it is nil, all records are included.
	Filter func(*Record) bool
}

// Select returns the matching records, oldest first. It holds all of them in memory, so use Backward for a
// query without a Limit.
func (l *Log) Select(q Query) []Record {
	found := slices.Collect(l.Backward(q))
	slices.Reverse(found)
	return found
}

// Backward returns the records of a query, newest first. It reads the files as the caller iterates.
func (l *Log) Backward(q Query) iter.Seq[Record] {
	return func(yield func(Record) bool) {
		isFollower, written := q.After > 0, l.Last()
		l.writing.RunWithTimeout()
		node := l.Node()
		l.files.mu.Lock()
		if oldest := time.Now().AddDate(0, 0, -l.files.limits.Days); q.Since.Before(oldest) {
			q.Since = oldest
		}
		var cursors [partitionCount]*cursor
		for i := range cursors {
			p := &l.files.partitions[i]
			records := p.records(q.Since)
			if isFollower {
				records = p.evicted.after(records)
			}
			cursors[i] = newCursor(records)
			defer cursors[i].stop()
		}
		l.files.mu.Unlock()
		since, until := FormatTime(q.Since), ""
		if !q.Until.IsZero() {
			until = FormatTime(q.Until)
		}
		for count := 0; q.Limit == 0 || count < q.Limit; {
			newest := slices.MaxFunc(cursors[:], func(a, b *cursor) int {
				return cmp.Compare(a.record.ID, b.record.ID)
			})
			r := newest.record
			// The ID is 0 once all partitions are exhausted, which also ends the loop.
			if r.ID <= q.After {
				return
			}
			newest.advance()
			// Newer records may belong to a batch that only some partitions have written so far. A follower that got
			// one of them would skip the rest of that batch in its next query.
			if isFollower && r.ID > written {
				continue
			}
			// Times can be out of order if the system clock was set back, so an old time skips the record but
			// does not end the search.
			if r.Time < since || until != "" && r.Time > until {
				continue
			}
			r.Node = node
			if q.Filter != nil && !q.Filter(&r) {
				continue
			}
			if !yield(r) {
				return
			}
			count++
		}
	}
}

// maxUnreserved is how many bytes of records SelectReserved collects without a reservation.
const maxUnreserved = 256 << 10

// SelectReserved is Select for a result that may be large. It measures a large result first, without holding it, and
// passes its size in bytes to reserve. It collects the records only if reserve returns nil.
func (l *Log) SelectReserved(ctx context.Context, q Query, reserve func(size int64) error) ([]Record, error) {
	found := []Record{}
	var count, newestID int
	var size int64
	for r := range l.Backward(q) {
		if err := ctx.Err(); err != nil {
			return nil, err
		}
		count++
		size += r.size()
		newestID = max(newestID, r.ID)
		if size <= maxUnreserved {
			found = append(found, r)
		}
	}
	if len(found) < count {
		if err := reserve(size); err != nil {
			return nil, err
		}
		// Records that were added since the measurement have no reservation.
		measured := q
		measured.Limit = count
		measured.Filter = func(r *Record) bool { return r.ID <= newestID && (q.Filter == nil || q.Filter(r)) }
		found = slices.AppendSeq(make([]Record, 0, count), l.Backward(measured))
	}
	slices.Reverse(found)
	return found, nil
}

// size returns how many bytes the record takes in memory, with its strings.
func (r *Record) size() int64 {
	size := int64(reflect.TypeFor[Record]().Size())
	for _, text := range [...]string{
		r.Time, string(r.Kind), r.Name, r.State, r.User, r.Address, r.API, r.Method, r.Result, r.Text, r.Alarm,
		string(r.Event), r.Outcome, r.Repeats, r.Rollout,
	} {
		size += int64(len(text))
	}
	return size
}

// A cursor iterates over a partition from the newest record to the oldest.
type cursor struct {
	// record is the current record. Its ID is 0 once the cursor is exhausted.
	record Record
	next   func() (Record, bool)
	stop   func()
}

// newCursor returns a cursor positioned at the newest record. The cursor does not see records that are added
// later.
func newCursor(all iter.Seq[Record]) *cursor {
	c := &cursor{}
	c.next, c.stop = iter.Pull(all)
	c.advance()
	return c
}

func (c *cursor) advance() { c.record, _ = c.next() }
