package supervisor

import (
	"maps"
	"slices"

	"github.com/supvisors/supvisors/internal/intent"
	"github.com/supvisors/supvisors/internal/intent/carrier"
	"github.com/supvisors/supvisors/internal/process"
)

// Update applies the most recently read configuration to the wanted groups. It replaces one process at a time,
// dependencies first, and replicas as their budget allows. The processes of a new group start together.
func (t *Trial) Update(wanted func(group string) bool) { t.updateTo(t.s.loaded.Load(), wanted) }

func (t *Trial) updateTo(cfg *loadedConfig, wanted func(group string) bool) {
	changes := t.s.changesOf(cfg.Config, wanted)
	specs := map[string][]*process.Spec{}
	for _, g := range cfg.Groups {
		specs[g.Name] = g.Specs
	}
	groups := slices.Concat(changes.Removed, changes.Changed, changes.Added)

	r := &replacement{
		Trial:     t,
		before:    t.s.readStates(),
		stale:     map[process.Namespec]bool{},
		suspended: map[*proc]processState{},
		removals:  t.s.findRemovals(cfg, groups),
	}
	r.earlyReplicas = r.findEarlyReplicas()
	for _, name := range t.s.staleIn(wanted) {
		r.stale[name] = slices.Contains(groups, name.Group)
	}
	defer r.resumeSuspended()
	for _, name := range sortNamesByDependency(r.sortForRemovals(groups), specs) {
		u, err := t.s.newUpdate(cfg, name)
		if err == nil {
			err = r.updateGroup(u, slices.Contains(changes.Added, name))
		}
		t.fail(err)
		if t.ctx.Err() != nil {
			return
		}
	}
}

// replacement is the state of one call of Trial.Update.
type replacement struct {
	*Trial
	before map[process.Namespec]processState // before holds the states of all processes before the update.
	stale  map[process.Namespec]bool         // stale marks the processes that are still to be replaced or removed.
	// suspended has the old processes that the trial has stopped, with their states before that stop.
	suspended map[*proc]processState
	// removals and earlyReplicas are the results of findRemovals and findEarlyReplicas.
	removals      map[*proc]bool
	earlyReplicas []*proc
}

func (r *replacement) updateGroup(u *update, isNew bool) error {
	if !r.endsRuns {
		u.keepGroupForRuns()
		defer r.s.removeEmptyGroup(u.name)
		defer r.recordRuns(u)
	}
	beforeSpares := 0
	plan := func() (batches [][]string) {
		batches, beforeSpares = r.planBatches(u)
		return batches
	}
	return u.forEachBatch(r.cfg.DaemonCtx, plan, func(names []string) (bool, error) {
		if beforeSpares > 0 {
			beforeSpares--
		} else if err := r.proveSpares(u); err != nil {
			return false, err
		}
		names, isDue := r.withoutSurplus(u, names)
		if !isDue {
			return false, nil
		}
		if replicas := u.replacedInPlace(names); len(replicas) > 0 {
			err := r.replaceReplicas(u, replicas)
			return r.ctx.Err() == nil, err
		}
		r.cfg.WaitUnlocked(r.ctx, u.name)
		if r.ctx.Err() != nil {
			return false, nil
		}
		return true, r.replaceBatch(u, names, isNew)
	})
}

// trialBatches is like batches, but leaves it to the scheduler to divide the replicas of a program.
func (u *update) trialBatches() [][]string {
	return mergeReplicaSteps(u.batches(), func(names []string) (*proc, *process.Spec) {
		if replicas := u.replacedInPlace(names); len(replicas) == 1 && u.spec(names[0]) != nil {
			return replicas[0], u.spec(names[0])
		}
		return nil, nil
	})
}

// replacedInPlace returns the named processes that have a budget, and whose program keeps its replicas.
func (u *update) replacedInPlace(names []string) []*proc {
	return slices.DeleteFunc(u.active(names), func(m *proc) bool {
		return !m.hasBudget() || u.recreate || u.convertedProgram(m.spec.Name) != ""
	})
}

// replaceReplicas replaces replicas within their budget.
func (r *replacement) replaceReplicas(u *update, replicas []*proc) error {
	hasReplaced := false
	err := r.withinBudget(replicas, u.spareReplacement, func(batch []*proc) error {
		defer u.reserved.release(r.cfg.DaemonCtx)
		hasReplaced = true
		var names []string
		for _, m := range batch {
			names = append(names, m.spec.Name)
		}
		return r.replaceBatch(u, names, true)
	})
	if !hasReplaced && r.ctx.Err() == nil { // A lenient trial activates the version even if all replicas must stay.
		return r.replaceBatch(u, nil, true)
	}
	return err
}

