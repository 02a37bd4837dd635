package supervisor

import (
	"context"
	"slices"

	"github.com/supvisors/supvisors/internal/process"
)

// RollGroup is UpdateGroup for one process after the other: each has to be RUNNING before the next one is touched, unless it had failed before. The first
// that fails ends it, and the rest stays as it was. So does the end of ctx, once the process at hand is done with; the end of whole does not wait for that
// process. It returns what became of those that it has waited for.
func (s *Supervisor) RollGroup(ctx, whole context.Context, name string) ([]Result, error) {
	results := []Result{}
	u, err := s.newUpdate(s.loaded.Load(), name)
	if err != nil {
		return results, err
	}
	err = u.roll(ctx, whole, func(m *managed, before *process.Info) bool {
		finish := s.begun(m, m.Watch())
		s.startThose([]*managed{m}, u.starts)
		if !u.starts(m) || m.Info().Disabled || before != nil && hasFailed(before) {
			return true
		}
		err := finish(whole)
		if whole.Err() == nil {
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

// roll replaces the stale processes one after the other, until start returns false. start gets each new process with the last state of its predecessor,
// nil for none.
func (u *update) roll(ctx, whole context.Context, start func(m *managed, before *process.Info) bool) error {
	for _, part := range u.batches() {
		if err := ctx.Err(); err != nil {
			return err
		}
		before := map[string]*process.Info{}
		for _, m := range u.active(part) {
			before[m.spec.Name] = new(m.Info())
		}
		fresh, err := u.replace(whole, part)
		if err != nil {
			return err
		}
		for _, m := range fresh {
			if !start(m, before[m.spec.Name]) {
				return whole.Err()
			}
		}
	}
	return nil
}

// batches returns the names of the stale processes in the order of their replacement. Each batch has one process,
// unless the whole group has to be made anew.
func (u *update) batches() [][]string {
	stale := u.stale()
	if len(stale) <= 1 || u.anew {
		return [][]string{stale}
	}
	specs := map[string][]*process.Spec{}
	for _, spec := range u.now.Specs {
		specs[spec.Name] = []*process.Spec{spec}
	}
	return slices.Collect(slices.Chunk(neededFirst(stale, specs), 1))
}

// neededFirst moves each name before those whose processes depend on its own, so that no process waits for one that is still to be added.
func neededFirst(names []string, specs map[string][]*process.Spec) (sorted []string) {
	seen := map[string]bool{}
	var visit func(name string)
	visit = func(name string) {
		if seen[name] {
			return
		}
		seen[name] = true
		for _, spec := range specs[name] {
			for _, need := range spec.Needs {
				for _, other := range names {
					if slices.ContainsFunc(specs[other], func(s *process.Spec) bool {
						return need.Means(s.Program, s.Namespec())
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
