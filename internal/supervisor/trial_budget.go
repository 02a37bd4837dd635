package supervisor

import (
	"context"
	"slices"

	"github.com/supvisors/supvisors/internal/process"
)

// A Trial changes replicas in batches, which the ReplicaScheduler chooses within each program's budget of unavailable
// replicas.

// hasBudget reports whether the stops of a process are subject to a budget.
func (m *proc) hasBudget() bool { return m.isReplica() && !isJobOrTask(m.spec) }

// mergeReplicaSteps reorders the steps of a change. The replicas that are down and need no other process share the
// first step. The other replicas share one step for each program. replicaOf returns the replica that a step restarts
// in place and its next spec, or nil for other steps.
func mergeReplicaSteps[T any](steps [][]T, replicaOf func(step []T) (*proc, *process.Spec)) (merged [][]T) {
	var down []T
	stepOf := map[process.Namespec]int{}
	for _, step := range steps {
		m, next := replicaOf(step)
		if m == nil {
			merged = append(merged, step)
			continue
		}
		switch i, hasStep := stepOf[m.programName()]; {
		case m.Info().State != process.Running && len(next.Dependencies) == 0:
			down = append(down, step...)
		case hasStep:
			merged[i] = append(merged[i], step...)
		default:
			stepOf[m.programName()] = len(merged)
			merged = append(merged, slices.Clone(step))
		}
	}
	if len(down) > 0 {
		merged = slices.Insert(merged, 0, down)
	}
	return merged
}

// BeforeBatch makes the trial call wait before it asks for each batch, with the replicas that the batch may have.
func (t *Trial) BeforeBatch(wait func(ctx context.Context, replicas []process.Namespec)) {
	t.beforeBatch = append(t.beforeBatch, wait)
}

// withinBudget calls change for one batch of the replicas after another, and waits for each batch to become healthy.
// If the scheduler refuses a batch, the trial fails, and the remaining replicas stay as they are. A lenient trial
// passes each of them to spare. withinBudget returns only the error of change.
func (t *Trial) withinBudget(replicas []*proc, spare func(*proc), change func(batch []*proc) error) error {
	for len(replicas) > 0 && t.ctx.Err() == nil {
		if t.s.started.Load() {
			for _, wait := range t.beforeBatch {
				wait(t.ctx, namespecsOf(replicas))
			}
		}
		t.awaitLocks(replicas)
		granted, release, err := t.claimStops(replicas)
		if err != nil {
			t.fail(err)
			if t.cfg.Lenient && t.ctx.Err() == nil {
				for _, m := range replicas {
					spare(m)
				}
			}
			return nil
		}
		var batch, rest []*proc
		for _, m := range replicas {
			if slices.Contains(granted, m.namespec()) {
				batch = append(batch, m)
			} else {
				rest = append(rest, m)
			}
		}
		replicas = rest
		t.awaitLocks(batch) // The application may have taken its lock during the wait for the budget.
		if t.ctx.Err() == nil {
			err = change(batch)
		}
		t.await(t.ctx, func() bool {
			return !slices.ContainsFunc(t.watchers, func(w *watcher) bool {
				return w.isPending() && !w.tolerated && slices.Contains(granted, w.name)
			})
		})
		release()
		if err != nil {
			return err
		}
	}
	return nil
}

// awaitLocks waits for the update lock of each group in which one of the processes has a child that would be stopped.
func (t *Trial) awaitLocks(list []*proc) {
	awaited := map[string]bool{}
	for _, m := range list {
		if m.PID() != 0 && !isJobOrTask(m.spec) && !awaited[m.spec.Group] {
			awaited[m.spec.Group] = true
			t.cfg.WaitUnlocked(t.ctx, m.spec.Group)
		}
	}
}

// claimStops waits until some of the replicas may stop; see ReplicaScheduler.ClaimStops. A daemon that is still
// starting has no Master to ask, and changes one replica at a time.
func (t *Trial) claimStops(replicas []*proc) (granted []process.Namespec, release func(), err error) {
	names := namespecsOf(replicas)
	if t.s.deps.Replicas == nil || !t.s.started.Load() {
		return names[:1], func() {}, nil
	}
	defer func() {
		for _, m := range replicas {
			m.budgetWait.Store(nil)
		}
	}()
	onWait := func(name process.Namespec, reason string) {
		t.s.deps.Log.Info("the roll-out waits before it stops a replica", "replica", name.String(), "reason", reason)
		replicas[slices.Index(names, name)].budgetWait.Store(&reason)
	}
	terms := process.BatchTerms{IsAfterFailure: t.hasFailedReplicaOf(replicas[0].programName())}
	return t.s.deps.Replicas.ClaimStops(t.ctx, names, terms, onWait)
}

// hasFailedReplicaOf reports whether a replica of a program has failed the trial.
func (t *Trial) hasFailedReplicaOf(program process.Namespec) bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	return slices.ContainsFunc(t.watchers, func(w *watcher) bool {
		return w.failure != nil && !w.tolerated && w.name.Group == program.Group &&
			w.failure.Info.Program == program.Process
	})
}

// claimPrograms waits until each program with a RUNNING replica in list has room in its budget. It serves a change
// that has to stop all replicas of the node together. The caller must call release, even after an error.
func (t *Trial) claimPrograms(list []*proc) (release func(), err error) {
	releases := map[process.Namespec]func(){}
	release = func() {
		for _, f := range releases {
			f()
		}
	}
	for _, m := range list {
		if !m.hasBudget() || m.Info().State != process.Running || releases[m.programName()] != nil {
			continue
		}
		_, f, err := t.claimStops([]*proc{m})
		if err != nil {
			return release, err
		}
		releases[m.programName()] = f
	}
	return release, nil
}
