package supervisor

import (
	"cmp"
	"time"
)

// restoreAppDefaults applies the defaults of an app to a group after an in-place upgrade. Replicas that an earlier
// release has started thereby get the defaults without a restart, and still equal their configuration.
func (g *SavedGroup) restoreAppDefaults() {
	for _, t := range g.Config.Replicated {
		g.Config.RestoreAppDefaults(t.First)
	}
	for i, spec := range g.Config.Specs {
		saved := &g.Processes[i]
		started := cmp.Or(saved.StartedSpec, spec)
		if saved.AppDefaults != nil {
			started.AppDefaults = *saved.AppDefaults
		} else {
			g.Config.RestoreAppDefaults(started)
		}
		if spec != started {
			g.Config.RestoreAppDefaults(spec)
		}
		if !saved.StopRequested {
			saved.Actor.Memory.PlanFatalRetry(spec, time.Now())
		}
	}
}
