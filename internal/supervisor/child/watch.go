package child

import (
	"context"
	"sync"
	"weak"

	"github.com/supvisors/supvisors/internal/process"
)

// published is the current Info of a process. mu is held only to read or to replace it.
type published struct {
	mu sync.Mutex
	// closed is set when the actor is closed. No snapshots are added afterwards.
	closed bool
	info   process.Info
	// last is the newest snapshot. The pointer is weak, so the list is freed when no Watch refers to it.
	last weak.Pointer[snapshot]
}

// snapshot is one entry in the linked list of published states that a Watch follows. The field next may be read
// once ready is closed. It is nil if the Actor was closed.
type snapshot struct {
	info  process.Info
	next  *snapshot
	ready chan struct{}
}

// extend creates a snapshot of the current Info as the new end of the list. The caller must hold mu.
func (p *published) extend() *snapshot {
	s := &snapshot{info: p.info, ready: make(chan struct{})}
	if p.closed {
		close(s.ready)
	} else {
		p.last = weak.Make(s)
	}
	return s
}

// close ends the list of snapshots, so that waiting Watches return ErrClosed.
func (p *published) close() {
	p.mu.Lock()
	defer p.mu.Unlock()
	if last := p.last.Value(); last != nil {
		close(last.ready)
	}
	p.closed = true
	p.last = weak.Pointer[snapshot]{}
}

// publish makes info visible to Info and to all Watches. Only mailbox jobs may call it.
func (a *Actor) publish(info process.Info) {
	p := &a.published
	before := p.info
	if before == info {
		return
	}
	p.mu.Lock()
	a.cfg.changes.Add(1)
	p.info = info
	if last := p.last.Value(); last != nil {
		last.next = p.extend()
		close(last.ready)
	}
	p.mu.Unlock()
	if a.cfg.Published != nil {
		a.cfg.Published(before, info)
	}
}

// IsOutdated reports whether the process is already in a later state than the one in info. The actor reports
// that later state through Config.Notify, so the caller need not pass info on. IsOutdated reads the state
// machine without a lock: only the Config.Published callback, which runs inside the actor, may call it.
func (a *Actor) IsOutdated(info process.Info) bool { return info.State != a.machine.State() }

// ReadInfo calls f with the current Info without copying it. f must not block, call the Actor or retain the
// pointer.
func (a *Actor) ReadInfo(f func(*process.Info)) {
	a.published.mu.Lock()
	defer a.published.mu.Unlock()
	f(&a.published.info)
}

// Info returns the latest published state of the process. It never waits for the actor.
func (a *Actor) Info() (info process.Info) {
	a.ReadInfo(func(i *process.Info) { info = *i })
	return info
}

// PID returns the pid in the latest Info.
func (a *Actor) PID() (pid int) {
	a.ReadInfo(func(i *process.Info) { pid = i.PID })
	return pid
}

// Watch returns a Watch that sees the current state and all later changes. It never waits for the actor.
func (a *Actor) Watch() *Watch {
	p := &a.published
	p.mu.Lock()
	defer p.mu.Unlock()
	at := p.last.Value()
	if at == nil {
		at = p.extend()
	}
	return &Watch{at: at}
}

// Watch iterates over the state changes of one process without missing any. Only one goroutine may use it. It
// does not need to be closed.
type Watch struct{ at *snapshot }

// Info returns the state at the current position of the Watch.
func (w *Watch) Info() process.Info { return w.at.info }

// Next waits for the next change and returns the new state. It returns ErrClosed if the actor was closed.
func (w *Watch) Next(ctx context.Context) (process.Info, error) {
	select {
	case <-w.at.ready:
	default:
		select {
		case <-w.at.ready:
		case <-ctx.Done():
			return w.at.info, ctx.Err()
		}
	}
	if w.at.next == nil {
		return w.at.info, ErrClosed
	}
	w.at = w.at.next
	return w.at.info, nil
}

// Until advances the Watch to the first state for which done returns true, starting with the current state.
func (w *Watch) Until(ctx context.Context, done func(process.Info) bool) (process.Info, error) {
	for !done(w.at.info) {
		if info, err := w.Next(ctx); err != nil {
			return info, err
		}
	}
	return w.at.info, nil
}

// Wait blocks until done returns true for the current or a later state. To see all changes that a call causes,
// create a Watch before that call instead.
func (a *Actor) Wait(ctx context.Context, done func(process.Info) bool) (process.Info, error) {
	return a.Watch().Until(ctx, done)
}
