package supervisor

import (
	"slices"

	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/process/dependency"
)

// An update replaces dependencies first, but removes dependents first.

// StopWith announces that the given runs on all nodes are being removed at the same time as the processes that this
// trial removes. Those processes then wait for their dependents among the runs.
func (t *Trial) StopWith(runs []dependency.Run) { t.stopsWith = runs }

// findRemovals returns the processes of the named groups whose programs are not in cfg. The result is empty if no
// process has a dependency, because the order of the removals does not matter then.
func (s *Supervisor) findRemovals(cfg *loadedConfig, groups []string) map[*proc]bool {
	if !s.hasDependencies() {
		return nil
	}
	removals := map[*proc]bool{}
	for _, name := range groups {
		active := s.current.Load().named(name)
		if active == nil {
			continue
		}
		next, _ := cfg.Group(name)
		for _, m := range active.procs {
			isOfProgram := func(spec *process.Spec) bool { return spec.Program == m.spec.Program }
			if !slices.ContainsFunc(next.Specs, isOfProgram) && findTemplate(next.Replicated, m.spec.Program) == nil {
				removals[m] = true
			}
		}
	}
	return removals
}

// sortForRemovals sorts groups so that the removed processes come before their removed dependencies.
func (r *replacement) sortForRemovals(groups []string) []string {
	dependents := map[string][]string{}
	for m := range r.removals {
		for _, dependent := range r.s.withDependents([]*proc{m}) {
			if r.removals[dependent] {
				dependents[m.spec.Group] = append(dependents[m.spec.Group], dependent.spec.Group)
			}
		}
	}
	for _, names := range dependents {
		slices.Sort(names) // The order of a map must not decide where a cycle of groups is cut.
	}
	return slices.Concat(dependency.Waves(groups, dependents)...)
}

// findEarlyReplicas returns the removed replicas that cannot stay until the end of the roll-out, because the update
// removes a dependency that is no replica now.
func (r *replacement) findEarlyReplicas() []*proc {
	var others []*proc
	for m := range r.removals {
		if !m.isReplica() {
			others = append(others, m)
		}
	}
	return slices.DeleteFunc(r.s.withDependents(others), func(m *proc) bool { return !m.isReplica() || !r.removals[m] })
}
