package supervisor

import (
	"cmp"
	"time"
)

// restoreAppDefaults applies the defaults of an app to a group after an in-place upgrade, because its saved specs lack
// them. The spec of a process's latest start keeps the defaults of that start.
func (g *SavedGroup) restoreAppDefaults() {
	for _, t := range g.Config.Replicated {
		g.Config.RestoreAppDefaults(t.First)
	}
	for i, spec := range g.Config.Specs {
		saved := &g.Processes[i]
		started := cmp.Or(saved.StartedSpec, spec)
		if saved.AppDefaults != nil {
			started.AppDefaults = *saved.AppDefaults
		}
		if spec != started {
			g.Config.RestoreAppDefaults(spec)
		}
		if !saved.StopRequested {
			saved.Actor.Memory.PlanFatalRetry(spec, time.Now())
		}
	}
}