// replaceBatch stops some processes of a group, replaces them, and starts the successors that should run.
func (r *replacement) replaceBatch(u *update, names []string, together bool) error {
	old := slices.DeleteFunc(u.active(names), u.sparesRun)
	for _, m := range old {
		if r.cfg.Lenient || m.PID() == 0 || !u.keepsDependencies(m) {
			continue
		}
		if err := r.checkDependencies(m); err != nil {
			return err
		}
	}
	states := map[string]processState{}
	stops := map[string]inheritedStop{}
	for _, m := range old {
		if m.hasRunToFinish() && !r.endsRuns {
			r.recordSkipped(m.namespec(), LeftEndedRun)
		}
		states[m.spec.Name] = r.suspend(m, u.spec(m.spec.Name) != nil)
		stops[m.spec.Name] = r.s.readInheritedStop(m)
		r.s.predecessors.Store(m.namespec(), m)
		defer r.s.predecessors.Delete(m.namespec())
	}
	users := r.suspendStaleDependents(old)
	fresh, err := u.replace(carrier.WithStopping(r.cfg.DaemonCtx, r.stopsWith), names)
	if err != nil {
		return err
	}

	for _, m := range old {
		name, state := m.spec.Name, states[m.spec.Name]
		delete(r.suspended, m)
		delete(r.stale, m.namespec())
		if m.stopRequested.Load() && !state.stopped && !isJob(m.spec) { // The request came while the process stopped.
			state.stopped = true
			states[name], stops[name] = state, inheritedStop{stopped: true, byUser: !r.cfg.Managed(m.namespec())}
		}
		if u.spec(name) == nil && !m.isReplica() {
			r.recordRemoval(m, state, stops[name])
		}
	}
	for _, m := range u.active(names) {
		if !m.isReplica() { // A replica shares the stop request of its predecessor.
			r.inheritStop(m, states, stops)
		}
	}
	r.startSuccessors(u, fresh, states, together)
	r.monitorDependents(users, r.before)
	return nil
}

// suspend records that an old process is about to be stopped, and returns its state from before the trial
// stopped it. If the process is up and has a successor, the cluster sees it as restarting.
func (r *replacement) suspend(m *proc, hasSuccessor bool) processState {
	state, suspended := r.suspended[m]
	if !suspended {
		state = r.s.readState(m)
		r.suspended[m] = state
	}
	m.ExpectStart(hasSuccessor && r.restartsInPlace(m.spec, state) && !m.stopRequested.Load())
	return state
}

// restartsInPlace reports whether a process must be started again because it was up when the trial reached it.
func (r *replacement) restartsInPlace(spec *process.Spec, state processState) bool {
	return state.isUp() && !state.stopped && !isJob(spec) && !r.runsOnce(spec)
}

// suspendStaleDependents stops the restart_with dependents of old that this update will replace later, so that
// they are not restarted twice. It returns the other processes that restart_with will restart.
func (r *replacement) suspendStaleDependents(old []*proc) (others []*proc) {
	var stale []*proc
	for _, m := range old {
		for _, user := range r.s.restartedWith(m) {
			switch {
			case slices.Contains(old, user) || slices.Contains(stale, user):
			case r.stale[user.namespec()] && user.isReplica(): // Replicas must not stay down until their turn.
			case r.stale[user.namespec()]:
				r.cfg.WaitUnlocked(r.ctx, user.spec.Group)
				r.suspend(user, true)
				stale = append(stale, user)
			default:
				others = append(others, user)
			}
		}
	}
	// The start stays pending until the successor starts, so that an in-place upgrade does not lose it.
	cmd, _ := withPendingRestart(r.cfg.DaemonCtx, intent.Command{}, newPendingStart(r.cfg.DaemonCtx))
	// Any error occurs again, and is reported, when the update reaches the process.
	_ = (&update{Supervisor: r.s}).stopOld(r.cfg.DaemonCtx, cmd, stale)
	return others
}

// resumeSuspended restarts the old processes that the trial stopped but did not replace because it ended early.
func (r *replacement) resumeSuspended() {
	if r.cfg.DaemonCtx.Err() != nil {
		return
	}
	for _, m := range r.s.dependenciesFirst(slices.Collect(maps.Keys(r.suspended))) {
		if r.restartsInPlace(m.spec, r.suspended[m]) && r.s.current.Load().has(m) {
			_, err := r.startAnew(m, isDown)
			r.fail(err)
		}
		m.cancelStart()
	}
}

func isDown(info process.Info) bool { return !info.State.IsRunning() }

