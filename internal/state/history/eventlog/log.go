package eventlog

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"sync"
	"time"
)

// Limits bounds the event log. A zero or negative field selects the default. The limits are only applied
// periodically, during writes, so the log may exceed Count by a tenth, and an idle log may hold records older
// than Age.
type Limits struct {
	Age   time.Duration // Age is the maximum age of a record. The default is 30 days.
	Count int           // Count is the maximum number of records. The default is 10,000.
}

// These are the default values of the Limits fields.
const (
	DefaultAge   = 30 * 24 * time.Hour
	DefaultCount = 10_000
)

const (
	// A batch is written batchDelay after its first record arrived, or as soon as it has batchSize records.
	batchDelay = 100 * time.Millisecond
	batchSize  = 500
	// maxPending is the number of records that may queue up for the disk. Further records are dropped and
	// counted.
	maxPending = 4096
)

// These errors are returned by the methods of Log.
var (
	ErrClosed   = errors.New("the event log is closed")
	ErrOverflow = errors.New("the write queue of the event log is full: too many events wait for the disk")
)

// Log is the persisted event log of a node.
type Log struct {
	path   string
	limits Limits
	logger *slog.Logger

	file *File
	// logDamageOnce ensures that corruption found while reading is logged only once.
	logDamageOnce sync.Once
	writer        writer

	mu      sync.Mutex
	pending *batch
	// next is the ID that the next record will get.
	next uint64
	// reserved is the highest ID that may be assigned before a new range is reserved.
	reserved uint64
	// lost counts the records that were dropped since Open.
	lost   uint64
	closed bool
	flaps  flapping
	// timer triggers the write of the pending batch.
	timer *time.Timer
	// flapEnd triggers a write when the oldest flapping window ends, so that its summary is logged.
	flapEnd *time.Timer
}

// A batch is a group of lines that are written together.
type batch struct {
	lines [][]byte
	// done is closed when the write has finished. After that, err holds the result.
	done chan struct{}
	err  error
}

func newBatch() *batch { return &batch{done: make(chan struct{})} }

// Open opens or creates the event log. An unreadable file is renamed to <path>.damaged-<time>, and a new log
// continues the IDs, with a first record that reports the damage. If the file cannot be written or another
// process has locked it, Open logs a warning and the records stay in memory until Close.
func Open(path string, limits Limits, logger *slog.Logger) *Log {
	if limits.Age <= 0 {
		limits.Age = DefaultAge
	}
	if limits.Count <= 0 {
		limits.Count = DefaultCount
	}
	l := &Log{path: path, limits: limits, logger: logger, pending: newBatch()}
	l.file = OpenFile(path, limits.Count, fromDatabase(lastRecordID(path)), logger)
	l.initIDs()
	l.timer = time.AfterFunc(time.Hour, l.write)
	l.flapEnd = time.AfterFunc(time.Hour, l.write)
	l.timer.Stop()
	l.flapEnd.Stop()
	if err := l.file.PersistErr; err != nil {
		logger.Warn("event log is not on disk: it is kept in memory until the daemon ends", "error", err)
	}
	if d := l.file.Damage; d != nil {
		logger.Error("event log was damaged: starting a new file", "kept", d.MovedTo, "error", d.Cause)
		l.Append(Record{
			Severity: Error, Code: CodeDatabaseError, Source: Database{},
			Message: fmt.Sprintf("the event log was damaged, its file was moved to %s", d.MovedTo),
		})
	}
	return l
}

// initIDs applies the limits, determines the first unused record ID, and reserves the first range of IDs.
func (l *Log) initIDs() {
	// A failed compaction is retried during a later write.
	found, _ := l.compact()
	l.writer = writer{count: found.count, pruned: time.Now()}
	mark, markErr := readMark(l.path)
	l.next = firstID(found, l.file.Damage != nil, mark, markErr)
	l.reserved = l.next - 1 + reserveStep
	if l.file.PersistErr == nil {
		l.file.PersistErr = writeMark(l.path, l.reserved)
	}
	// The reservation is not on disk. Use the time in milliseconds as the next ID, which stays ahead of any ID
	// that was stored.
	if l.file.PersistErr != nil {
		l.file.MaxBuffered = l.limits.Count
		l.next = max(l.next, uint64(time.Now().UnixMilli()))
		l.reserved = l.next - 1 + reserveStep
		return
	}
	if found.unreadable > 0 {
		l.logger.Warn("event log: damaged records were dropped", "count", found.unreadable)
	}
	if found.closed == 0 && mark > 0 && l.file.Damage == nil {
		l.logger.Warn("event log was not closed cleanly: unacknowledged events after the last record are lost", "last",
			found.last, "next", l.next)
	}
}

