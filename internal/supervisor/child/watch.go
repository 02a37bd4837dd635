package child

import (
	"context"
	"sync"
	"weak"

	"github.com/supvisors/supvisors/internal/process"
)

// published is the current Info of a process. mu is held only to read or to replace it.
type published struct {
	mu     sync.Mutex
	closed bool // the chain does not go on
	info   process.Info
	last   weak.Pointer[snapshot] // the end of the chain, as long as a Watch holds some part of it
}

// snapshot is one Info in the chain of those that were published since a Watch began. next is valid once ready is closed, and nil if the Actor was.
type snapshot struct {
	info  process.Info
	next  *snapshot
	ready chan struct{}
}

// extend returns a new end of the chain; mu is held.
func (p *published) extend() *snapshot {
	s := &snapshot{info: p.info, ready: make(chan struct{})}
	if p.closed {
		close(s.ready)
	} else {
		p.last = weak.Make(s)
	}
	return s
}

// close ends the chain.
func (p *published) close() {
	p.mu.Lock()
	defer p.mu.Unlock()
	if last := p.last.Value(); last != nil {
		close(last.ready)
	}
	p.closed = true
	p.last = weak.Pointer[snapshot]{}
}

// publish makes info the current one. Only the actor calls it.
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
	if a.cfg.Shown != nil {
		a.cfg.Shown(before, info)
	}
}

// IsOutdated reports whether the process is already in a later state than the one in info. The actor reports that later
// state through Config.Notify, so the caller need not pass info on. IsOutdated reads the state machine without a lock:
// only the Config.Shown callback, which runs on the actor's goroutine, may call it.
func (a *Actor) IsOutdated(info process.Info) bool { return info.State != a.machine.State() }

// Look calls f with the process as it is now. f must not wait, call the Actor or keep the pointer.
func (a *Actor) Look(f func(*process.Info)) {
	a.published.mu.Lock()
	defer a.published.mu.Unlock()
	f(&a.published.info)
}

// Info returns the process as it is now. It never waits for the actor.
func (a *Actor) Info() (info process.Info) {
	a.Look(func(i *process.Info) { info = *i })
	return info
}

// PID returns the pid in the latest Info.
func (a *Actor) PID() (pid int) {
	a.Look(func(i *process.Info) { pid = i.PID })
	return pid
}

// Watch returns a view of the process that sees everything that becomes of it from now on. It never waits for the actor.
func (a *Actor) Watch() *Watch {
	p := &a.published
	p.mu.Lock()
	defer p.mu.Unlock()
	at := p.last.Value()
	if at == nil {
		at = p.extend()
	}
	return &Watch{at}
}

// Watch follows one process step by step and misses none. It belongs to one goroutine and needs no closing.
type Watch struct{ at *snapshot }

// Info returns the process as of this step.
func (w *Watch) Info() process.Info { return w.at.info }

// Next waits for the next step and returns it.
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

// Until waits for a step for which done is true, beginning with the present one, and returns it.
func (w *Watch) Until(ctx context.Context, done func(process.Info) bool) (process.Info, error) {
	for !done(w.at.info) {
		if info, err := w.Next(ctx); err != nil {
			return info, err
		}
	}
	return w.at.info, nil
}

// Wait waits until done is true of the process, from its present state on. To miss nothing that an own call starts, take a
// Watch before the call.
func (a *Actor) Wait(ctx context.Context, done func(process.Info) bool) (process.Info, error) {
	return a.Watch().Until(ctx, done)
}
