package supervisor

import (
	"context"

	"github.com/supvisors/supvisors/internal/intent"
	"github.com/supvisors/supvisors/internal/lib/caller"
	"github.com/supvisors/supvisors/internal/process"
)

// resumeStopped restarts the named processes after a failed replacement has stopped them. cmd is the command of that
// replacement. A later stop or update cancels these starts. Replicas are left to their scheduler.
func (u *update) resumeStopped(ctx context.Context, cmd intent.Command, names []string) {
	replacement := pendingRestart(cmd)
	ctx = caller.WithUpdateReason(caller.With(u.work, caller.From(ctx)))
	start := newPendingStart(ctx)
	for _, m := range u.active(names) {
		if m.isReplica() || m.stopRequested.Load() {
			continue
		}
		wasStoppedByUpdate := m.pendingStart.CompareAndSwap(replacement, start)
		if wasStoppedByUpdate {
			go u.resumeAfterStop(ctx, m, start)
		}
	}
}

// resumeAfterStop carries out a pending start once the process has stopped. Of a job, it resumes only the schedule.
func (u *update) resumeAfterStop(ctx context.Context, m *proc, start *pendingStart) {
	_, err := m.Wait(ctx, func(i process.Info) bool { return isFullyStopped(i) || i.State.IsRunning() })
	switch {
	case err != nil, u.State() != Running, m.pendingStart.Load() != start:
	case u.isHandingOver.Load(): // The new binary carries out the start.
	case m.spec.RunsOnSchedule():
		u.startSchedule(m)
		m.pendingStart.CompareAndSwap(start, nil)
	default:
		_ = m.StartAsDependency(ctx) // A failure shows in the process state.
		m.pendingStart.CompareAndSwap(start, nil)
	}
}
