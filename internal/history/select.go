package history

import (
	"cmp"
	"iter"
	"slices"
	"time"
)

// Query says which records are wanted.
type Query struct {
	Most  int                // the newest so many; 0 is all
	After int                // behind the one of that number
	Since time.Time          // not before; zero is from the beginning
	Until time.Time          // not after; zero is to the end
	Keep  func(*Record) bool // nil keeps all
}

// Select returns records, oldest first.
func (l *Log) Select(q Query) []Record {
	l.writing.Try()
	node := l.Node()
	l.files.mu.Lock()
	if oldest := time.Now().AddDate(0, 0, -l.files.limits.Days); q.Since.Before(oldest) {
		q.Since = oldest
	}
	var cursors [partitionCount]*cursor
	for i := range cursors {
		cursors[i] = newCursor(l.files.partitions[i].records(q.Since))
		defer cursors[i].stop()
	}
	l.files.mu.Unlock()
	since, until := At(q.Since), ""
	if !q.Until.IsZero() {
		until = At(q.Until)
	}
	var found []Record
	for q.Most == 0 || len(found) < q.Most {
		newest := slices.MaxFunc(cursors[:], func(a, b *cursor) int { return cmp.Compare(a.record.ID, b.record.ID) })
		r := newest.record
		if r.ID <= q.After { // which is 0 at the end of all partitions
			break
		}
		newest.move()
		// a clock that was set back makes times that are out of order, so the numbers alone say where to end
		if r.Time < since || until != "" && r.Time > until {
			continue
		}
		r.Node = node
		if q.Keep == nil || q.Keep(&r) {
			found = append(found, r)
		}
	}
	slices.Reverse(found)
	return found
}

// cursor goes through a partition from the newest record to the oldest.
type cursor struct {
	record Record // the present one; its number is 0 at the end
	next   func() (Record, bool)
	stop   func()
}

// newCursor returns a cursor at the newest record. What comes to the partition from now on is not for it.
func newCursor(all iter.Seq[Record]) *cursor {
	c := &cursor{}
	c.next, c.stop = iter.Pull(all)
	c.move()
	return c
}

func (c *cursor) move() { c.record, _ = c.next() }
