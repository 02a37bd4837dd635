package supervisor

import (
	"context"
	"sync"

	"github.com/supvisors/supvisors/internal/intent"
	"github.com/supvisors/supvisors/internal/lib/caller"
	"github.com/supvisors/supvisors/internal/process"
)

// A user's "stop all" ends with the daemon that received it; cluster/stopofall.go states the rule. The Supervisor
// applies it to the jobs of this node. It also knows whether the "stop all" still bars the node, which it does until a
// user starts a service or a group here.

// stopOfAll says whether a "stop all" bars the node.
type stopOfAll struct {
	// mu guards holds, and keeps the announcements of its changes in order.
	mu    sync.Mutex
	holds bool
}

// HoldsStopOfAll reports whether a user has run "stop all" on this node, and no user has started a service or a group
// here since.
func (s *Supervisor) HoldsStopOfAll() bool {
	s.stopOfAll.mu.Lock()
	defer s.stopOfAll.mu.Unlock()
	return s.stopOfAll.holds
}

func (s *Supervisor) setStopOfAll(holds bool) {
	s.stopOfAll.mu.Lock()
	defer s.stopOfAll.mu.Unlock()
	if s.stopOfAll.holds == holds {
		return
	}
	s.stopOfAll.holds = holds
	s.deps.Records.SetStopOfAll(holds)
	if s.deps.Replicas != nil {
		s.deps.Replicas.StopOfAllChanged(holds)
	}
}

// endsStopOfAll reports whether a user's start of the process makes HoldsStopOfAll false. A job or a manual task leaves
// it true, because that process may be the backup or the migration for which the user has stopped everything.
func (s *Supervisor) endsStopOfAll(m *proc) bool {
	isManaged, _ := s.lookupClusterDesired(m.spec)
	return !isJobOrTask(m.spec) && (m.isReplica() || isManaged || !m.spec.IsManualTask())
}

// noteStart ends the bar of a "stop all" if a user has asked for a start, directly or through the cluster.
func (s *Supervisor) noteStart(ctx context.Context, cmd intent.Command) {
	by := caller.From(ctx)
	reason, _ := caller.Reason(ctx)
	isAutomatic := reason != "" || by.Rollout != "" || cmd.IsFromCluster && by.API == ""
	if !isAutomatic {
		s.setStopOfAll(false)
	}
}

// IsPausedByAll reports whether "stop all" on this node keeps a job paused.
func (s *Supervisor) IsPausedByAll(name process.Namespec) bool {
	return s.Book(name).Resolve(name, s.deps.Node).IsStopOfAllHere
}

// endStopsOfAll lets the schedules apply again that only a "stop all" has paused. A paused job has no due time, so it
// makes up for no run. The next save writes the change.
func (j *jobs) endStopsOfAll() {
	j.mu.Lock()
	defer j.mu.Unlock()
	for name, job := range j.byName {
		if job.IsStoppedByAll {
			j.set(name, Job{Outcome: job.Outcome, LastSuccess: job.LastSuccess})
		}
	}
}
