package supervisor

import (
	"cmp"
	"slices"

	"github.com/supvisors/supvisors/internal/process"
)

// recordForcedStop remembers that a process of an app, or one of its descendants, has needed SIGKILL to stop.
func (s *Supervisor) recordForcedStop(m *proc, before, now process.Info) {
	if m.spec.IsInApp() && now.State == process.Stopping && now.Killing && !before.Killing {
		s.forcedStops.Store(m.namespec(), m.spec)
	}
}

// TakeForcedStops returns the processes of an app that have needed SIGKILL to stop since the last call, sorted by
// program and number. They may have been replaced or removed since.
func (s *Supervisor) TakeForcedStops(app string) (specs []*process.Spec) {
	for name, spec := range s.forcedStops.Snapshot() {
		if spec.App.Name == app {
			s.forcedStops.LoadAndDelete(name)
			specs = append(specs, spec)
		}
	}
	slices.SortFunc(specs, func(a, b *process.Spec) int {
		return cmp.Or(cmp.Compare(a.Program, b.Program), cmp.Compare(a.Index, b.Index))
	})
	return specs
}