// RemoveLegacyDB removes the imported database of an earlier release. Call it once the daemon has started
// successfully.
func (l *Log) RemoveLegacyDB() { l.file.RemoveLegacyDB() }

// Append queues the event and returns its ID without waiting for the disk. The record is written shortly
// afterwards. Append returns 0 if the event is only counted because it is flapping, or if it is dropped because
// the disk cannot keep up or the log is closed.
func (l *Log) Append(r Record) uint64 {
	body, flapKey, err := l.encode(&r)
	l.mu.Lock()
	defer l.mu.Unlock()
	if err != nil {
		l.lost++
		return 0
	}
	if !l.closed && !l.admit(r, flapKey) {
		return 0
	}
	id, err := l.enqueue(body)
	if err != nil {
		l.lost++
		return 0
	}
	return id
}

// AppendSync logs the event and returns its ID once the record is on disk. Flapping events are not suppressed.
// After an error, the record may or may not be in the log. If only ctx has expired, it probably is.
func (l *Log) AppendSync(ctx context.Context, r Record) (uint64, error) {
	body, _, err := l.encode(&r)
	if err != nil {
		return 0, err
	}
	l.mu.Lock()
	id, err := l.enqueue(body)
	if err != nil {
		l.mu.Unlock()
		return 0, err
	}
	return id, l.flushAndUnlock(ctx)
}

// Flush waits until all previously appended records are on disk, except for those that were dropped.
func (l *Log) Flush(ctx context.Context) error {
	l.mu.Lock()
	if l.closed {
		l.mu.Unlock()
		return ErrClosed
	}
	return l.flushAndUnlock(ctx)
}

// flushAndUnlock triggers an immediate write of the pending batch and waits for it. The caller holds l.mu,
// which flushAndUnlock releases.
func (l *Log) flushAndUnlock(ctx context.Context) error {
	b := l.pending
	l.timer.Reset(0)
	l.mu.Unlock()
	select {
	case <-b.done:
		return b.err
	case <-ctx.Done():
		return ctx.Err()
	}
}

// Lost returns the number of events dropped since Open because the disk was too slow, a write failed, or the
// log was closed.
func (l *Log) Lost() uint64 {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.lost
}

// encode fills in the default time and source of r, and returns its JSON and its key for flap detection.
func (l *Log) encode(r *Record) (body []byte, flapKey string, err error) {
	if r.Time.IsZero() {
		r.Time = time.Now()
	}
	if r.Source == nil {
		r.Source = Database{}
	}
	return r.encode()
}

// admit reports whether the event should be logged rather than counted as flapping. The caller holds l.mu.
func (l *Log) admit(r Record, flapKey string) bool {
	now := time.Now()
	first := l.flaps.isEmpty()
	ok := l.flaps.admit(r, flapKey, now)
	if first {
		l.armFlapTimer(now)
	}
	return ok
}

// armFlapTimer sets the flapEnd timer to the end of the oldest flapping window. The caller holds l.mu.
func (l *Log) armFlapTimer(now time.Time) {
	if end, ok := l.flaps.nextExpiry(); ok {
		l.flapEnd.Reset(end.Sub(now))
	}
}

// enqueue adds an encoded record to the pending batch, schedules the write, and returns the record's ID. The
// caller holds l.mu.
func (l *Log) enqueue(body []byte) (uint64, error) {
	switch {
	case l.closed:
		return 0, ErrClosed
	case len(l.pending.lines) >= maxPending:
		return 0, ErrOverflow
	}
	added := l.addToBatch(body)
	if !added {
		return 0, ErrOverflow
	}
	switch len(l.pending.lines) {
	case 1:
		l.timer.Reset(batchDelay)
	case batchSize:
		l.timer.Reset(0)
	}
	return l.next - 1, nil
}

// addToBatch assigns the next ID to a record and appends it to the pending batch. It returns false if the
// reserved IDs are used up. The caller holds l.mu.
func (l *Log) addToBatch(body []byte) bool {
	if l.next > l.reserved {
		return false
	}
	l.pending.lines = append(l.pending.lines, formatLine(l.next, body))
	l.next++
	return true
}
