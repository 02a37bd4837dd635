package probe

import (
	"context"
	"errors"
	"fmt"

	"github.com/supvisors/supvisors/internal/lib/wakeup"
)

// maxWorkers is the maximum number of goroutines that run blocking checks. Further tasks wait for a free
// worker.
const maxWorkers = 256

// handToWorker queues a task for a blocking check, and starts a worker unless the limit is reached.
func (p *Prober) handToWorker(t *Task) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if t.ctx.Err() != nil {
		return
	}
	p.waiting = append(p.waiting, t)
	if p.workers < maxWorkers {
		p.workers++
		p.work.Go(func() {
			for t := p.takeWaiting(); t != nil; t = p.takeWaiting() {
				t.runBlockingCheck()
			}
		})
	}
}

// takeWaiting returns the task that has waited longest. If there is none, it returns nil and the worker must
// exit.
func (p *Prober) takeWaiting() *Task {
	p.mu.Lock()
	defer p.mu.Unlock()
	if len(p.waiting) == 0 {
		p.workers--
		return nil
	}
	t := p.waiting[0]
	p.waiting = p.waiting[1:]
	return t
}

func (t *Task) runBlockingCheck() {
	if t.ctx.Err() != nil {
		return
	}
	timeout := t.request.Timeout
	ctx, cancel := t.withTimeout()
	defer cancel()
	err := t.blockingCheck(ctx)
	isLate := err == context.DeadlineExceeded || err != nil && context.Cause(ctx) == errTimedOut
	if isLate && !errors.Is(err, ErrNotPerformed) {
		err = fmt.Errorf("no response within %g s", timeout.Seconds())
	}
	t.handleResult(err)
}

// errTimedOut ends an attempt whose timeout has passed on the clock Request.Now.
var errTimedOut = errors.New("the check has timed out")

// withTimeout returns the context of one attempt.
func (t *Task) withTimeout() (context.Context, context.CancelFunc) {
	now, timeout := t.request.Now, t.request.Timeout
	if now == nil {
		return context.WithTimeout(t.ctx, timeout)
	}
	ctx, cancel := context.WithCancelCause(t.ctx)
	deadline := now().Add(timeout)
	go func() {
		for rest := timeout; rest > 0; rest = deadline.Sub(now()) {
			if !wakeup.Sleep(ctx, max(rest, minGranularity)) {
				return
			}
		}
		cancel(errTimedOut)
	}()
	return ctx, func() { cancel(nil) }
}
