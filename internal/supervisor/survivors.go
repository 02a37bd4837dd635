package supervisor

import (
	"slices"
	"time"

	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/supervisor/leftover"
)

// Survivors returns the processes that have outlived the run of a program that started them. Helpers of a run that goes on are none, nor is what ends with
// a stop that goes on. It looks at all processes of the system.
func (s *Supervisor) Survivors() []leftover.Orphan {
	system, able := s.deps.Spawner.(interface{ Orphans() []leftover.Orphan })
	if !able {
		return nil
	}
	return slices.DeleteFunc(system.Orphans(), func(o leftover.Orphan) bool {
		m, err := s.current.Load().find(process.Namespec{Group: o.Group, Process: o.Name})
		if err != nil {
			return false // its program was removed
		}
		p := m.process()
		return p.Info.State == process.Stopping || isOfPresentRun(o.Since, p.Spec, &p.Info)
	})
}

// startTimeError is how far the start time that Linux reports for a process can be off.
const startTimeError = 20 * time.Millisecond

// isOfPresentRun reports whether a descendant that began at some time belongs to a run that goes on.
func isOfPresentRun(since time.Time, spec *process.Spec, info *process.Info) bool {
	begin, goesOn := info.Start, info.PID != 0
	if spec.Hooks[process.PreStart] != "" { // The run began with that command, which came after the end of the last run.
		begin = begin.Add(-spec.HookTimeout)
		goesOn = goesOn || info.State == process.Starting
		if info.Stop.After(begin) {
			begin = info.Stop
		}
	}
	if spec.Hooks[process.PreStart] != "" || spec.Hooks[process.PostStart] != "" {
		begin = begin.Add(-startTimeError)
	}
	return goesOn && !since.Before(begin)
}
