package activitylog

import (
	"fmt"
	"io"
	"os"
	"sync"
	"sync/atomic"
	"time"

	"github.com/supvisors/supvisors/internal/supervisor/latch"
)

// lineQueueSize and lineQueueBytes limit the number and the total size of the log lines that are queued for a
// slow terminal or pipe. flushTimeout is how long Close waits for queued lines to be written.
const (
	lineQueueSize  = 4096
	lineQueueBytes = 16 << 20
	flushTimeout   = time.Second
)

// lineQueue writes log lines in the background, so that logging never blocks on a terminal or pipe that is not
// being read. If the queue is full, lines are dropped, and their count is logged when there is room again.
type lineQueue struct {
	out         io.Writer
	done        chan struct{} // done is closed when the last line has been written after Close.
	queuedBytes atomic.Int64  // queuedBytes is the total size of the unwritten lines.

	mu     sync.Mutex
	lines  chan *queuedLine
	lost   int
	closed bool
}

type queuedLine struct {
	text    []byte
	written *latch.Latch // written opens after the write. It is nil if the caller does not wait.
}

func newLineQueue(out io.Writer, size int) *lineQueue {
	q := &lineQueue{out: out, lines: make(chan *queuedLine, size), done: make(chan struct{})}
	go func() {
		defer close(q.done)
		for line := range q.lines {
			_, _ = q.out.Write(line.text) // A failure to write the log cannot be logged.
			q.queuedBytes.Add(-int64(len(line.text)))
			if line.written != nil {
				line.written.Open()
			}
		}
	}()
	return q
}

// Write queues one line. It never blocks.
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
	if q.queuedBytes.Load() > lineQueueBytes {
		q.lost++
		return false, nil
	}
	own := append([]byte(nil), line...)
	if q.lost > 0 {
		own = append(fmt.Appendf(nil, "(%d lines lost)\n", q.lost), own...)
	}
	select {
	case q.lines <- &queuedLine{text: own, written: written}:
		q.queuedBytes.Add(int64(len(own)))
		q.lost = 0
		return true, nil
	default:
		q.lost++
		return false, nil
	}
}

// Close closes the queue and waits up to flushTimeout for the queued lines to be written.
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
	case <-time.After(flushTimeout):
		return fmt.Errorf("flush log: %w", os.ErrDeadlineExceeded)
	}
}

// syncQueue is a lineQueue for a regular file whose Write normally returns only when the line is in the file.
// If the disk hangs, one Write waits for diskTimeout, and later calls do not wait until the queue is empty
// again.
type syncQueue struct {
	*lineQueue
	latches   latch.Pool
	isLagging atomic.Bool
	// isAsync makes Write wait only if at least maxAsyncLines lines are queued.
	isAsync atomic.Bool
	// onTimeout is called when a write takes longer than diskTimeout.
	onTimeout func()
}

// diskTimeout is how long a logging call waits for the disk.
const diskTimeout = 500 * time.Millisecond

// maxAsyncLines is the number of lines by which a log file may lag after Log.SetAsync.
const maxAsyncLines = 256

// Write implements io.Writer.
func (q *syncQueue) Write(line []byte) (int, error) {
	isBacklogged := q.isLagging.Load() && q.queuedBytes.Load() > 0
	if isBacklogged || q.isAsync.Load() && len(q.lines) < maxAsyncLines {
		return q.lineQueue.Write(line)
	}
	q.isLagging.Store(false)
	written := q.latches.Get()
	if queued, err := q.put(line, written); err != nil {
		return 0, err
	} else if !queued {
		return len(line), nil
	}
	if !written.Wait(diskTimeout) {
		q.isLagging.Store(true)
		q.onTimeout()
	}
	return len(line), nil
}

// A Printer passes text other than log lines to a terminal or pipe, through the same kind of queue as the log. It
// starts no goroutine before the first Write.
type Printer struct {
	Out io.Writer // Out is the destination. It must be set before the first Write.

	mu    sync.Mutex
	queue *lineQueue
}

// Write implements io.Writer. It never blocks.
func (p *Printer) Write(text []byte) (int, error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.queue == nil {
		p.queue = newLineQueue(p.Out, lineQueueSize)
	}
	return p.queue.Write(text)
}

// Close waits up to flushTimeout for the queued output to be written.
func (p *Printer) Close() {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.queue != nil {
		_ = p.queue.Close() // If the reader hangs, the remaining output is lost.
	}
}
