package supervisor

import (
	"fmt"
	"slices"
	"time"

	"github.com/supvisors/supvisors/internal/lib/caller"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/process/dependency"
	"github.com/supvisors/supvisors/internal/supervisor/child"
)

// This file decides which processes a Trial starts and how it evaluates their health. The rules are the same
// for code releases and configuration changes.

// processState is what a Trial knows about a process at one moment. The zero value stands for a process that does
// not exist.
type processState struct {
	exists  bool
	info    process.Info
	spawns  uint64 // spawns counts the attempts to spawn a child.
	stopped bool   // stopped is true if the last request for the process was a stop.
	failed  bool   // failed is true if the process is down, but was neither stopped nor meant to exit.

	recycledVersion int // recycledVersion is as in proc.
}

func (s *Supervisor) readState(m *proc) processState {
	state := processState{exists: true, spawns: m.Counts().Starts, info: m.Info()}
	state.recycledVersion = int(m.recycledVersion.Load())
	info := &state.info
	state.stopped = s.isStoppedOnRequest(m, info)
	state.failed = !state.stopped && (hasFailed(info) ||
		info.State == process.Exited && (m.isService.Load() || info.WillRestart(m.spec)) ||
		info.State == process.Stopped && info.Cause.Kind == caller.ReasonNotAlive)
	return state
}

// readStates returns the states of all processes.
func (s *Supervisor) readStates() map[process.Namespec]processState {
	states := map[process.Namespec]processState{}
	for _, m := range s.current.Load().all() {
		states[m.namespec()] = s.readState(m)
	}
	return states
}

// isStoppedOnRequest reports whether a user or the cluster has stopped a process, which has not been started since.
func (s *Supervisor) isStoppedOnRequest(m *proc, info *process.Info) bool {
	if m.isReplica() {
		return m.stopRequested.Load()
	}
	if isJob(m.spec) {
		return s.jobs.get(m.namespec().String()).Stopped
	}
	if info.State.IsRunning() {
		return false
	}
	if desired, isRecorded := s.lookupDesired(m.spec); m.stopRequested.Load() ||
		isRecorded && !desired.Run && !info.Again {
		return true
	}
	// The process may have stayed stopped through every upgrade in place since a release that did not record stop
	// requests. The request then has to be inferred from the process state.
	return info.State == process.Stopped && !info.Again && !info.Start.IsZero() && m.pendingStart.Load() == nil &&
		info.Cause.Kind != caller.ReasonNotAlive && info.Cause.By.Rollout == ""
}

// isUp reports whether the process is running on this node or is about to start.
func (p processState) isUp() bool { return p.info.State.IsRunning() || p.info.Again && !p.stopped }

// isWorking reports whether the process is up and shows no sign of failed starts.
func (p processState) isWorking() bool {
	return p.isUp() && p.info.Backoff == 0 && p.info.FatalRetries == 0 && p.info.Culprit == ""
}

// isStandby reports whether the process waits for a lease or an IP address, which another node may hold
// indefinitely.
func (p processState) isStandby() bool {
	return p.info.State == process.Starting && p.info.Needy && p.info.WaitKind != process.WaitForDependencies
}

func isJob(spec *process.Spec) bool { return spec.Schedule != "" }

// isJobOrTask reports whether a process is a job or the replica of a manual task. A trial neither starts nor judges it.
func isJobOrTask(spec *process.Spec) bool { return isJob(spec) || spec.IsTask }

// shouldRun reports whether the configuration wants a process to run without a request.
func (t *Trial) shouldRun(spec *process.Spec) bool {
	return t.s.Autostarts(spec) || isReplica(spec) && !spec.IsTask || spec.Autorestart == process.RestartAlways
}

// isManualTask reports whether a process runs only when a user starts it.
func (t *Trial) isManualTask(spec *process.Spec) bool {
	return !t.shouldRun(spec) && !isJob(spec) && !t.cfg.Sequenced(spec.Namespec())
}

// runsOnce reports whether a process is a manual task that must not be repeated even if it is interrupted.
func (t *Trial) runsOnce(spec *process.Spec) bool {
	return t.isManualTask(spec) && spec.Autorestart == process.RestartNever
}

