package child

import (
	"context"
	"errors"
	"sync"
	"time"
)

// mailbox holds the jobs of an actor, which are run one at a time in the order in which they came. No goroutine waits for them: if the actor
// is idle, the caller runs the job itself; another goroutine is employed for what comes meanwhile. So an idle process has none, and a
// thousand starts, one after the other, wake nobody up.
type mailbox struct {
	owner interface {
		service()                      // looks at everything that has happened
		shut()                         // lets go of everything, at the end
		employ(func())                 // has the function run on another goroutine; it does not wait
		recovered(in any, then func()) // deferred around all that is run
	}
	done chan struct{} // closed after shut

	mu      sync.Mutex
	busy    bool      // a job is run; from the beginning until the first leave, and for ever after shut
	since   time.Time // when that was begun; zero before the first leave
	waiting []job
	news    bool // service is wanted
	closed  bool
}

// job waits to be run. The answer has room for one.
type job struct {
	ctx    context.Context
	f      func() error
	answer chan error
}

// patience is the key of WithPatience.
type patience struct{}

// WithPatience returns a context with which no call waits for an actor that has done one thing for longer than that: it may hang on a file. The error is
// ErrSilent then.
func WithPatience(ctx context.Context, longest time.Duration) context.Context {
	return context.WithValue(ctx, patience{}, longest)
}

// do runs f after all that came before, on this goroutine if that is nothing, and returns its error. It stops waiting when ctx ends: a job
// that has not begun by then is left out. ErrClosed after close.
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
		defer m.leave()
		return m.run(f)
	}
	if longest, limited := ctx.Value(patience{}).(time.Duration); limited {
		if !m.since.IsZero() {
			longest -= time.Since(m.since)
		}
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeoutCause(ctx, longest, ErrSilent)
		defer cancel()
	}
	j := job{ctx: ctx, f: f, answer: make(chan error, 1)}
	m.waiting = append(m.waiting, j)
	m.mu.Unlock()
	select {
	case err := <-j.answer:
		return err
	case <-ctx.Done():
		if context.Cause(ctx) == ErrSilent {
			return ErrSilent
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

// post has f run soon, on another goroutine; after close it is not run. It never waits.
func (m *mailbox) post(f func() error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if !m.closed {
		m.waiting = append(m.waiting, job{ctx: context.Background(), f: f, answer: make(chan error, 1)})
		m.employ()
	}
}

// wake has service called soon. It never waits.
func (m *mailbox) wake() {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.news = true
	m.employ()
}

// close has shut called soon; jobs that wait are not run any more. It never waits.
func (m *mailbox) close() {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.closed {
		return
	}
	m.closed = true
	for _, j := range m.waiting {
		j.answer <- ErrClosed
	}
	m.waiting = nil
	m.employ()
}

// employ has somebody at work; mu is held.
func (m *mailbox) employ() {
	if !m.busy {
		m.busy = true
		m.since = time.Now()
		m.owner.employ(m.work)
	}
}

// leave is the end of a job.
func (m *mailbox) leave() {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.busy = false
	if m.closed || m.news || len(m.waiting) > 0 {
		m.employ()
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
			m.attend(m.owner.shut)
			close(m.done)
			return
		case len(m.waiting) > 0:
			j := m.waiting[0]
			m.waiting = m.waiting[1:]
			m.mu.Unlock()
			if err := j.ctx.Err(); err != nil {
				j.answer <- err
				continue
			}
			j.answer <- m.run(j.f)
		case m.news:
			m.news = false
			m.mu.Unlock()
			m.attend(m.owner.service)
		default:
			m.busy = false
			m.waiting = nil
			m.mu.Unlock()
			return
		}
	}
}

// errFault is the answer of a call that has panicked.
var errFault = errors.New("internal error, the activity log has the details")

func (m *mailbox) run(f func() error) (err error) {
	defer m.owner.recovered(f, func() { err = errFault })
	return f()
}

func (m *mailbox) attend(f func()) {
	defer m.owner.recovered(m, func() {})
	f()
}
