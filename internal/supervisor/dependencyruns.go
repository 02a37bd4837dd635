package supervisor

import (
	"maps"
	"slices"
	"sync"

	"github.com/supvisors/supvisors/internal/process"
)

// dependencyRuns remembers which children have satisfied the restart_with dependencies of a process. The cluster shows
// only the latest state, so a quick restart of a dependency shows in nothing but its new child.
type dependencyRuns struct {
	// mu is held from reading the cluster's state until seen is updated, so that an older state never follows a newer one.
	mu sync.Mutex
	// seen has the latest dependency.Missing.Runs of each dependency that was satisfied.
	seen map[string]process.NameList
}

// advance stores the current runs, and returns a dependency that has kept none of its earlier runs, or "". The restart of
// one of several replicas leaves the others. The caller must hold mu.
func (d *dependencyRuns) advance(current map[string]process.NameList) (restarted string) {
	for _, name := range slices.Sorted(maps.Keys(current)) {
		before, now := d.seen[name], current[name]
		if before != "" && before != now && !slices.ContainsFunc(before.Names(), now.Has) {
			restarted = name
		}
	}
	if d.seen == nil {
		d.seen = map[string]process.NameList{}
	}
	maps.Copy(d.seen, current)
	return restarted
}

// followDependencies applies restart_with to m for the dependencies whose state comes from the cluster.
func (s *Supervisor) followDependencies(m *proc) {
	state := m.Info().State
	if state != process.Running && state != process.Starting {
		return
	}
	runs := &m.dependencyRuns
	runs.mu.Lock()
	missing := s.lostDependencies(m)
	restarted := runs.advance(missing.Runs)
	isDown := state == process.Running && missing.String() != ""
	if isDown {
		runs.seen = nil // The return of the dependency must not cause a second restart.
	}
	runs.mu.Unlock()
	switch {
	case isDown:
		m.restartWithDependency(restartWithKind(missing.HasEnded), "it needs "+missing.String())
	case restarted != "":
		m.restartWithDependency(restartWithKind(false), restarted+" has restarted")
	}
}
