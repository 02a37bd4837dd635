package probe

import (
	"context"
	"sync"
	"sync/atomic"
	"time"

	"github.com/supvisors/supvisors/internal/process"
)

// Prober runs the health checks of all programs. Its methods may be called from any goroutine.
type Prober struct {
	ctx       context.Context // ctx is cancelled by Close.
	cancel    context.CancelFunc
	startedAt time.Time
	work      sync.WaitGroup
	// aliveChecks is the number of active periodic tasks.
	aliveChecks atomic.Int64

	// mu guards the fields below and Task.due.
	mu sync.Mutex
	// queue holds the tasks that are scheduled to run.
	queue queue
	// timer calls runDueTasks when the first task in the queue is due.
	timer         *time.Timer
	isDispatching bool
	workers       int
	// waiting holds the due tasks that are waiting for a worker.
	waiting []*Task
}

// Request describes a health check and how often to run it.
type Request struct {
	// Check must not be of the kind CheckNotify or CheckLog.
	Check process.Check
	// Headers are sent with a check of the kind CheckHTTP.
	Headers []process.Header
	// Run starts the command of a check of the kind CheckCommand.
	Run Runner
	// ExecError, unless it is nil, returns why the last child of Run has exited without executing the command, or nil.
	ExecError func() error
	// Delay postpones the first attempt.
	Delay time.Duration
	// Period is the interval of an alive check. A Period of 0 makes the check a ready check.
	Period time.Duration
	// Timeout limits each single attempt.
	Timeout time.Duration
	// Now, unless it is nil, is the clock for Timeout. It stands still while the program is paused.
	Now func() time.Time

	// HostPath translates the socket path of a CheckUnix from the program's view to the daemon's. It must not
	// block, and returns false while the path is unknown. It is nil if both see the same file.
	HostPath func(path string) (string, bool)
}

// Task is a health check that runs repeatedly.
type Task struct {
	request  Request
	onResult func(error)
	prober   *Prober
	ctx      context.Context // ctx is cancelled by Stop.
	cancel   context.CancelFunc
	// tryCheck runs the check without blocking, or returns errWouldBlock.
	tryCheck func() error
	// blockingCheck runs the check and returns when the context ends at the latest.
	blockingCheck func(context.Context) error
	startedAt     time.Time
	// hasJitter is set once the random offset has been added to the task's schedule.
	hasJitter bool
	// hasPassed reports whether the last check succeeded.
	hasPassed bool
	// stopped ensures that Stop decrements Prober.aliveChecks only once.
	stopped atomic.Bool

	due time.Time // due is guarded by Prober.mu.
}

// New returns a Prober. The caller must call Close when it is done.
func New() *Prober {
	p := &Prober{startedAt: time.Now()}
	p.ctx, p.cancel = context.WithCancel(context.Background())
	p.timer = time.AfterFunc(time.Hour, p.runDueTasks)
	return p
}

// Start schedules a health check and returns without blocking. A ready check runs at once and then at growing
// intervals of up to a second, until it succeeds or Stop is called. An alive check runs after one period and
// then once per period, until Stop is called.
//
// onResult receives the results one at a time, from any goroutine, and must not block. A success is passed as
// nil, and only if the previous check did not succeed too. Errors have a short text for users, such as
// "refused", "HTTP status 503", "exit status 1" or "no answer within 3 s".
func (p *Prober) Start(q Request, onResult func(error)) *Task {
	t := &Task{request: q, onResult: onResult, prober: p, startedAt: time.Now().Add(q.Delay)}
	t.ctx, t.cancel = context.WithCancel(p.ctx)
	t.tryCheck, t.blockingCheck = newCheckFuncs(q)
	if q.Period > 0 {
		p.aliveChecks.Add(1)
	}
	p.schedule(t, t.startedAt.Add(q.Period))
	return t
}

// Stop ends the task and kills its command without blocking. A result that is already being delivered may still
// arrive, but no later one.
func (t *Task) Stop() {
	t.cancel()
	if t.request.Period > 0 && !t.stopped.Swap(true) {
		t.prober.aliveChecks.Add(-1)
	}
	t.prober.mu.Lock()
	defer t.prober.mu.Unlock()
	t.prober.queue.remove(t)
}

// Close stops all tasks and waits for the running checks to return.
func (p *Prober) Close() {
	p.mu.Lock()
	p.cancel()
	p.timer.Stop()
	p.mu.Unlock()
	p.work.Wait()
}

// handleResult reports the result of a check and schedules the next check.
func (t *Task) handleResult(err error) {
	if t.ctx.Err() != nil {
		return
	}
	if err != nil || !t.hasPassed {
		t.onResult(err)
	}
	t.hasPassed = err == nil
	if t.hasPassed && t.request.Period == 0 {
		t.cancel()
		return
	}
	t.prober.schedule(t, t.nextDueTime(time.Now()))
}
