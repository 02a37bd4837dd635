package supervisor

import (
	"context"
	"slices"

	"github.com/supvisors/supvisors/internal/intent"
	"github.com/supvisors/supvisors/internal/lib/caller"
	"github.com/supvisors/supvisors/internal/process"
)

// A roll-out never starts a process that was stopped on request, so a replacement process inherits the stop.
// An update or a restart does start such a process, unless the stop was requested after it began.

// stopRequest is one request to stop a process. An update compares pointers to tell a new request from an old one.
type stopRequest struct {
	by          caller.Caller
	via         intent.Via
	isPersisted bool // isPersisted is true if the request was recorded as the desired state.
}

// inheritedStop records whether a process was stopped on request before a roll-out replaces it. The new process
// inherits this state, so that it stays stopped too.
type inheritedStop struct {
	stopped bool // stopped is true if a request has stopped the process.
	// byUser is true if the stop is also persisted across daemon restarts, through restore_state or the job
	// state.
	byUser bool
	// via tells a "stop all", which ends with the daemon, from the stops that a job keeps beyond that.
	via intent.Via
}

func (s *Supervisor) readInheritedStop(m *proc) inheritedStop {
	info := m.Info()
	desired, isRecorded := s.lookupDesired(m.spec)
	stop := inheritedStop{stopped: s.isStoppedOnRequest(m, &info), byUser: isRecorded && !desired.Run || isJob(m.spec)}
	if s.jobs.get(m.namespec().String()).IsStoppedByAll {
		stop.via = intent.ByAll
	}
	return stop
}

// keepStopped marks a new process as stopped on request, because its predecessor was.
func (s *Supervisor) keepStopped(ctx context.Context, m *proc, stop inheritedStop) {
	m.stopRequested.Store(true)
	s.mirrorStops(m)
	if stop.byUser {
		s.recordDesiredRun(ctx, intent.Command{Via: stop.via}, false, m)
	}
	if isJob(m.spec) {
		// The stop ends the schedule. Its error only says that the job is not running.
		_ = m.Stop(ctx, intent.Command{}, false)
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
		u.keepStopped(ctx, m, inheritedStop{stopped: true, byUser: stop.isPersisted, via: stop.via})
		m.lastStop.Store(stop)
		if !stop.isPersisted {
			continue
		}
		// The removal of a group withdraws the cluster-wide stops of its jobs, so the stop is shared again.
		err := u.shareSchedules(ctx, intent.Command{Via: stop.via}, false, m)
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

// recordStopRequest records a request to stop a process. It is called before the stop, so that a Trial either
// sees the request or starts the process before the stop arrives.
func (m *proc) recordStopRequest(ctx context.Context, cmd intent.Command) {
	// The cluster stops only one run of a replicated job, for example to move it. StopReplica ends the schedule.
	if cmd.Restart != nil || m.isReplica() && isJob(m.spec) && cmd.IsFromCluster {
		return
	}
	m.lastStop.Store(&stopRequest{by: caller.From(ctx), via: cmd.Via})
	m.stopRequested.Store(true)
	if m.Info().Again {
		m.ExpectStart(false)
	}
}

// announceStop tells the cluster of a user's stop before it begins, so that the cluster records the command and not just
// its effect.
func (s *Supervisor) announceStop(ctx context.Context, cmd intent.Command, list ...*proc) {
	by := caller.From(ctx)
	if s.deps.Remote == nil || cmd.IsFromCluster || cmd.Restart != nil || by.Rollout != "" || ctx.Err() != nil {
		return
	}
	isDenied := func(name process.Namespec) bool { return !by.MayAccess(name.String()) }
	s.deps.Remote.Stopping(cmd, slices.DeleteFunc(namespecsOf(list), isDenied))
}

// AnnounceSpreadStop notifies the cluster that a client is about to stop a whole group, wherever its members run.
func (s *Supervisor) AnnounceSpreadStop(group string) {
	if s.deps.Remote != nil {
		s.deps.Remote.StoppingSpreadGroup(group)
	}
}

// cancelStart withdraws the announcement that a Trial will start a process.
func (m *proc) cancelStart() {
	m.pendingStart.Store(nil)
	m.ExpectStart(false)
}