func (r *replacement) recordRemoval(m *proc, state processState, stop inheritedStop) {
	if state.isUp() && r.cfg.Managed(m.namespec()) {
		r.record(func(result *TrialResult) { result.Removed = append(result.Removed, m.namespec()) })
	}
	if stop.stopped {
		r.s.removedStops.Store(m.namespec(), stop)
	}
}

// inheritStop keeps a new process stopped if a request had stopped its predecessor, and notes that in states. A
// process with a new name counts as stopped if all processes of its program were, or if a rollback brings it back.
func (r *replacement) inheritStop(m *proc, states map[string]processState, stops map[string]inheritedStop) {
	name := m.spec.Name
	stop, hasPredecessor := stops[name]
	removed, wasRemoved := r.s.removedStops.LoadAndDelete(m.namespec())
	switch {
	case hasPredecessor:
	case r.cfg.Managed(m.namespec()):
		r.record(func(result *TrialResult) { result.Added = append(result.Added, m.namespec()) })
	case wasRemoved && r.cfg.Lenient:
		stop = removed
	case r.wasProgramStopped(m.spec):
		stop = inheritedStop{stopped: true, byUser: true}
	}
	switch {
	case r.carriesStop != nil && r.carriesStop(m.spec):
		r.carryStop(m)
	case stop.stopped:
		r.s.keepStopped(r.cfg.DaemonCtx, m, stop)
	default:
		return
	}
	state := states[name]
	state.stopped = true
	states[name] = state
}

// wasProgramStopped reports whether the program of a process had processes in its group, all stopped on request.
func (r *replacement) wasProgramStopped(spec *process.Spec) bool {
	found := false
	for _, state := range r.before {
		if state.info.Group != spec.Group || state.info.Program != spec.Program {
			continue
		}
		if !state.stopped {
			return false
		}
		found = true
	}
	return found
}

// startSuccessors starts and judges the new processes that should run. states has the states of their predecessors.
func (r *replacement) startSuccessors(u *update, fresh []*proc, states map[string]processState, together bool) {
	var starting []*proc
	for _, m := range r.s.dependenciesFirst(fresh) {
		r.s.startSchedule(m)
		if r.startsSuccessor(m, states[m.spec.Name]) {
			// If an in-place upgrade intervenes, the new binary carries out this start.
			m.pendingStart.Store(newPendingStart(r.cfg.DaemonCtx))
			starting = append(starting, m)
		} else {
			m.cancelStart()
		}
	}
	for _, m := range starting {
		var w *watcher
		// A cluster-managed process is started even after a failure, because a rollback restarts it only if it
		// is up.
		if r.ctx.Err() == nil || r.cfg.Managed(m.namespec()) {
			w = r.startSuccessor(m, states[m.spec.Name])
		}
		if r.cfg.DaemonCtx.Err() == nil {
			m.cancelStart()
		}
		if !together {
			u.reserved.release(r.cfg.DaemonCtx)
			r.awaitTurn(w, r.before[m.namespec()])
		}
	}
}

// startsSuccessor reports whether a new process is started. If not, it records why.
func (r *replacement) startsSuccessor(m *proc, predecessor processState) bool {
	if m.isReplica() {
		starts, reason := startsReplica(m)
		r.recordSkipped(m.namespec(), reason)
		return starts
	}
	if r.restartsInPlace(m.spec, predecessor) {
		if m.Info().Disabled {
			r.recordSkipped(m.namespec(), LeftDisabled)
		}
		return !m.Info().Disabled
	}
	if predecessor.isUp() && !predecessor.stopped && r.runsOnce(m.spec) {
		r.recordSkipped(m.namespec(), LeftEndedTask)
		return false
	}
	starts, reason := r.startsWhenDown(m, r.before[m.namespec()], predecessor, r.Trial.s.Autostarts(m.spec))
	r.recordSkipped(m.namespec(), reason)
	return starts
}

func (r *replacement) startSuccessor(m *proc, predecessor processState) *watcher {
	if args := predecessor.info.ExtraArgs; args != "" && predecessor.isUp() {
		_ = m.SetExtraArgs(r.cfg.DaemonCtx, args) // The start below reports the same error.
	}
	m.recycledVersion.Store(int64(predecessor.recycledVersion))
	r.notePredecessor(m, predecessor)
	watch, err := r.startAnew(m, isDown)
	if err != nil {
		r.fail(err)
		return nil
	}
	if watch == nil { // A request has started or stopped the process first.
		watch = m.Watch()
	}
	before := r.before[m.namespec()]
	neverRan := !before.exists || before.info.State == process.Stopped && !before.failed
	return r.monitor(m, watch, before, neverRan || m.isReplica())
}
