package supervisor

import (
	"context"

	"github.com/supvisors/supvisors/internal/intent"
	"github.com/supvisors/supvisors/internal/process"
)

// Each kind of program has its own store for stops. If a set changes the kind of a stopped program, the roll-out
// carries the stop over. This file writes such a stop for the processes that are not replicas.

// isStoppedByUser reports whether a request keeps a process of this node down, or has paused its schedule.
func (s *Supervisor) isStoppedByUser(m *proc) bool {
	return s.Book(m.namespec()).Resolve(m.namespec(), s.deps.Node).Want == intent.Stop
}

func (s *Supervisor) isClusterJob(m *proc) bool { return len(s.clusterJobs([]*proc{m})) > 0 }

// PauseClusterJobs stores a stop for jobs that have the policy QUORUM, or are about to get it. It does not wait for the
// voters, because each node of a roll-out stores the stop for itself.
func (s *Supervisor) PauseClusterJobs(names []process.Namespec) {
	if s.deps.Leases == nil {
		return
	}
	ended, cancel := context.WithCancel(s.work)
	cancel()
	_ = s.deps.Leases.StopJobs(ended, intent.Command{}, names) // The error only says that no voter has confirmed yet.
}

// CarryStops moves the stops of the wanted processes to the stores that the rules now in force give them. It skips the
// processes that have been started meanwhile.
func (s *Supervisor) CarryStops(ctx context.Context, wanted func(*process.Spec) bool) {
	for _, m := range s.current.Load().all() {
		if m.isReplica() || !wanted(m.spec) || !s.isAtRest(m) {
			continue
		}
		switch isManaged, _ := s.lookupClusterDesired(m.spec); {
		case isManaged: // The cluster has the stop.
		case !s.isClusterJob(m):
			s.keepStopped(ctx, m, inheritedStop{stopped: true, byUser: true})
		case s.readState(m).stopped:
			// A stop that stayed in this node's state file would override a later start on another node.
			s.pauseClusterJob(m)
			s.jobs.clearStops(m)
			m.stopRequested.Store(false)
			if s.started.Load() {
				s.startSchedule(m) // The schedule now follows the cluster, which has the stop.
			}
		}
	}
}

func (s *Supervisor) pauseClusterJob(m *proc) {
	if !s.deps.Leases.LocalOwnership(m.spec).Job.Stopped {
		s.PauseClusterJobs([]process.Namespec{m.namespec()})
	}
}

// isAtRest reports whether a process neither runs nor has an active schedule, and has not ended by itself.
func (s *Supervisor) isAtRest(m *proc) bool {
	state := s.readState(m)
	switch {
	case state.stopped:
		return true
	case state.isUp():
		return false
	case isJob(m.spec):
		return state.info.NextRun.IsZero() || !s.started.Load()
	}
	return state.info.State == process.Stopped
}

// CarryStops makes the trial keep the wanted processes stopped when it creates them. It leaves out the programs that a
// user has started on this node since the roll-out was planned.
func (t *Trial) CarryStops(wanted func(*process.Spec) bool) {
	isStarted := map[process.Namespec]bool{}
	for _, m := range t.s.current.Load().all() {
		if wanted(m.spec) && !t.s.isAtRest(m) {
			isStarted[m.programName()] = true
		}
	}
	t.carriesStop = func(spec *process.Spec) bool {
		return wanted(spec) && !isStarted[process.Namespec{Group: spec.Group, Process: spec.Program}]
	}
}

// carryStop stops a new process before it has run, because its program was stopped when it was of another kind.
func (t *Trial) carryStop(m *proc) {
	if t.s.isClusterJob(m) {
		t.s.pauseClusterJob(m)
		return
	}
	t.s.keepStopped(t.cfg.DaemonCtx, m, inheritedStop{stopped: true, byUser: true})
}
