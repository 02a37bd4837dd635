package supervisor

import (
	"fmt"
	"io"
	"os"
	"sync"
	"sync/atomic"
	"time"

	"github.com/supvisors/supvisors/internal/supervisor/latch"
)

// lineQueueSize is how many lines may wait for a slow terminal or pipe, and lineQueueBytes how long they may be together; flushTime is how long
// Close waits for them.
const (
	lineQueueSize  = 4096
	lineQueueBytes = 16 << 20
	flushTime      = time.Second
)

// lineQueue keeps whoever logs from waiting for a terminal or a pipe that is not read: lines that find the queue full are lost,
// which is said when there is room again.
type lineQueue struct {
	out     io.Writer
	done    chan struct{} // closed when all was written after Close
	waiting atomic.Int64  // bytes

	mu     sync.Mutex
	lines  chan *queuedLine
	lost   int
	closed bool
}

type queuedLine struct {
	text    []byte
	written *latch.Latch // opens after the write; nil if the caller does not wait
}

func newLineQueue(out io.Writer, size int) *lineQueue {
	q := &lineQueue{out: out, lines: make(chan *queuedLine, size), done: make(chan struct{})}
	go func() {
		defer close(q.done)
		for line := range q.lines {
			_, _ = q.out.Write(line.text) // there is nowhere to tell it
			q.waiting.Add(-int64(len(line.text)))
			if line.written != nil {
				line.written.Open()
			}
		}
	}()
	return q
}

// Write queues one line. It never waits.
func (q *lineQueue) Write(line []byte) (int, error) {
	if _, err := q.put(line, nil); err != nil {
		return 0, err
	}
	return len(line), nil
}

// put queues one line, and reports whether there was room.
func (q *lineQueue) put(line []byte, written *latch.Latch) (queued bool, err error) {
	q.mu.Lock()
	defer q.mu.Unlock()
	if q.closed {
		return false, os.ErrClosed
	}
	if q.waiting.Load() > lineQueueBytes {
		q.lost++
		return false, nil
	}
	own := append([]byte(nil), line...)
	if q.lost > 0 {
		own = append(fmt.Appendf(nil, "(%d lines lost)\n", q.lost), own...)
	}
	select {
	case q.lines <- &queuedLine{text: own, written: written}:
		q.waiting.Add(int64(len(own)))
		q.lost = 0
		return true, nil
	default:
		q.lost++
		return false, nil
	}
}

// Close waits a moment until what is queued has been written.
func (q *lineQueue) Close() error {
	q.mu.Lock()
	if !q.closed {
		q.closed = true
		close(q.lines)
	}
	q.mu.Unlock()
	select {
	case <-q.done:
		return nil
	case <-time.After(flushTime):
		return fmt.Errorf("flush log: %w", os.ErrDeadlineExceeded)
	}
}

// promptQueue is a lineQueue before a file: whoever logs finds the line there afterwards. If the disk stands still, only the first one waits, and no longer than
// patience.
type promptQueue struct {
	*lineQueue
	latches latch.Pool
	late    atomic.Bool
	hurried atomic.Bool // callers wait only if hurryLines are queued
	stuck   func()      // told when the disk does not answer
}

// patience is how long a disk may take for a line of the activity log.
const patience = 500 * time.Millisecond

// hurryLines is how far a file may lag in a hurry.
const hurryLines = 256

// Write implements io.Writer.
func (q *promptQueue) Write(line []byte) (int, error) {
	if q.late.Load() && q.waiting.Load() > 0 || q.hurried.Load() && len(q.lines) < hurryLines {
		return q.lineQueue.Write(line)
	}
	q.late.Store(false)
	written := q.latches.Get()
	if queued, err := q.put(line, written); err != nil {
		return 0, err
	} else if !queued {
		return len(line), nil
	}
	if !written.Wait(patience) {
		q.late.Store(true)
		q.stuck()
	}
	return len(line), nil
}

// printer is a lineQueue that exists once something was written.
type printer struct {
	to io.Writer

	mu    sync.Mutex
	queue *lineQueue
}

// Write implements io.Writer. It never waits.
func (p *printer) Write(text []byte) (int, error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.queue == nil {
		p.queue = newLineQueue(p.to, lineQueueSize)
	}
	return p.queue.Write(text)
}

// Close waits a moment until what was written has been printed.
func (p *printer) Close() {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.queue != nil {
		_ = p.queue.Close() // a reader that stands still loses the rest
	}
}
