package child

import (
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/supervisor/sandbox"
)

// beginRun ends the previous sandbox run and begins a new one. A run lasts from pre_start to the end of
// post_stop.
func (a *Actor) beginRun(kept bool) {
	a.endRun()
	a.run = a.cfg.Sandbox.Begin(a.machine.Spec(), kept)
}

func (a *Actor) endRun() {
	a.run.End()
	a.run = nil
	a.spawned = false
}

// runOfHook returns the sandbox run for a hook command. pre_start always begins a new run.
func (a *Actor) runOfHook(kind process.Hook) *sandbox.Run {
	if a.run == nil || kind == process.PreStart {
		a.beginRun(false)
	}
	return a.run
}

// runOfChild returns the sandbox run for the next child: the run that pre_start began, or a new one.
func (a *Actor) runOfChild() *sandbox.Run {
	if a.run == nil || a.spawned {
		a.beginRun(false)
	}
	a.spawned = true
	return a.run
}

// endIdleRun ends the sandbox run once no child or hook command is running or about to start.
func (a *Actor) endIdleRun() {
	if a.run != nil && a.machine.PID() == 0 && a.launching == nil &&
		(a.machine.State() != process.Starting || a.spawned) && !a.hasHooks() {
		a.endRun()
	}
}
