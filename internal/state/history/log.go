package history

import (
	"cmp"
	"context"
	"log/slog"
	"strings"
	"sync"
	"time"

	"github.com/supvisors/supvisors/internal/lib/secret"
	"github.com/supvisors/supvisors/internal/state/history/lines"
)

// Limits bounds the size and the age of the history.
type Limits struct {
	// Bytes is the maximum total size of all files. Zero means no limit.
	Bytes int64
	// Days is how long a record is retained. Zero means forever.
	Days int
}

const (
	// writeDelay is how long records are collected so that they can be written in one batch.
	writeDelay = 200 * time.Millisecond
	// maxPending is the number of records that may queue up for a slow disk. Further records are dropped and
	// counted.
	maxPending = 50_000
)

// Log is the history of a node. It is safe for concurrent use.
type Log struct {
	logger  *slog.Logger
	writing *lines.Background

	mu   sync.Mutex
	node string
	// next is the ID that the next record will get.
	next    int
	pending []Record
	lost    int
	// closed is true after Close. Records that are added later are dropped.
	closed bool
	// added is closed when the next record is added. It is nil if no goroutine is waiting.
	added chan struct{}

	files files
}

// Open opens the history in dir and creates the directory if necessary. If dir is empty, the log keeps only the
// newest records, in memory.
func Open(dir string, limits Limits, logger *slog.Logger) (*Log, error) {
	l := &Log{logger: logger}
	l.writing = lines.NewBackground(l.write)
	var err error
	l.next, err = l.files.open(dir, limits, logger)
	return l, err
}

// SetNode sets the node name that the log fills into every record it returns.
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

// Add assigns the record its ID, time and node name, queues it for writing, and returns the completed record.
func (l *Log) Add(r Record) Record {
	r.Time = FormatTime(time.Now())
	r.Event = cmp.Or(r.Event, EventOther)
	for _, member := range []*string{&r.Name, &r.User, &r.Method, &r.Result, &r.Text, &r.Outcome, &r.Rollout} {
		*member = secret.RedactCredentials(*member)
		if len(*member) > maxText {
			*member = strings.ToValidUTF8((*member)[:maxText], "") + "…"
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
		l.writing.Schedule(writeDelay)
	}
	if l.added != nil {
		close(l.added)
		l.added = nil
	}
	r.Node = l.node
	return r
}

// write appends the pending records to the files, where they survive even if the daemon is killed.
func (l *Log) write() error {
	l.mu.Lock()
	records, lost := l.pending, l.lost
	l.pending = nil
	l.lost = 0
	l.mu.Unlock()
	err := l.files.append(records)
	if err != nil && !l.files.isFailing {
		l.logger.Error("cannot write the history, so it will be incomplete", "error", err)
	}
	l.files.isFailing = err != nil
	if lost > 0 {
		l.logger.Error("history has lost records, as the disk could not keep up", "count", lost)
	}
	return err
}

// Wait blocks until the log has a record with an ID greater than after, or until ctx is done.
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

// Last returns the ID of the newest record.
func (l *Log) Last() int {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.next - 1
}

// Close writes the pending records and closes the files.
func (l *Log) Close() {
	l.mu.Lock()
	l.closed = true
	l.mu.Unlock()
	// The write method has already logged any error.
	_ = l.writing.RunNow(context.Background())
	l.files.close()
}
