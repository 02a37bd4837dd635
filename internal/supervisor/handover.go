package supervisor

import (
	"context"
	"sync/atomic"

	"github.com/supvisors/supvisors/internal/caller"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/supervisor/child"
)

// An upgrade in place may come between two steps of a change: when a process was stopped to be started again, or when some of many processes were started.
// The processes that are due then are started by the next image of the daemon.

// due is a start that is still to come.
type due struct {
	cause process.Cause
	off   atomic.Bool // it will not come
}

// isPending reports whether the start will still come. d may be nil.
func (d *due) isPending() bool { return d != nil && !d.off.Load() }

func dueFor(ctx context.Context) *due {
	kind, why := caller.Reason(ctx)
	return &due{cause: process.Cause{By: caller.From(ctx), Why: why, Kind: kind}}
}

type forRestart struct{}

// ForRestart returns a context for stops that starts follow. The caller calls done after the last start, or when it gives up.
func ForRestart(ctx context.Context) (_ context.Context, done func()) {
	d := dueFor(ctx)
	return context.WithValue(ctx, forRestart{}, d), func() {
		if ctx.Err() != context.Canceled { // else an upgrade may have cut the change short
			d.off.Store(true)
		}
	}
}

// restartOf returns the start that follows a stop, nil for none.
func restartOf(ctx context.Context) *due {
	d, _ := ctx.Value(forRestart{}).(*due)
	return d
}

// Yield leaves the starts of many processes to the next image of the daemon from now on, so that their callers get an answer. It comes before an upgrade
// in place cuts calls short, and Freeze follows.
func (s *Supervisor) Yield() { s.yields.Store(true) }

// leaveStart reports whether the next image is to start a process.
func (s *Supervisor) leaveStart(ctx context.Context, m *managed) bool {
	if !s.yields.Load() {
		return false
	}
	m.due.Store(dueFor(ctx))
	return true
}

// saveDue returns why the next image has to start a process, nil if it has not.
func (m *managed) saveDue(saved *child.Saved) *process.Cause {
	d := m.due.Load()
	if !d.isPending() || saved.Memory.State.IsRunning() {
		return nil
	}
	return &d.cause
}

// startDue starts what the image before has left to this one.
func (s *Supervisor) startDue(all []*managed) {
	for _, m := range all {
		if s.State() != Running {
			return
		}
		d := m.due.Load()
		if d != nil || m.planned {
			s.schedule(m)
		}
		if d != nil {
			ctx := caller.Because(caller.With(s.work, d.cause.By), d.cause.Kind, d.cause.Why)
			s.prepare(ctx, m)
			_ = m.StartNeeded(ctx) // also after its stop, if that goes on; trouble is told by its state
			m.due.Store(nil)
		}
	}
}
