package eventlog

import (
	"errors"
	"fmt"
	"sync"
	"time"
)

const (
	// pruneEvery is the interval at which a write also removes expired records.
	pruneEvery = time.Hour
	// The oldest records are removed once the count exceeds its limit by 1/pruneShare of the limit.
	pruneShare = 10
	// retryDelay is the time to wait before retrying a failed reservation of IDs.
	retryDelay = time.Second
)

// writer holds the state that only the goroutine writing a batch may access.
type writer struct {
	// The mutex allows one write at a time. It is acquired before Log.mu.
	sync.Mutex
	isClosed      bool      // isClosed is true once the file is closed.
	count         int       // count is the number of records on disk.
	pruned        time.Time // pruned is when the limits were last applied.
	lost          uint64    // lost is the value of Log.lost after the previous batch.
	reported      uint64    // reported is the value of Log.lost when losses were last reported.
	isLosing      bool      // isLosing is true while records are being dropped.
	reserveFailed bool      // reserveFailed is true if the last attempt to reserve IDs failed.
}

// write writes the pending batch to disk and wakes up the goroutines that wait for it.
func (l *Log) write() {
	l.writer.Lock()
	defer l.writer.Unlock()
	b, reserve := l.takeBatch()
	if l.writer.isClosed {
		b.err = ErrClosed
	} else {
		b.err = l.commit(b, reserve)
		l.trackLosses(b.err, len(b.lines))
	}
	close(b.done)
}

// takeBatch removes and returns the pending batch, along with the highest ID that should be reserved.
func (l *Log) takeBatch() (b *batch, reserve uint64) {
	now := time.Now()
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, r := range l.flaps.takeExpired(now, l.closed) {
		if body, _, err := r.encode(); err != nil || !l.addToBatch(body) {
			l.lost++
		}
	}
	b, l.pending = l.pending, newBatch()
	l.timer.Stop()
	l.armFlapTimer(now)
	if lastID := l.next - 1; !l.closed && l.reserved-lastID < reserveLow {
		return b, lastID + reserveStep
	}
	return b, l.reserved
}

// commit reserves the IDs up to reserve if necessary, writes the batch, and periodically applies the limits.
func (l *Log) commit(b *batch, reserve uint64) error {
	w := &l.writer
	// The batch is written even if this reservation fails, because its IDs are from the previous range.
	if reserve > l.reserved {
		var err error
		if l.file.PersistErr == nil {
			err = writeMark(l.path, reserve)
		}
		if err != nil && !w.reserveFailed {
			l.logger.Error("event log cannot reserve record IDs, because it cannot write the file that tracks them: "+
				"check the disk", "error", err)
		}
		w.reserveFailed = err != nil
		if w.reserveFailed {
			// Schedule a retry, because no append triggers a write once the IDs are used up.
			l.timer.Reset(retryDelay)
		} else {
			l.mu.Lock()
			l.reserved = reserve
			l.mu.Unlock()
		}
	}
	if len(b.lines) == 0 {
		return nil
	}
	if err := l.file.Write(b.lines...); err != nil {
		return fmt.Errorf("cannot write the event log: %w", err)
	}
	w.count += len(b.lines)
	if now := time.Now(); now.Sub(w.pruned) >= pruneEvery || w.count > l.limits.Count+l.limits.Count/pruneShare {
		if found, err := l.compact(); err == nil {
			w.count = found.count
		} else {
			// Reset the count, so that a full disk does not cause a compaction attempt for every batch.
			w.count = l.limits.Count
		}
		w.pruned = now
	}
	return nil
}

// trackLosses counts the records of a failed batch as lost. It logs once when losses begin, and once more with
// the total when they end.
func (l *Log) trackLosses(err error, entries int) {
	w := &l.writer
	l.mu.Lock()
	if err != nil {
		l.lost += uint64(entries)
	}
	lost := l.lost
	l.mu.Unlock()
	more := lost > w.lost
	w.lost = lost
	switch {
	case more && !w.isLosing:
		w.isLosing = true
		l.logger.Error("event log is dropping events", "count", lost-w.reported, "error", err)
	case !more && w.isLosing && err == nil && !w.reserveFailed:
		n := lost - w.reported
		w.isLosing = false
		w.reported = lost
		l.logger.Warn("event log has lost events", "count", n)
		l.Append(Record{
			Severity: Error,
			Code:     CodeDatabaseError,
			Source:   Database{},
			Message:  fmt.Sprintf("%d events could not be logged", n),
		})
	}
}

// Close writes the pending records and closes the file. It may be called more than once.
func (l *Log) Close() error {
	l.mu.Lock()
	last := l.pending
	l.closed = true
	l.mu.Unlock()
	l.write()
	l.writer.Lock()
	defer l.writer.Unlock()
	if l.writer.isClosed {
		return nil
	}
	l.writer.isClosed = true
	l.mu.Lock()
	l.flapEnd.Stop()
	lastID := l.next - 1
	l.mu.Unlock()
	err := last.err
	// Release the unused reserved IDs, so that the next Open continues without a gap.
	if err == nil && l.file.Path != "" {
		err = writeMark(l.path, lastID)
	}
	if err == nil {
		err = l.file.Append(closingLine(lastID))
	}
	err = errors.Join(err, l.file.Close())
	// Open has already logged that the event log cannot be written to disk.
	if l.file.PersistErr != nil {
		return nil
	}
	return err
}
