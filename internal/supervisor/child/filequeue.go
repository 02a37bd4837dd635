package child

import (
	"context"
	"sync"
	"time"

	"github.com/supvisors/supvisors/internal/supervisor/latch"
)

// diskTimeout is the total time that one mailbox job may wait for log files.
const diskTimeout = time.Second

// A fileQueue runs the operations on one regular log file in order, on another goroutine than the actor's. The actor
// waits for each operation, so output is in the file before the next event of the process. If the disk takes longer
// than diskTimeout, the queue becomes a backlog: the actor goes on, and reads no more of the stream until the queue is
// empty. A disk that hangs therefore blocks the writes of the child, but the actor can still signal and stop it.
type fileQueue struct {
	actor  *Actor
	target *target
	stream Stream

	mu  sync.Mutex
	ops []fileOp
	// isRunning is true while a goroutine is processing ops.
	isRunning bool
	// waiter is opened when the queue is empty. It is nil if the actor is not waiting.
	waiter *latch.Latch
	// drained is closed when the backlog has been written. It is nil if there is no backlog.
	drained chan struct{}
}

// fileOp is a queued operation on a log file. It calls the function do if that is set, and otherwise writes output.
type fileOp struct {
	// output is a buffer from the outputBuffers pool.
	output *[]byte
	// pid identifies the child that wrote the output.
	pid int
	do  func()
}

var outputBuffers = sync.Pool{New: func() any { return new([]byte) }}

// write appends a copy of data to the file.
func (q *fileQueue) write(data []byte, pid int) {
	output := outputBuffers.Get().(*[]byte)
	*output = append((*output)[:0], data...)
	q.submit(fileOp{output: output, pid: pid})
}

// submit adds an operation, and waits for it unless the queue is or becomes a backlog. Calls must not overlap.
func (q *fileQueue) submit(op fileOp) {
	q.mu.Lock()
	q.ops = append(q.ops, op)
	// The queue can still be running from an earlier call only if it has become a backlog.
	wasRunning := q.isRunning
	q.isRunning = true
	q.mu.Unlock()
	if !wasRunning {
		q.actor.goAsync(q.run)
		q.await(diskTimeout - q.actor.mailbox.busyFor())
	}
}

// reserve marks an empty queue as running until writeReserved returns. After reserve, the actor must call await before
// it calls submit.
func (q *fileQueue) reserve() {
	q.mu.Lock()
	defer q.mu.Unlock()
	q.isRunning = true
}

// writeReserved writes data, and performs the operations that were added since reserve, on the calling goroutine.
func (q *fileQueue) writeReserved(data []byte, pid int) {
	q.perform(fileOp{do: func() { q.target.writeFile(data, pid) }})
	q.run()
}

// await waits until the queue is empty. If the timeout expires first, the queue becomes a backlog.
func (q *fileQueue) await(timeout time.Duration) {
	q.mu.Lock()
	if !q.isRunning {
		q.mu.Unlock()
		return
	}
	waiter := q.actor.cfg.latches.Get()
	q.waiter = waiter
	q.mu.Unlock()

	if waiter.Wait(timeout) {
		return
	}
	q.mu.Lock()
	defer q.mu.Unlock()
	if q.isRunning {
		q.waiter = nil
		q.drained = make(chan struct{})
		q.actor.cfg.backlogs.Store(q, q.drained)
	}
}

func (q *fileQueue) run() {
	var batch []fileOp
	for {
		q.mu.Lock()
		if len(q.ops) == 0 {
			q.ops = batch[:0]
			q.finish()
			q.mu.Unlock()
			return
		}
		batch = q.ops
		q.ops = nil
		q.mu.Unlock()
		for i, op := range batch {
			q.perform(op)
			batch[i] = fileOp{}
		}
	}
}

func (q *fileQueue) perform(op fileOp) {
	defer q.actor.recoverPanic(q, func() {})
	if op.do != nil {
		op.do()
		return
	}
	q.target.writeFile(*op.output, op.pid)
	outputBuffers.Put(op.output)
}

// finish announces that the queue is empty. The caller holds mu.
func (q *fileQueue) finish() {
	q.isRunning = false
	if q.waiter != nil {
		q.waiter.Open()
		q.waiter = nil
	}
	if q.drained == nil {
		return
	}
	q.actor.cfg.backlogs.Delete(q)
	close(q.drained)
	q.ops = nil
	q.drained = nil
	q.actor.resumeReading(q.stream)
}

func (q *fileQueue) hasBacklog() bool {
	q.mu.Lock()
	defer q.mu.Unlock()
	return q.drained != nil
}

// findBacklogs returns a channel for each matching backlog, which is closed when that backlog has ended.
func (s *Shared) findBacklogs(matches func(*fileQueue) bool) (found []chan struct{}) {
	for q, drained := range s.backlogs.Range {
		if matches(q.(*fileQueue)) {
			found = append(found, drained.(chan struct{}))
		}
	}
	return found
}

// writesTo returns a filter for the queues of a file.
func writesTo(path string) func(*fileQueue) bool {
	return func(q *fileQueue) bool { return q.target.file.Path() == path }
}

// awaitBacklogs waits until the matching backlogs have ended. It fails only if ctx ends.
func (s *Shared) awaitBacklogs(ctx context.Context, matches func(*fileQueue) bool) error {
	for _, drained := range s.findBacklogs(matches) {
		select {
		case <-drained:
		case <-ctx.Done():
			return ctx.Err()
		}
	}
	return nil
}

// FlushLogs waits until all queued output has been written to the log files, including that of closed actors.
// It fails only if ctx ends.
func (s *Shared) FlushLogs(ctx context.Context) error {
	return s.awaitBacklogs(ctx, func(*fileQueue) bool { return true })
}

// FlushLogs waits until the actor has run all earlier jobs and its queued output has been written to the log
// files.
func (a *Actor) FlushLogs(ctx context.Context) error {
	if err := a.Ping(ctx); err != nil {
		return err
	}
	return a.cfg.awaitBacklogs(ctx, func(q *fileQueue) bool { return q.actor == a })
}
