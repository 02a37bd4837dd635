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
	u, err := s.newFileUpdate(name)
	if err != nil {
		return results, err
	}
	u.keepGroupForRuns()
	defer s.removeEmptyGroup(name)
	err = u.roll(ctx, daemonCtx, func(m *proc, before *process.Info) bool {
		finish := s.firstStartWaiter(m)
		s.startMatching([]*proc{m}, u.shouldStart)
		u.reserved.release(daemonCtx)
		if m.isReplica() && isJob(m.spec) { // Only the schedule has begun.
			return true
		}
		if !u.shouldStart(m) || m.Info().Disabled || before != nil && hasFailed(before) {
			return true
		}
		err := finish(daemonCtx)
		if m.isStoppedReplica() { // A user or the Master has ended the start.
			return true
		}
		if daemonCtx.Err() == nil {
			results = append(results, Result{Group: name, Name: m.spec.Name, Err: err})
		}
		return err == nil
	})
	return results, err
}

// firstStartWaiter is like startWaiter for a process that an update has created. Another request may have started the
// process already. If that start is over, no other follows, so the current state is the outcome.
func (s *Supervisor) firstStartWaiter(m *proc) waitFunc {
	watch := m.Watch()
	info := watch.Info()
	if info.Start.IsZero() || info.State == process.Starting || info.Again {
		return s.startWaiter(m, watch)
	}
	return func(context.Context) error {
		if info.State == process.Exited && info.Expected {
			return nil
		}
		return startOutcome(info)
	}
}

// hasFailed reports whether a process is down although no user has stopped it.
func hasFailed(i *process.Info) bool {
	return i.State == process.Fatal || i.State == process.Backoff || i.State == process.Exited && !i.Expected
}

// roll replaces the outdated processes one at a time, until start returns false. start receives each new
// process and the last state of its predecessor, or nil if it has none.
func (u *update) roll(ctx, daemonCtx context.Context, start func(m *proc, before *process.Info) bool) error {
	return u.forEachBatch(daemonCtx, u.batches, func(part []string) (bool, error) {
		if err := ctx.Err(); err != nil {
			return false, err
		}
		before := map[string]*process.Info{}
		for _, m := range u.active(part) {
			before[m.spec.Name] = new(m.Info())
		}
		fresh, err := u.replace(daemonCtx, part)
		if err != nil {
			return false, err
		}
		for _, m := range fresh {
			if !start(m, before[m.spec.Name]) {
				return false, daemonCtx.Err()
			}
		}
		return true, nil
	})
}

// forEachBatch calls replace with each batch that plan returns and then with each late replica, until replace returns
// false or an error.
func (u *update) forEachBatch(
	ctx context.Context, plan func() [][]string, replace func(names []string) (goesOn bool, err error),
) error {
	end, err := u.begin(ctx)
	defer end()
	if err != nil {
		return err
	}
	batches := plan()
	planned := len(batches)
	for i := 0; i < len(batches); i++ {
		goesOn, err := replace(batches[i])
		u.reserved.release(ctx)
		if !goesOn || err != nil {
			return err
		}
		if i == planned-1 {
			late, err := u.lateReplicas()
			if err != nil {
				return err
			}
			batches = slices.AppendSeq(batches, slices.Chunk(late, 1))
		}
	}
	return nil
}

// batches returns the names of the outdated processes in replacement order. Each batch has one process, unless
// the whole group has to be recreated or a program is converted (see convertedProgram).
func (u *update) batches() [][]string {
	stale := u.stale()
	if len(stale) <= 1 || u.recreate {
		return [][]string{stale}
	}
	specs := map[string][]*process.Spec{}
	for _, spec := range u.target.Specs {
		specs[spec.Name] = []*process.Spec{spec}
	}
	if u.hasDependencies() { // The removed processes follow the others, dependents first.
		isRemoved := func(name string) bool { return specs[name] == nil }
		removed := slices.DeleteFunc(u.active(stale), func(m *proc) bool { return !isRemoved(m.spec.Name) })
		stale = slices.DeleteFunc(stale, isRemoved)
		for _, m := range u.dependentsFirst(removed) {
			stale = append(stale, m.spec.Name)
		}
	}
	var batches [][]string
	batchOf := map[string]int{}
	for _, name := range sortNamesByDependency(stale, specs) {
		program := u.convertedProgram(name)
		if i, hasBatch := batchOf[program]; hasBatch && program != "" {
			batches[i] = append(batches[i], name)
			continue
		}
		batchOf[program] = len(batches)
		batches = append(batches, []string{name})
	}
	return batches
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
					if slices.ContainsFunc(specs[other], func(s *process.Spec) bool { return meetsDependency(s, need) }) {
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

// meetsDependency reports whether a dependency names a process, its program or its group.
func meetsDependency(spec *process.Spec, need process.Dependency) bool {
	return need.Matches(spec.QualifiedProgram(), spec.Namespec()) ||
		isReplica(spec) && need.Name == spec.Group+":"+spec.Program
}
