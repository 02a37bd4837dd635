package eventlog

import (
	"errors"
	"fmt"
	"sync"
	"time"
)

const (
	// pruneEvery is how often the age of the records is looked at, when there is something to write.
	pruneEvery = time.Hour
	// pruneShare is the part of its limit by which the number of records may pass it before the oldest go.
	pruneShare = 10
	// retryDelay is when reserving numbers is tried again.
	retryDelay = time.Second
)

// writer is what a write has to itself.
type writer struct {
	sync.Mutex           // one write at a time; taken before Log.mu
	ended      bool      // the file is closed
	count      int       // records on disk
	pruned     time.Time // when the limits were applied last
	lost       uint64    // Log.lost after the last batch
	told       uint64    // Log.lost when it was last told about
	losing     bool      // there were losses up to the last batch
	starving   bool      // no numbers could be reserved
}

// write brings what is pending to disk.
func (l *Log) write() {
	l.writer.Lock()
	defer l.writer.Unlock()
	b, reserve := l.take()
	if l.writer.ended {
		b.err = ErrClosed
	} else {
		b.err = l.commit(b, reserve)
		l.account(b.err, len(b.lines))
	}
	close(b.done)
}

// take returns what is pending, and up to which number to reserve.
func (l *Log) take() (b *batch, reserve uint64) {
	now := time.Now()
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, r := range l.flaps.expired(now, l.closed) {
		if body, _, err := r.encode(); err != nil || !l.add(body) {
			l.lost++
		}
	}
	b, l.pending = l.pending, newBatch()
	l.timer.Stop()
	l.armFlaps(now)
	if given := l.next - 1; !l.closed && l.reserved-given < reserveLow {
		return b, given + reserveStep
	}
	return b, l.reserved
}

// commit brings the batch to disk.
func (l *Log) commit(b *batch, reserve uint64) error {
	w := &l.writer
	if reserve > l.reserved { // what was reserved before will do for a while, so the batch can be written all the same
		var err error
		if l.file.Unkept == nil {
			err = writeMark(l.path, reserve)
		}
		if err != nil && !w.starving {
			l.logger.Error("event log cannot reserve numbers", "error", err)
		}
		w.starving = err != nil
		if w.starving {
			l.timer.Reset(retryDelay) // when the numbers have run out, nothing else brings the writer here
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
		return fmt.Errorf("write the event log: %w", err)
	}
	w.count += len(b.lines)
	if now := time.Now(); now.Sub(w.pruned) >= pruneEvery || w.count > l.limits.Count+l.limits.Count/pruneShare {
		if found, err := l.tidy(); err == nil {
			w.count = found.count
		} else {
			w.count = l.limits.Count // else a disk without room would be tried with each batch
		}
		w.pruned = now
	}
	return nil
}

// account counts what a failed batch held, and tells about losses: once when they begin and once, with their number, when they end.
func (l *Log) account(err error, entries int) {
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
	case more && !w.losing:
		w.losing = true
		l.logger.Error("event log loses events", "count", lost-w.told, "error", err)
	case !more && w.losing && err == nil && !w.starving:
		n := lost - w.told
		w.losing = false
		w.told = lost
		l.logger.Warn("event log has lost events", "count", n)
		l.Append(Record{
			Severity: Error,
			Code:     CodeDatabaseError,
			Source:   Database{},
			Message:  fmt.Sprintf("%d events could not be logged", n),
		})
	}
}

// Close writes what is pending and closes the file. It may be called more than once.
func (l *Log) Close() error {
	l.mu.Lock()
	last := l.pending
	l.closed = true
	l.mu.Unlock()
	l.write()
	l.writer.Lock()
	defer l.writer.Unlock()
	if l.writer.ended {
		return nil
	}
	l.writer.ended = true
	l.mu.Lock()
	l.flapEnd.Stop()
	given := l.next - 1
	l.mu.Unlock()
	err := last.err
	if err == nil && l.file.Path != "" { // no numbers are reserved any more, so the next log leaves no gap
		err = writeMark(l.path, given)
	}
	if err == nil {
		err = l.file.Append(closingLine(given))
	}
	err = errors.Join(err, l.file.Close())
	if l.file.Unkept != nil { // that it could not be kept was told at the start
		return nil
	}
	return err
}
