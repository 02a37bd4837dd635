package supervisor

import (
	"context"
	"fmt"

	"github.com/supvisors/supvisors/internal/lib/caller"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/supervisor/child"
)

// A roll-out never starts a process that was stopped on request, so a replacement process inherits the stop.
// An update or a restart does start such a process, unless the stop was requested after it began.

// stopRequest is one request to stop a process. An update compares pointers to tell a new request from an old one.
type stopRequest struct {
	by          caller.Caller
	isPersisted bool // isPersisted is true if the request was recorded as the desired state.
}

// errRestartCanceled is the result of a restart whose process another caller has stopped.
var errRestartCanceled = fmt.Errorf("%w: another request stopped the process during the restart",
	ErrAbnormalTermination)

// inheritedStop records whether a process was stopped on request before a roll-out replaces it. The new process
// inherits this state, so that it stays stopped too.
type inheritedStop struct {
	stopped bool // stopped is true if a request has stopped the process.
	// byUser is true if the stop is also persisted across daemon restarts, through restore_state or the job
	// state.
	byUser bool
}

func (s *Supervisor) readInheritedStop(m *proc) inheritedStop {
	info := m.Info()
	desired, isRecorded := s.lookupDesired(m.spec)
	return inheritedStop{stopped: s.isStoppedOnRequest(m, &info), byUser: isRecorded && !desired.Run || isJob(m.spec)}
}

// keepStopped marks a new process as stopped on request, because its predecessor was.
func (s *Supervisor) keepStopped(ctx context.Context, m *proc, stop inheritedStop) {
	m.stopRequested.Store(true)
	if stop.byUser {
		s.recordDesiredRun(ctx, false, m)
	}
	if isJob(m.spec) {
		// The stop ends the schedule. Its error only says that the job is not running.
		_ = m.Stop(ctx, false)
	}
}

// inheritLaterStops keeps each new process stopped if a request has stopped its predecessor since the update began.
func (u *update) inheritLaterStops(old, fresh []*proc) {
	stops := map[string]*stopRequest{}
	for _, m := range old {
		if stop := m.lastStop.Load(); m.stopRequested.Load() && stop != u.earlierStops[m.spec.Name] {
			stops[m.spec.Name] = stop
		}
	}
	for _, m := range fresh {
		if m.isReplica() { // A replica shares the stop request of its predecessor.
			continue
		}
		stop := stops[m.spec.Name]
		if stop == nil || m.Info().State.IsRunning() { // A still later request may have started the new process.
			continue
		}
		ctx := caller.With(u.work, stop.by)
		u.keepStopped(ctx, m, inheritedStop{stopped: true, byUser: stop.isPersisted})
		m.lastStop.Store(stop)
		if !stop.isPersisted {
			continue
		}
		// The removal of a group withdraws the cluster-wide stops of its jobs, so the stop is shared again.
		err := u.shareSchedules(ctx, false, m)
		if err != nil {
			u.deps.Log.Warn("cannot keep the job stopped on the other nodes; stop it again",
				"process", m.namespec().String(), "error", err)
		}
	}
}

// IsStopRequested reports whether a user or the cluster has stopped a process, and it has not started since. The stops
// of restarts and updates do not count.
func (s *Supervisor) IsStopRequested(ns process.Namespec) bool {
	m, err := s.current.Load().find(ns)
	return err == nil && m.stopRequested.Load()
}

// isRestartCanceled reports whether ctx belongs to a restart, and another request has stopped the process since the
// restart's own stop.
func (m *proc) isRestartCanceled(ctx context.Context) bool {
	restart := pendingRestart(ctx)
	if restart == nil {
		return false
	}
	_, isCovered := restart.covered.Load(m.namespec())
	return isCovered && m.stopRequested.Load()
}

// recordStopRequest records a request to stop a process. It is called before the stop, so that a Trial either
// sees the request or starts the process before the stop arrives.
func (m *proc) recordStopRequest(ctx context.Context) {
	// The cluster stops only one run of a replicated job, for example to move it. StopReplica ends the schedule.
	if pendingRestart(ctx) != nil || m.isReplica() && isJob(m.spec) && child.IsForCluster(ctx) {
		return
	}
	m.lastStop.Store(&stopRequest{by: caller.From(ctx)})
	m.stopRequested.Store(true)
	if m.Info().Again {
		m.ExpectStart(false)
	}
}

// cancelStart withdraws the announcement that a Trial will start a process.
func (m *proc) cancelStart() {
	m.pendingStart.Store(nil)
	m.ExpectStart(false)
}
