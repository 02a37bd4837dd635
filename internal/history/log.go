package history

import (
	"cmp"
	"context"
	"log/slog"
	"sync"
	"time"

	"github.com/supvisors/supvisors/internal/history/lines"
)

// Limits bound the log.
type Limits struct {
	Bytes int64 // of all files together; 0 is no limit
	Days  int   // how long a record is kept; 0 is for ever
}

const (
	// writeDelay is how long records may wait to be written together.
	writeDelay = 200 * time.Millisecond
	// maxPending is how many may wait for a disk that is slow. Further ones are lost, and counted.
	maxPending = 50_000
)

// Log is the history of a node.
type Log struct {
	logger  *slog.Logger
	writing *lines.Background

	mu      sync.Mutex
	node    string
	next    int // the number of the next record
	pending []Record
	lost    int
	closed  bool          // nothing is written any more
	added   chan struct{} // closed with the next record; nil when nobody waits

	files files
}

// Open opens the history in a directory, which is made if there is none. "" keeps the newest records in memory alone.
func Open(dir string, limits Limits, logger *slog.Logger) (*Log, error) {
	l := &Log{logger: logger}
	l.writing = lines.NewBackground(l.write)
	var err error
	l.next, err = l.files.open(dir, limits, logger)
	return l, err
}

// SetNode sets the name of the node, which all records get that are shown.
func (l *Log) SetNode(name string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.node = name
}

// Node returns the name of the node.
func (l *Log) Node() string {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.node
}

// Add gives the record its number, its time and its node, keeps it, and returns it.
func (l *Log) Add(r Record) Record {
	r.Time = At(time.Now())
	r.Event = cmp.Or(r.Event, EventOther)
	for _, member := range []*string{&r.Name, &r.User, &r.Method, &r.Result, &r.Text, &r.Outcome} {
		if len(*member) > maxText {
			*member = (*member)[:maxText] + "…"
		}
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.closed || len(l.pending) == maxPending {
		l.lost++
		return r
	}
	r.ID = l.next
	l.next++
	l.pending = append(l.pending, r)
	if len(l.pending) == 1 {
		l.writing.Soon(writeDelay)
	}
	if l.added != nil {
		close(l.added)
		l.added = nil
	}
	r.Node = l.node
	return r
}

// write brings what is pending to the files, from where a process that is killed cannot take it back.
func (l *Log) write() error {
	l.mu.Lock()
	records, lost := l.pending, l.lost
	l.pending = nil
	l.lost = 0
	l.mu.Unlock()
	err := l.files.append(records)
	if err != nil && !l.files.failing {
		l.logger.Error("history is not complete", "error", err)
	}
	l.files.failing = err != nil
	if lost > 0 {
		l.logger.Error("history has lost records, as the disk could not keep up", "count", lost)
	}
	return err
}

// Wait returns when there is a record behind the one of that number, or ctx has ended.
func (l *Log) Wait(ctx context.Context, after int) error {
	l.mu.Lock()
	if l.next > after+1 {
		l.mu.Unlock()
		return nil
	}
	if l.added == nil {
		l.added = make(chan struct{})
	}
	added := l.added
	l.mu.Unlock()
	select {
	case <-added:
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}

// Last returns the number of the newest record.
func (l *Log) Last() int {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.next - 1
}

// Close writes what is pending.
func (l *Log) Close() {
	l.mu.Lock()
	l.closed = true
	l.mu.Unlock()
	_ = l.writing.Now(context.Background()) // an error was logged
	l.files.close()
}
