package supervisor

import (
	"context"
	"maps"
	"slices"

	"github.com/supvisors/supvisors/internal/lib/caller"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/supervisor/child"
)

// Users often run "stop all" before a reboot. Ordinary programs start again with the daemon, but jobs and replicas stay
// stopped, which is easy to overlook. The daemon therefore stores a record for each job and replica that "stop all" has
// stopped, so that doctor can warn after the reboot.
//
// A record applies until a user starts the process or stops it by name. For a replica or a QUORUM job, the user can do
// that on any node, so the cluster's state decides whether the record still applies.

// StopOfAll is the stored record of a job or replica that "stop all" has stopped.
type StopOfAll struct {
	// HasOutlivedDaemon is true if the daemon has started since the stop. An upgrade in place does not count.
	HasOutlivedDaemon bool `json:"outlived_daemon,omitempty"`
}

type stopOfAllKey struct{}

// IsStopOfAll reports whether a request to the ReplicaScheduler or to Deps.Leases comes from StopAll.
func IsStopOfAll(ctx context.Context) bool { return ctx.Value(stopOfAllKey{}) != nil }

// StoppedByAll returns the sorted names of the jobs and replicas that "stop all" on this node keeps stopped.
func (s *Supervisor) StoppedByAll() []process.Namespec {
	return s.listStopsOfAll(func(StopOfAll) bool { return true })
}

// ForgottenStops is like StoppedByAll, but returns only the processes that were stopped before this daemon started. It
// returns none with restore_state, because users then expect every stop to survive a reboot.
func (s *Supervisor) ForgottenStops() []process.Namespec {
	return s.listStopsOfAll(func(stop StopOfAll) bool { return stop.HasOutlivedDaemon && s.desired == nil })
}

// listStopsOfAll returns the sorted names of the records that pass a filter and still apply.
func (s *Supervisor) listStopsOfAll(keep func(StopOfAll) bool) (names []process.Namespec) {
	stops := s.jobs.copyStopsOfAll()
	var replicas []process.Namespec
	if len(stops) > 0 && s.deps.Replicas != nil {
		replicas = s.deps.Replicas.StoppedByAll()
	}
	for _, key := range slices.Sorted(maps.Keys(stops)) {
		name := process.ParseNamespec(key)
		if keep(stops[key]) && (slices.Contains(replicas, name) || s.isRecordedJobStopped(name)) {
			names = append(names, name)
		}
	}
	return names
}

// isRecordedJobStopped reports whether the StopOfAll of a job without replicas still applies.
func (s *Supervisor) isRecordedJobStopped(name process.Namespec) bool {
	m, err := s.current.Load().find(name)
	switch {
	case err != nil, m.isReplica(), !isJob(m.spec), m.Info().Disabled:
		return false
	case s.hasOwnSchedule(m):
		return s.jobs.get(name.String()).Stopped
	}
	return s.deps.Leases.LocalOwnership(m.spec).Job.IsStoppedByAll
}

// hasOwnSchedule reports whether a process is a job whose stop this node stores, and not the cluster.
func (s *Supervisor) hasOwnSchedule(m *proc) bool {
	return isJob(m.spec) && !m.isReplica() && len(s.clusterJobs([]*proc{m})) == 0
}

// beginStopOfAll records a stop of all processes, and returns the context for that stop. It must precede the stop, to
// recognize the jobs that a user has already stopped by name.
func (s *Supervisor) beginStopOfAll(ctx context.Context, list []*proc) context.Context {
	if pendingRestart(ctx) != nil || child.IsForCluster(ctx) {
		return ctx
	}
	earlier := s.StoppedByAll()
	var fresh []string
	for _, m := range list {
		name := m.namespec().String()
		isCovered := (isJob(m.spec) || m.isReplica()) && caller.From(ctx).MayAccess(name)
		hasRecord := slices.Contains(earlier, m.namespec())
		isAlreadyPaused := s.hasOwnSchedule(m) && s.jobs.get(name).Stopped
		if isCovered && !hasRecord && !isAlreadyPaused {
			fresh = append(fresh, name)
		}
	}
	s.jobs.changeStopsOfAll(func(stops map[string]StopOfAll) {
		for _, name := range fresh {
			stops[name] = StopOfAll{}
		}
	})
	return context.WithValue(ctx, stopOfAllKey{}, true)
}

// endStopsOfAll deletes the records of the jobs in list if a user has started or stopped them with any request other
// than "stop all". It skips the jobs whose state the cluster stores.
func (s *Supervisor) endStopsOfAll(ctx context.Context, list ...*proc) {
	if IsStopOfAll(ctx) || child.IsForCluster(ctx) {
		return
	}
	named := slices.DeleteFunc(slices.Clone(list), func(m *proc) bool { return !s.hasOwnSchedule(m) })
	s.jobs.changeStopsOfAll(func(stops map[string]StopOfAll) {
		for _, m := range named {
			delete(stops, m.namespec().String())
		}
	})
}

// recordDaemonStart marks all records as older than this daemon.
func (j *jobs) recordDaemonStart() {
	j.changeStopsOfAll(func(stops map[string]StopOfAll) {
		for name := range stops {
			stops[name] = StopOfAll{HasOutlivedDaemon: true}
		}
	})
}

func (j *jobs) copyStopsOfAll() map[string]StopOfAll {
	j.mu.Lock()
	defer j.mu.Unlock()
	return maps.Clone(j.stopsOfAll)
}

// changeStopsOfAll applies a change to the records, and saves them if they differ. change runs with mu held.
func (j *jobs) changeStopsOfAll(change func(map[string]StopOfAll)) {
	j.mu.Lock()
	before := maps.Clone(j.stopsOfAll)
	change(j.stopsOfAll)
	mustSave := j.store != nil && !maps.Equal(before, j.stopsOfAll)
	j.dirty = j.dirty || mustSave
	j.mu.Unlock()
	if mustSave {
		j.save()
	}
}
