package child

import (
	"context"
	"errors"
	"sync"
	"time"
)

// mailbox runs the jobs of an actor one at a time, in the order of arrival. It has no goroutine of its own. If
// the mailbox is idle, a waiting caller runs its job itself, and a pooled goroutine runs all other jobs. An
// idle process therefore needs no goroutine, and sequential calls need no context switch.
type mailbox struct {
	owner interface {
		// handleIO processes the pending output and exits of children.
		handleIO()
		// finishCopy completes the chunk that a copier read in the previous job. The mailbox calls it before every job,
		// and before handleIO and shutdown.
		finishCopy()
		// collectBatch logs the output that a copier has left in its pipe. The mailbox calls it after finishCopy, except
		// before the job of a copier.
		collectBatch()
		// shutdown releases all resources after the mailbox was closed.
		shutdown()
		// goAsync runs the function on another goroutine without blocking.
		goAsync(func())
		// recoverPanic is deferred around every job.
		recoverPanic(in any, then func())
	}
	done chan struct{} // done is closed after shutdown has returned.

	mu sync.Mutex
	// busy is true while a job runs. It is also true before the first call of release, and forever after
	// shutdown.
	busy bool
	// since is the start time of the current job. It is zero until the first job starts.
	since   time.Time
	waiting []job
	// hasPendingIO is set when handleIO has to be called.
	hasPendingIO bool
	closed       bool
}

// job is a queued function call. Its result channel has a buffer of one, so sending the result never blocks.
type job struct {
	ctx    context.Context
	f      func() error
	result chan error
}

// busyTimeoutKey is the context key for WithBusyTimeout.
type busyTimeoutKey struct{}

// WithBusyTimeout returns a context that limits how long calls wait for a busy actor, which may be blocked on a
// file. The timeout counts from the start of the actor's current job. When it expires, the call returns
// ErrUnresponsive.
func WithBusyTimeout(ctx context.Context, timeout time.Duration) context.Context {
	return context.WithValue(ctx, busyTimeoutKey{}, timeout)
}

// do runs f after all earlier jobs and returns its error. If the mailbox is idle, f runs on the calling
// goroutine. When ctx ends, do stops waiting, and f is skipped unless it has already started. After close, do
// returns ErrClosed.
func (m *mailbox) do(ctx context.Context, f func() error) error {
	if err := ctx.Err(); err != nil {
		return err
	}
	m.mu.Lock()
	switch {
	case m.closed:
		m.mu.Unlock()
		return ErrClosed
	case !m.busy:
		m.busy = true
		m.since = time.Now()
		m.mu.Unlock()
		defer m.release()
		return m.run(ctx, f)
	}
	if timeout, limited := ctx.Value(busyTimeoutKey{}).(time.Duration); limited {
		if !m.since.IsZero() {
			timeout -= time.Since(m.since)
		}
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeoutCause(ctx, timeout, ErrUnresponsive)
		defer cancel()
	}
	j := job{ctx: ctx, f: f, result: make(chan error, 1)}
	m.waiting = append(m.waiting, j)
	m.mu.Unlock()
	select {
	case err := <-j.result:
		return err
	case <-ctx.Done():
		if context.Cause(ctx) == ErrUnresponsive {
			return ErrUnresponsive
		}
		return ctx.Err()
	}
}

// busyFor returns how long the present job has run, or 0 if there is none.
func (m *mailbox) busyFor() time.Duration {
	m.mu.Lock()
	defer m.mu.Unlock()
	if !m.busy || m.since.IsZero() {
		return 0
	}
	return time.Since(m.since)
}

// post queues f to run on another goroutine and does not block. After close, f is dropped.
func (m *mailbox) post(f func() error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if !m.closed {
		m.waiting = append(m.waiting, job{ctx: context.Background(), f: f, result: make(chan error, 1)})
		m.ensureWorker()
	}
}

// wake schedules a call of the owner's handleIO. It does not block.
func (m *mailbox) wake() {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.hasPendingIO = true
	m.ensureWorker()
}

// close fails all queued jobs with ErrClosed and schedules the owner's shutdown. It does not block.
func (m *mailbox) close() {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.closed {
		return
	}
	m.closed = true
	for _, j := range m.waiting {
		j.result <- ErrClosed
	}
	m.waiting = nil
	m.ensureWorker()
}

// ensureWorker starts a goroutine to run the jobs, unless the mailbox is busy. The caller must hold mu.
func (m *mailbox) ensureWorker() {
	if !m.busy {
		m.busy = true
		m.since = time.Now()
		m.owner.goAsync(m.work)
	}
}

// release marks the mailbox as idle and starts a worker if more work is pending.
func (m *mailbox) release() {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.busy = false
	if m.closed || m.hasPendingIO || len(m.waiting) > 0 {
		m.ensureWorker()
	}
}

// work runs jobs until there is none left.
func (m *mailbox) work() {
	for {
		m.mu.Lock()
		m.since = time.Now()
		switch {
		case m.closed:
			m.mu.Unlock()
			m.runCallback(m.owner.shutdown)
			close(m.done)
			return
		case len(m.waiting) > 0:
			j := m.waiting[0]
			m.waiting = m.waiting[1:]
			m.mu.Unlock()
			if err := j.ctx.Err(); err != nil {
				j.result <- err
				continue
			}
			j.result <- m.run(j.ctx, j.f)
		case m.hasPendingIO:
			m.hasPendingIO = false
			m.mu.Unlock()
			m.runCallback(m.owner.handleIO)
		default:
			m.busy = false
			m.waiting = nil
			m.mu.Unlock()
			return
		}
	}
}

// errPanicked is returned for a job that panicked.
var errPanicked = errors.New("internal error, the activity log has the details")

func (m *mailbox) run(ctx context.Context, f func() error) (err error) {
	defer m.owner.recoverPanic(f, func() { err = errPanicked })
	m.owner.finishCopy()
	if _, isCopier := ctx.(copierContext); !isCopier {
		m.owner.collectBatch()
	}
	return f()
}

func (m *mailbox) runCallback(f func()) {
	defer m.owner.recoverPanic(m, func() {})
	m.owner.finishCopy()
	m.owner.collectBatch()
	f()
}
