package supervisor

import "github.com/supvisors/supvisors/internal/process"

// StartWithheld starts the processes that roll-outs have not started because the node was drained. No list of them is
// kept: they are the processes with autostart that have never run, and that neither the cluster places nor a user has
// stopped or disabled. A process stays down if its start would also start a stopped dependency.
func (s *Supervisor) StartWithheld() {
	if !s.started.Load() { // Start will start them.
		return
	}
	s.startMatching(s.current.Load().all(), func(m *proc) bool {
		state := s.readState(m)
		isManaged, _ := s.lookupClusterDesired(m.spec)
		hasNeverRun := state.info.State == process.Stopped && state.info.Start.IsZero() && !state.isUp()
		return s.Autostarts(m.spec) && hasNeverRun && !isManaged && !state.info.Disabled && !s.isStoppedByUser(m) &&
			!m.pendingStart.Load().IsPending() && s.findDependency(m, s.isStoppedByUser) == nil
	})
}
