package eventlog

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"sync"
	"time"
)

// Limits bound the event log. What is zero or less has its default. They are applied now and then, when something is written, so there
// may be a tenth more records than Count, and older ones than Age in a log that nothing is written to.
type Limits struct {
	Age   time.Duration // default 30 days
	Count int           // default 10,000 records
}

// The defaults of Limits.
const (
	DefaultAge   = 30 * 24 * time.Hour
	DefaultCount = 10_000
)

const (
	// batchDelay and batchSize say when records are written: so long after the first one, or when there are so many.
	batchDelay = 100 * time.Millisecond
	batchSize  = 500
	// maxPending is how many records may wait for the disk. Further ones are lost, and counted.
	maxPending = 4096
)

// The errors of a Log.
var (
	ErrClosed   = errors.New("the event log is closed")
	ErrOverflow = errors.New("too many events wait for the disk")
)

// Log is the persisted event log of a node.
type Log struct {
	path   string
	limits Limits
	logger *slog.Logger

	file   *File
	harm   sync.Once // tells of records that cannot be read any more
	writer writer

	mu       sync.Mutex
	pending  *batch
	next     uint64 // the number of the next record
	reserved uint64 // the last number that may be given out
	lost     uint64 // records that were not logged since Open
	closed   bool
	flaps    flapping
	timer    *time.Timer // writes a batch that has waited long enough
	flapEnd  *time.Timer // and at the end of the oldest window of flaps
}

// batch is what is written together.
type batch struct {
	lines [][]byte
	done  chan struct{} // closed when it is on disk, or err tells why it is not
	err   error
}

func newBatch() *batch { return &batch{done: make(chan struct{})} }

// Open opens the event log, made if there is none. A file that cannot be read is moved aside to <path>.damaged-<time> and a new log begun,
// whose numbers go on; that is logged and is its first record. A log that the disk does not take, or that another process holds, is in
// memory until Close, which is logged too.
func Open(path string, limits Limits, logger *slog.Logger) *Log {
	if limits.Age <= 0 {
		limits.Age = DefaultAge
	}
	if limits.Count <= 0 {
		limits.Count = DefaultCount
	}
	l := &Log{path: path, limits: limits, logger: logger, pending: newBatch()}
	l.file = OpenFile(path, limits.Count, fromDatabase(lastNumber(path)), logger)
	l.begin()
	l.timer, l.flapEnd = time.AfterFunc(time.Hour, l.write), time.AfterFunc(time.Hour, l.write)
	l.timer.Stop()
	l.flapEnd.Stop()
	if err := l.file.Unkept; err != nil {
		logger.Warn("event log is not on disk: it is kept in memory until the daemon ends", "error", err)
	}
	if d := l.file.Damage; d != nil {
		logger.Error("event log was damaged: a new one is begun", "kept", d.Kept, "error", d.Cause)
		l.Append(Record{
			Severity: Error, Code: CodeDatabaseError, Source: Database{},
			Message: fmt.Sprintf("the event log was damaged, its file was moved to %s", d.Kept),
		})
	}
	return l
}

// begin applies the limits, finds out which numbers are free, and reserves the first ones.
func (l *Log) begin() {
	found, _ := l.tidy() // it is tried again with what is written
	l.writer = writer{count: found.count, pruned: time.Now()}
	mark, markErr := readMark(l.path)
	l.next = firstNumber(found, l.file.Damage != nil, mark, markErr)
	l.reserved = l.next - 1 + reserveStep
	if l.file.Unkept == nil {
		l.file.Unkept = writeMark(l.path, l.reserved)
	}
	if l.file.Unkept != nil { // what is given out now, the disk does not know: the clock is ahead of what it will give out
		l.file.Hold = l.limits.Count
		l.next = max(l.next, uint64(time.Now().UnixMilli()))
		l.reserved = l.next - 1 + reserveStep
		return
	}
	if found.unreadable > 0 {
		l.logger.Warn("event log: damaged records were dropped", "count", found.unreadable)
	}
	if found.closed == 0 && mark > 0 && l.file.Damage == nil {
		l.logger.Warn("event log was not closed: what was not acknowledged after the last record is dropped", "last",
			found.last, "next", l.next)
	}
}

// Settle tells that the daemon runs: the file of an earlier release is not needed any more.
func (l *Log) Settle() { l.file.Settle() }

// Append logs the event and returns its number. It never waits for the disk: the record is there within moments, unless the node
// dies before. The number is 0 if the event is only counted, because it flaps, or is lost, because the disk cannot keep up or the log
// is closed.
func (l *Log) Append(r Record) uint64 {
	body, equality, err := l.encode(&r)
	l.mu.Lock()
	defer l.mu.Unlock()
	if err != nil {
		l.lost++
		return 0
	}
	if !l.closed && !l.admit(r, equality) {
		return 0
	}
	id, err := l.put(body)
	if err != nil {
		l.lost++
		return 0
	}
	return id
}

// AppendSync logs the event and returns its number once the record is on disk. An event that flaps is logged all the same. After an
// error the record may or may not be in the log; when ctx has ended it is likely to be.
func (l *Log) AppendSync(ctx context.Context, r Record) (uint64, error) {
	body, _, err := l.encode(&r)
	if err != nil {
		return 0, err
	}
	l.mu.Lock()
	id, err := l.put(body)
	if err != nil {
		l.mu.Unlock()
		return 0, err
	}
	return id, l.await(ctx)
}

// Flush returns once every record appended before is on disk. Those that got lost are not waited for.
func (l *Log) Flush(ctx context.Context) error {
	l.mu.Lock()
	if l.closed {
		l.mu.Unlock()
		return ErrClosed
	}
	return l.await(ctx)
}

// await has what is pending written at once, and waits for that. It gives back l.mu.
func (l *Log) await(ctx context.Context) error {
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

// Lost returns how many events were not logged since Open, because the disk could not keep up, failed, or the log was closed.
func (l *Log) Lost() uint64 {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.lost
}

// encode completes the record.
func (l *Log) encode(r *Record) (body []byte, equality string, err error) {
	if r.Time.IsZero() {
		r.Time = time.Now()
	}
	if r.Source == nil {
		r.Source = Database{}
	}
	return r.encode()
}

// admit reports whether the event is to be logged. l.mu is held.
func (l *Log) admit(r Record, equality string) bool {
	now := time.Now()
	first := l.flaps.empty()
	ok := l.flaps.admit(r, equality, now)
	if first {
		l.armFlaps(now)
	}
	return ok
}

// armFlaps sets the timer to the end of the oldest window. l.mu is held.
func (l *Log) armFlaps(now time.Time) {
	if end, ok := l.flaps.next(); ok {
		l.flapEnd.Reset(end.Sub(now))
	}
}

// put gives the record its number and its place. l.mu is held.
func (l *Log) put(body []byte) (uint64, error) {
	switch {
	case l.closed:
		return 0, ErrClosed
	case len(l.pending.lines) >= maxPending || !l.add(body):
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

// add appends to what is pending. It reports false when the reserved numbers have run out, since no others may be given out. l.mu is held.
func (l *Log) add(body []byte) bool {
	if l.next > l.reserved {
		return false
	}
	l.pending.lines = append(l.pending.lines, lineOf(l.next, body))
	l.next++
	return true
}
