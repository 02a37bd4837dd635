package processes

import (
	"github.com/supvisors/supvisors/internal/api/ops"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/supervisor"
)

// listUnsaved returns the requests of users that are only in memory, and that the next boot would therefore undo. It
// ignores the next runs of jobs, which no user has requested.
func (m *Part) listUnsaved() (changes []ops.Change) {
	var desiredOnDisk, desired supervisor.DesiredState
	m.deps.State.LoadUnsaved(desiredStateFile, &desiredOnDisk, &desired)
	for name, request := range desired.Processes {
		saved, isSaved := desiredOnDisk.Processes[name]
		if p, err := m.supervisor.Process(process.ParseNamespec(name)); err == nil && !isSaved {
			saved.Run = m.supervisor.Autostarts(p.Spec) || p.Spec.RunsOnSchedule()
		}
		if saved != request {
			changes = append(changes, ops.Change{Kind: ops.ChangeOfProcess, Name: name})
		}
	}
	var jobsOnDisk, jobs supervisor.Jobs
	m.deps.State.LoadUnsaved(jobsFile, &jobsOnDisk, &jobs)
	for _, list := range []supervisor.Jobs{jobsOnDisk, jobs} { // A resumed job may have no entry.
		for name := range list.Jobs {
			if jobsOnDisk.Jobs[name].Stopped != jobs.Jobs[name].Stopped {
				changes = append(changes, ops.Change{Kind: ops.ChangeOfProcess, Name: name})
			}
		}
	}
	for program, request := range desired.Numprocs {
		if desiredOnDisk.Numprocs[program] != request {
			changes = append(changes, ops.Change{Kind: ops.ChangeOfProgram, Name: program})
		}
	}
	for _, program := range m.disabled.Unsaved() {
		changes = append(changes, ops.Change{Kind: ops.ChangeOfProgram, Name: program})
	}
	return changes
}
