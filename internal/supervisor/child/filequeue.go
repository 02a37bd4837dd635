package child

import (
	"context"
	"sync"
	"time"

	"github.com/supvisors/supvisors/internal/supervisor/latch"
)

// diskTimeout is how long one job of an actor waits for its log files, all of them together.
const diskTimeout = time.Second

// A fileQueue runs the operations on one regular log file in order, on another goroutine than the actor's. The actor
// waits for each operation, so output is in the file before the next event of the process. If the disk takes longer
// than diskTimeout, the queue becomes a backlog: the actor goes on, and reads no more of the stream until the queue is
// empty. A disk that hangs therefore blocks the writes of the child, but the actor can still signal and stop it.
type fileQueue struct {
	actor  *Actor
	target *target
	stream Stream

	mu        sync.Mutex
	ops       []fileOp
	isRunning bool          // a goroutine works on ops
	waiter    *latch.Latch  // opened when the queue is empty; nil if the actor does not wait
	drained   chan struct{} // closed when the backlog has ended; nil without a backlog
}

// fileOp is a write of output, or a call of do if that is not nil.
type fileOp struct {
	output *[]byte // from outputBuffers
	pid    int     // of the child that has written the output
	do     func()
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
	if q.isRunning { // Only a backlog outlasts the call before this one.
		q.mu.Unlock()
		return
	}
	waiter := q.actor.cfg.latches.Get()
	q.isRunning = true
	q.waiter = waiter
	q.mu.Unlock()

	q.actor.employ(q.run)
	if waiter.Wait(diskTimeout - q.actor.mailbox.busyFor()) {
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
	defer q.actor.recovered(q, func() {})
	if op.do != nil {
		op.do()
		return
	}
	q.target.mark(op.pid)
	q.target.write(*op.output)
	outputBuffers.Put(op.output)
}

// finish announces that the queue is empty. The caller holds mu.
func (q *fileQueue) finish() {
	q.isRunning = false
	if q.waiter != nil {
		q.waiter.Open()
		q.waiter = nil
		return
	}
	q.actor.cfg.backlogs.Delete(q)
	close(q.drained)
	q.ops = nil
	q.drained = nil
	q.actor.hasRoom(q.stream)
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

// FlushLogs waits until the disks have taken the output that waits for them, also that of closed actors. It fails only
// if ctx ends.
func (s *Shared) FlushLogs(ctx context.Context) error {
	return s.awaitBacklogs(ctx, func(*fileQueue) bool { return true })
}

// FlushLogs waits until the actor answers, and the disks have taken the output of its process that waits for them.
func (a *Actor) FlushLogs(ctx context.Context) error {
	if err := a.Answers(ctx); err != nil {
		return err
	}
	return a.cfg.awaitBacklogs(ctx, func(q *fileQueue) bool { return q.actor == a })
}
