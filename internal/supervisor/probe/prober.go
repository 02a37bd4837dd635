package probe

import (
	"context"
	"sync"
	"sync/atomic"
	"time"

	"github.com/supvisors/supvisors/internal/process"
)

// Prober asks the questions of all programs. Its methods may be called from any goroutine.
type Prober struct {
	ctx   context.Context // ends with Close
	end   context.CancelFunc
	begun time.Time
	work  sync.WaitGroup
	alive atomic.Int64 // how many alive checks there are

	mu      sync.Mutex
	queue   queue       // tasks that are to be asked
	timer   *time.Timer // runs turn when the first of them is due
	turning bool
	workers int
	waiting []*Task // for a worker
}

// Question is what a program is asked, and how often.
type Question struct {
	Check   process.Check // neither CheckNotify nor CheckLog
	Run     Runner        // starts the command of a CheckCommand
	Period  time.Duration // of an alive check; 0 makes it a ready check
	Timeout time.Duration // for one answer

	// HostPath translates the path of a CheckUnix from the program's view to the daemon's. It must not wait, and
	// returns false while it cannot tell. It is nil if both see the same file.
	HostPath func(path string) (string, bool)
}

// Task is a question that is asked again and again.
type Task struct {
	question Question
	told     func(error)
	prober   *Prober
	ctx      context.Context // ends with Stop
	end      context.CancelFunc
	look     func() error                // answers at once, or errLater
	wait     func(context.Context) error // answers before the context ends
	begun    time.Time
	spread   bool        // it was asked, and is due at its own time since
	good     bool        // the last answer
	stopped  atomic.Bool // an alive check that does not count any more

	due time.Time // guarded by Prober.mu
}

// New returns a Prober, for Close.
func New() *Prober {
	p := &Prober{begun: time.Now()}
	p.ctx, p.end = context.WithCancel(context.Background())
	p.timer = time.AfterFunc(time.Hour, p.turn)
	return p
}

// Ask never waits. A ready check is asked at once, then ever more slowly but once a second at least, until the first good answer or Stop. An
// alive check is asked after one period, and once in each period from then on, until Stop.
//
// told gets the answers, one at a time and from any goroutine; it must not wait. A good answer is nil, and is told only when the one before was
// another. An error has a short text for users, such as "refused", "HTTP status 503", "exit status 1" or "no answer within 3 s".
func (p *Prober) Ask(q Question, told func(error)) *Task {
	t := &Task{question: q, told: told, prober: p, begun: time.Now()}
	t.ctx, t.end = context.WithCancel(p.ctx)
	t.look, t.wait = ways(q)
	if q.Period > 0 {
		p.alive.Add(1)
	}
	p.put(t, t.begun.Add(q.Period))
	return t
}

// Stop ends a task and kills its command. It never waits; an answer that was on its way may still be told, but no other.
func (t *Task) Stop() {
	t.end()
	if t.question.Period > 0 && !t.stopped.Swap(true) {
		t.prober.alive.Add(-1)
	}
	t.prober.mu.Lock()
	defer t.prober.mu.Unlock()
	t.prober.queue.remove(t)
}

// Close stops all tasks and waits until nothing is at work any more.
func (p *Prober) Close() {
	p.mu.Lock()
	p.end()
	p.timer.Stop()
	p.mu.Unlock()
	p.work.Wait()
}

// answered tells an answer and has the task asked again.
func (t *Task) answered(err error) {
	if t.ctx.Err() != nil {
		return
	}
	if err != nil || !t.good {
		t.told(err)
	}
	t.good = err == nil
	if t.good && t.question.Period == 0 {
		t.end()
		return
	}
	t.prober.put(t, t.next(time.Now()))
}
