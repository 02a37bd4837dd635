package supervisor

import (
	"context"
	"sync/atomic"

	"github.com/supvisors/supvisors/internal/intent"
	"github.com/supvisors/supvisors/internal/intent/carrier"
	"github.com/supvisors/supvisors/internal/lib/caller"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/supervisor/child"
)

// An in-place upgrade can interrupt a change that has several steps, such as a restart between its stop and its
// start, or a start of many processes. The code in this file records the outstanding starts, so that the new
// binary can carry them out.

// pendingStart is a start of a process that has been decided but not yet carried out.
type pendingStart struct {
	cause    process.Cause
	canceled atomic.Bool // canceled is set when the start will not happen.
	reserved reservation // reserved has the replicas that a restart has stopped.
}

// IsPending implements intent.Restart. d may be nil.
func (d *pendingStart) IsPending() bool { return d != nil && !d.canceled.Load() }

func newPendingStart(ctx context.Context) *pendingStart {
	kind, reason := caller.Reason(ctx)
	return &pendingStart{cause: process.Cause{By: caller.From(ctx), Why: reason, Kind: kind}}
}

// ForRestart returns cmd as a restart, whose stops are the first half. The caller must call done after
// the last start, or when it gives up. If another request stops a process between the two halves, its start fails
// with ErrAbnormalTermination. Held replicas restart in place, at the latest when done is called.
func ForRestart(ctx context.Context, cmd intent.Command) (_ intent.Command, done func()) {
	cmd.IsRestart = true
	return withPendingRestart(ctx, carrier.Stamped(cmd), newPendingStart(ctx))
}

// forReplacement is like ForRestart for the stops of an update. If an in-place upgrade interrupts the update, the new
// binary starts the old processes again.
func forReplacement(ctx context.Context) (_ intent.Command, done func()) {
	return withPendingRestart(ctx, intent.Command{}, newPendingStart(caller.WithUpdateReason(ctx)))
}

func withPendingRestart(ctx context.Context, cmd intent.Command, d *pendingStart) (_ intent.Command, done func()) {
	cmd.Restart = d
	return cmd, func() {
		// If ctx was canceled, an upgrade may have interrupted the restart, so the starts stay pending.
		if ctx.Err() != context.Canceled {
			d.canceled.Store(true)
		}
		d.reserved.release(ctx)
	}
}

// pendingRestart returns the start that ForRestart has given to cmd, or nil if cmd is no restart.
func pendingRestart(cmd intent.Command) *pendingStart {
	d, _ := cmd.Restart.(*pendingStart)
	return d
}

// DeferStarts makes operations that start many processes leave the remaining starts to the new binary, so that
// their callers still get a response. An in-place upgrade calls it before it cancels running requests and
// before Freeze.
func (s *Supervisor) DeferStarts() { s.isHandingOver.Store(true) }

// deferStart records the start of m for the new binary if DeferStarts was called, and reports whether it did
// so.
func (s *Supervisor) deferStart(ctx context.Context, m *proc) bool {
	if !s.isHandingOver.Load() {
		return false
	}
	m.pendingStart.Store(newPendingStart(ctx))
	return true
}

// savePendingStart returns the cause of the start that the new binary has to carry out, or nil if there is
// none.
func (m *proc) savePendingStart(saved *child.Saved) *process.Cause {
	d := m.pendingStart.Load()
	if !d.IsPending() || saved.Memory.State.IsRunning() {
		return nil
	}
	return &d.cause
}

// startPending carries out the starts and schedules that were pending when an in-place upgrade began.
func (s *Supervisor) startPending(all []*proc) {
	for _, m := range all {
		if s.State() != Running {
			return
		}
		d := m.pendingStart.Load()
		if d != nil || m.hasPlannedSchedule {
			s.startSchedule(m)
		}
		if d != nil {
			ctx := caller.WithReason(caller.With(s.work, d.cause.By), d.cause.Kind, d.cause.Why)
			if m.isReplica() {
				_ = s.startHeld(ctx, m.namespec(), isDown) // A failure shows in the process state.
				continue
			}
			s.startDependenciesExcept(ctx, m, func(dependency process.Namespec) bool {
				// No user has asked for the start that follows an interrupted update, so it overrules no stop.
				return s.isManagedByMaster(dependency.Group) ||
					d.cause.Kind == caller.ReasonUpdate && s.IsStopRequested(dependency)
			})
			// If the process is still stopping, it starts after the stop. A failure shows in the process state.
			_ = m.StartAsDependency(ctx)
			m.pendingStart.Store(nil)
		}
	}
}
