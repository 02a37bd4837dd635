package supervisor

import (
	"github.com/supvisors/supvisors/internal/process"
)

// A crash of the daemon forgets no stop. Deps.Records mirrors proc.stopRequested, and decides whether the next daemon
// takes the stops over. Jobs and replicas are left out, because their stops are stored anyway.

// mirrorStops passes the stop requests of processes on to Deps.Records. It does not wait for the disk.
func (s *Supervisor) mirrorStops(list ...*proc) {
	s.mirrorMu.Lock()
	defer s.mirrorMu.Unlock()
	for _, m := range list {
		if !m.isReplica() && !isJob(m.spec) {
			s.deps.Records.SetStopped(m.namespec().String(), m.stopRequested.Load() && !m.isRemoved.Load())
		}
	}
}

// wasStoppedBeforeCrash reports whether the daemon is starting, and inherits a stop of the process from a killed one.
func (s *Supervisor) wasStoppedBeforeCrash(spec *process.Spec) bool {
	if !s.deps.Records.FollowsKill() || s.hasAutostarted.Load() || isReplica(spec) {
		return false
	}
	if isJob(spec) {
		return s.jobs.get(spec.Namespec().String()).Stopped
	}
	return s.deps.Records.IsStopped(spec.Namespec().String())
}

// isSparedByAutostart reports whether the start of a dependent with autostart leaves a dependency alone.
func (s *Supervisor) isSparedByAutostart(dependency process.Namespec) bool {
	m, err := s.current.Load().find(dependency)
	return s.isManagedByMaster(dependency.Group) || err == nil && s.wasStoppedBeforeCrash(m.spec)
}

// inheritStops decides which stops a new Supervisor begins with. It must precede the creation of the processes.
func (s *Supervisor) inheritStops() {
	switch {
	case s.deps.Saved != nil:
		s.stopOfAll.holds = s.deps.Saved.HoldsStopOfAll
		s.deps.Records.SetStopOfAll(s.stopOfAll.holds)
	case s.deps.Records.FollowsKill():
		s.stopOfAll.holds = s.deps.Records.HoldsStopOfAll()
	case s.desired == nil:
		s.jobs.endStopsOfAll()
	}
}