// isOneShot reports whether the configuration says that a process is meant to exit.
func (t *Trial) isOneShot(m *proc) bool {
	if isJob(m.spec) || t.cfg.OneShot(m.namespec()) {
		return true
	}
	p, i, active := t.s.findInGraph(m)
	return active && slices.ContainsFunc(p.Dependents(i), func(e dependency.Edge) bool { return e.Exited })
}

// mayExit reports whether the trial accepts an expected exit of m. Besides declared one-shot programs, this
// covers a process that was not running before and has the options typical of a one-shot program.
func (t *Trial) mayExit(m *proc, ran bool) bool {
	restart := m.spec.Autorestart
	return t.isOneShot(m) ||
		!ran && !m.isReplica() &&
			(restart == process.RestartNever || restart == process.RestartUnexpected && m.spec.StartSecs == 0)
}

// notePredecessor records whether the old version of m's program has recycled. old describes one of its processes. The
// record also applies to spares and added replicas, which replace no process.
func (t *Trial) notePredecessor(m *proc, old processState) {
	info := &old.info
	awaitsRestart := info.State == process.Exited && info.Expected && info.WillRestart(m.spec)
	hasRecycledEarlier := info.Version != 0 && info.Version == old.recycledVersion
	if info.Restarts == info.Repairs && !awaitsRestart && !hasRecycledEarlier {
		return
	}
	m.recycledVersion.Store(int64(info.Version))
	lifetime := time.Since(info.Start)
	if info.Stop.After(info.Start) {
		lifetime = info.Stop.Sub(info.Start)
	}
	t.predecessors[m.programName()] = process.Predecessor{HasRecycled: true, Lifetime: lifetime}
}

// predecessorOf returns the Predecessor against which the exits of m are judged. A lenient trial restores a version
// that has run before. The version that it replaces says nothing about how the restored version exits, so a lenient
// trial assumes that the program recycles.
func (t *Trial) predecessorOf(m *proc) process.Predecessor {
	if t.cfg.Lenient {
		return process.Predecessor{HasRecycled: true}
	}
	return t.predecessors[m.programName()]
}

// startsWhenDown reports whether the trial should start a process that is down, and otherwise the reason to
// report, if any. configured is true if the change itself calls for a start, as for a new process with
// autostart.
func (t *Trial) startsWhenDown(m *proc, before, now processState, configured bool) (bool, LeftReason) {
	if m.isReplica() {
		return startsReplica(m)
	}
	name, spec := m.namespec(), m.spec
	finished := now.info.State == process.Exited && now.info.Expected && t.isOneShot(m)
	ran := !finished && !t.runsOnce(spec) && (t.cfg.Ran[name] || before.isWorking() && !t.isManualTask(spec))
	wanted := ran && !isJob(spec) || configured || now.failed && t.shouldRun(spec) && !isJob(spec)
	switch {
	case now.stopped && (before.isUp() || !t.cfg.Managed(name) && (wanted || t.shouldRun(spec))):
		return false, LeftStopped
	case now.stopped, t.cfg.Managed(name), m.Info().Disabled:
		return false, ""
	case !wanted && now.failed && t.isManualTask(spec):
		return false, LeftEndedTask
	case !wanted:
		return false, ""
	case t.cfg.Drained() && !ran:
		return false, LeftDrained
	case t.stoppedDependency(m) != nil:
		return false, LeftNeedsStopped
	}
	return true, ""
}

// startsReplica is startsWhenDown for a replica, which runs unless it was stopped.
func startsReplica(m *proc) (bool, LeftReason) {
	switch {
	case isJobOrTask(m.spec), m.isLeaving.Load():
		return false, ""
	case m.Info().Disabled:
		return false, LeftDisabled
	case m.stopRequested.Load():
		return false, LeftStopped
	}
	return true, ""
}

// stoppedDependency returns a dependency that starting m would also start although it must stay down. It
// returns nil if there is none.
func (t *Trial) stoppedDependency(m *proc) *proc {
	return t.s.findDependency(m, func(dependency *proc) bool {
		return t.s.readState(dependency).stopped || t.cfg.Drained() && !t.cfg.Ran[dependency.namespec()]
	})
}

// findDependency returns a matching dependency that starting m would also start, or nil.
func (s *Supervisor) findDependency(m *proc, matches func(*proc) bool) *proc {
	p, i, active := s.findInGraph(m)
	if !active {
		return nil
	}
	for _, needed := range p.ToStart(i, s.statuses(p)) {
		if matches(p.procs[needed]) {
			return p.procs[needed]
		}
	}
	return nil
}

