package supervisor

import (
	"slices"
	"time"

	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/supervisor/leftover"
)

// Survivors returns the descendant processes that have outlived the run of the program that spawned them. It
// excludes descendants of a run that is still active or still stopping. It scans all processes of the system.
func (s *Supervisor) Survivors() []leftover.Orphan {
	system, isSupported := s.deps.Spawner.(interface{ Orphans() []leftover.Orphan })
	if !isSupported {
		return nil
	}
	return slices.DeleteFunc(system.Orphans(), func(o leftover.Orphan) bool {
		m, err := s.current.Load().find(process.Namespec{Group: o.Group, Process: o.Name})
		if err != nil {
			return false // The program has been removed, so the descendant is a survivor.
		}
		p := m.process()
		return p.Info.State == process.Stopping || belongsToCurrentRun(o.Since, p.Spec, &p.Info)
	})
}

// startTimeError is how far the start time that Linux reports for a process can be off.
const startTimeError = 20 * time.Millisecond

// belongsToCurrentRun reports whether a descendant that started at the given time belongs to the active run of
// a process.
func belongsToCurrentRun(since time.Time, spec *process.Spec, info *process.Info) bool {
	begin, isActive := info.Start, info.PID != 0
	// The run began with the pre_start hook, at most HookTimeout earlier, but not before the previous run
	// ended.
	if spec.Hooks[process.PreStart] != "" {
		begin = begin.Add(-spec.HookTimeout)
		isActive = isActive || info.State == process.Starting
		if info.Stop.After(begin) {
			begin = info.Stop
		}
	}
	if spec.Hooks[process.PreStart] != "" || spec.Hooks[process.PostStart] != "" {
		begin = begin.Add(-startTimeError)
	}
	return isActive && !since.Before(begin)
}
