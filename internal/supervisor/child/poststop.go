package child

import "github.com/supvisors/supvisors/internal/process"

// recordPostStop records whether post_stop still has to run, for the next daemon in case this one is killed.
func (a *Actor) recordPostStop() {
	spec := a.machine.Spec()
	due := spec.Hooks[process.PostStop] != "" && a.machine.PID() != 0 || a.hooks[process.PostStop] != nil
	if due != a.postStopDue {
		a.postStopDue = due
		a.cfg.Records.SetPostStopDue(spec.Namespec().String(), due)
	}
}

// resumePostStop loads the post_stop record from before a daemon crash or upgrade. If the child exited while no
// daemon was watching it, post_stop runs now, before the next start.
func (a *Actor) resumePostStop() {
	a.postStopDue = a.cfg.Records.IsPostStopDue(a.machine.Spec().Namespec().String())
	if a.cfg.Saved != nil {
		a.recordPostStop()
	} else if a.postStopDue {
		a.postEvent(process.EndedUnwatched{})
	}
}