// checkDependencies returns an error if a running process could not start again after a stop.
func (t *Trial) checkDependencies(m *proc) error {
	dependency := t.stoppedDependency(m)
	if dependency == nil {
		return nil
	}
	return fmt.Errorf("%s cannot be restarted, because it depends on %s, which is stopped. Start %[2]s, or stop %[1]s",
		m.namespec(), dependency.namespec())
}

// startAnew starts m and its dependencies, or restarts m if it is up. It does not start a process that a
// request has stopped in the meantime. See child.Actor.StartAnew for wanted and the results.
func (t *Trial) startAnew(m *proc, wanted func(process.Info) bool) (watch *child.Watch, err error) {
	ctx := child.WithBusyTimeout(t.cfg.DaemonCtx, actorTimeout)
	if m.isReplica() && m.PID() == 0 && t.s.findLiveOrphan(m.spec) != nil {
		return nil, nil // The replica starts when the orphan has stopped.
	}
	reserved := &reservation{}
	t.s.reserve(reserved, m)
	defer reserved.release(t.cfg.DaemonCtx)
	start := func(hold bool) error {
		watch, err = m.StartAnew(ctx, hold, func(info process.Info) bool {
			return (info.State.IsRunning() || !m.stopRequested.Load()) && !m.isStoppedReplica() && wanted(info)
		})
		if err == nil && watch == nil {
			return process.ErrNotRunning // The error keeps stopWithDependents from restarting the dependents.
		}
		return err
	}
	if t.stoppedDependency(m) == nil {
		t.s.startDependenciesExcept(ctx, m, t.cfg.Managed)
	}
	if m.PID() == 0 {
		_ = start(false) // start stores its error in err.
	} else {
		_ = t.s.stopWithDependents(ctx, m, start)
	}
	if err != nil && !m.isLeaving.Load() {
		return nil, fmt.Errorf("%s cannot be started: %w", m.namespec(), err)
	}
	return watch, nil
}

// monitor records that a process starts with the new version, and begins to watch its health. If required is
// true, a failure counts even if the process was not working before. monitor returns nil if it does not watch
// the process.
func (t *Trial) monitor(m *proc, watch *child.Watch, before processState, required bool) *watcher {
	name := m.namespec()
	t.recordStart(name, before.isUp() && !before.failed)
	ran := t.cfg.Ran[name] || before.isWorking()
	isExempt := (t.cfg.Lenient || before.isStandby()) && !t.cfg.Ran[name]
	if isExempt || t.hasHandled(name) {
		return nil
	}
	hadFinished := before.info.State == process.Exited && !before.failed && !ran && !m.isReplica()
	return t.watch(m, watch, criteria{
		tolerated: !ran && !required,
		mayExit:   hadFinished || t.mayExit(m, ran),
		wasDown:   !ran,
	})
}

// awaitTurn waits until the trial may proceed to the next process. A process that was working before must
// become healthy first, so that a broken version takes down at most one process. Replicas are awaited by
// withinBudget instead.
func (t *Trial) awaitTurn(w *watcher, before processState) {
	if w == nil || w.tolerated || w.hasBudget {
		return
	}
	t.await(t.ctx, func() bool {
		return !w.isPending() || w.phase == phaseChecking && (t.cfg.Lenient || !before.isWorking())
	})
}

// restartedWith returns the processes with a live child that restart_with restarts when m is stopped.
func (s *Supervisor) restartedWith(m *proc) (users []*proc) {
	p, i, active := s.findInGraph(m)
	if !active || m.PID() == 0 {
		return nil
	}
	for _, user := range slices.Backward(p.restartWithClosure(i)) {
		if p.procs[user].PID() != 0 {
			users = append(users, p.procs[user])
		}
	}
	return users
}

// monitorDependents watches processes that are not part of the change, but that restart_with has restarted
// because of it.
func (t *Trial) monitorDependents(users []*proc, before map[process.Namespec]processState) {
	for _, m := range users {
		if !isJob(m.spec) && !t.runsOnce(m.spec) {
			t.monitor(m, m.Watch(), before[m.namespec()], false)
		}
	}
}
