package supervisor

import (
	"context"
	"slices"

	"github.com/supvisors/supvisors/internal/process"
)

// RollGroup is like UpdateGroup, but replaces one process at a time. Each new process must reach RUNNING before
// the next is replaced, unless its predecessor had already failed. The first failure ends the update and leaves
// the remaining processes unchanged.
//
// If ctx ends, RollGroup returns after the current process is done. If daemonCtx ends, it does not wait for
// that process. The results cover the processes that RollGroup has waited for.
func (s *Supervisor) RollGroup(ctx, daemonCtx context.Context, name string) ([]Result, error) {
	results := []Result{}
	u, err := s.newUpdate(s.loaded.Load(), name)
	if err != nil {
		return results, err
	}
	err = u.roll(ctx, daemonCtx, func(m *proc, before *process.Info) bool {
		finish := s.startWaiter(m, m.Watch())
		s.startMatching([]*proc{m}, u.shouldStart)
		if !u.shouldStart(m) || m.Info().Disabled || before != nil && hasFailed(before) {
			return true
		}
		err := finish(daemonCtx)
		if daemonCtx.Err() == nil {
			results = append(results, Result{Group: name, Name: m.spec.Name, Err: err})
		}
		return err == nil
	})
	return results, err
}

// hasFailed reports whether a process is down although no user has stopped it.
func hasFailed(i *process.Info) bool {
	return i.State == process.Fatal || i.State == process.Backoff || i.State == process.Exited && !i.Expected
}

// roll replaces the outdated processes one at a time, until start returns false. start receives each new
// process and the last state of its predecessor, or nil if it has none.
func (u *update) roll(ctx, daemonCtx context.Context, start func(m *proc, before *process.Info) bool) error {
	for _, part := range u.batches() {
		if err := ctx.Err(); err != nil {
			return err
		}
		before := map[string]*process.Info{}
		for _, m := range u.active(part) {
			before[m.spec.Name] = new(m.Info())
		}
		fresh, err := u.replace(daemonCtx, part)
		if err != nil {
			return err
		}
		for _, m := range fresh {
			if !start(m, before[m.spec.Name]) {
				return daemonCtx.Err()
			}
		}
	}
	return nil
}

// batches returns the names of the outdated processes in replacement order. Each batch has one process, unless
// the whole group has to be recreated.
func (u *update) batches() [][]string {
	stale := u.stale()
	if len(stale) <= 1 || u.recreate {
		return [][]string{stale}
	}
	specs := map[string][]*process.Spec{}
	for _, spec := range u.target.Specs {
		specs[spec.Name] = []*process.Spec{spec}
	}
	return slices.Collect(slices.Chunk(sortNamesByDependency(stale, specs), 1))
}

// sortNamesByDependency sorts names so that dependencies come first, and no process waits for a process that
// has yet to be added. specs maps each name to its processes.
func sortNamesByDependency(names []string, specs map[string][]*process.Spec) (sorted []string) {
	seen := map[string]bool{}
	var visit func(name string)
	visit = func(name string) {
		if seen[name] {
			return
		}
		seen[name] = true
		for _, spec := range specs[name] {
			for _, need := range spec.Dependencies {
				for _, other := range names {
					if slices.ContainsFunc(specs[other], func(s *process.Spec) bool {
						return need.Matches(s.Program, s.Namespec())
					}) {
						visit(other)
					}
				}
			}
		}
		sorted = append(sorted, name)
	}
	for _, name := range names {
		visit(name)
	}
	return sorted
}
