package supervisor

import (
	"slices"

	"github.com/supvisors/supvisors/internal/process"
)

// Restart switches the wanted processes to a new release, dependencies first. It restarts the processes that
// are up, and starts those that have failed although they should run. first is true for the first release;
// processes with autostart must then become healthy even if they were not before. Replicas always must.
func (t *Trial) Restart(wanted func(*process.Spec) bool, first bool) {
	t.restartInOrder(wanted, func(m *proc, before processState) bool {
		return t.restartProcess(m, before, first && t.s.Autostarts(m.spec) || m.isReplica())
	})
}

// Retry starts the wanted processes, which have failed and have not changed. Another failure is tolerated.
func (t *Trial) Retry(wanted func(*process.Spec) bool) {
	t.restartInOrder(wanted, func(m *proc, before processState) bool { return t.restartProcess(m, before, false) })
}

// restartInOrder calls restart for the wanted processes, dependencies first. restart receives the state that
// the process had before the first call, and reports whether it started the process.
func (t *Trial) restartInOrder(wanted func(*process.Spec) bool, restart func(m *proc, before processState) bool) {
	before := t.s.readStates()
	list := slices.DeleteFunc(t.s.current.Load().all(), func(m *proc) bool { return !wanted(m.spec) })
	restartBatch := func(batch []*proc) error {
		for _, listed := range batch {
			m, err := t.s.current.Load().find(listed.namespec()) // An update may have replaced or removed the process.
			if err != nil || t.ctx.Err() != nil {
				continue
			}
			others := slices.DeleteFunc(t.s.restartedWith(m), func(user *proc) bool { return wanted(user.spec) })
			if restart(m, before[m.namespec()]) {
				t.monitorDependents(others, before)
			}
			t.endSparedRestart(m)
		}
		return nil
	}
	replicaOf := func(step []*proc) (*proc, *process.Spec) {
		if !step[0].hasBudget() {
			return nil, nil
		}
		return step[0], step[0].spec
	}
	for _, step := range mergeReplicaSteps(slices.Collect(slices.Chunk(t.s.dependenciesFirst(list), 1)), replicaOf) {
		switch {
		case t.ctx.Err() != nil:
			return
		case step[0].hasBudget():
			t.fail(t.withinBudget(step, t.spareRestart, restartBatch))
		default:
			t.awaitLocks(step)
			t.fail(restartBatch(step))
		}
	}
}

// restartProcess restarts or starts one process if the rules allow it, and reports whether it did.
func (t *Trial) restartProcess(m *proc, before processState, required bool) bool {
	now := t.s.readState(m)
	if reason, exempt := t.exemptFromRestart(m, now); exempt {
		t.recordSkipped(m.namespec(), reason)
		return false
	}
	// The process may have been restarted since the release changed, or still wait for its spawn.
	waits := now.info.Again || now.info.State == process.Starting && now.info.Needy
	if !now.stopped && (waits || now.spawns > before.spawns) {
		t.awaitTurn(t.monitor(m, m.Watch(), before, required || !before.failed && !before.isUp()), before)
		return false
	}
	if !t.mayStartAnew(m, before, now) {
		return false
	}

	t.notePredecessor(m, now)
	t.s.releaseLeftovers(t.cfg.DaemonCtx, []*proc{m})
	managedByMaster := t.cfg.Managed(m.namespec()) && !m.isReplica()
	watch, err := t.startAnew(m, func(info process.Info) bool { return info.State.IsRunning() || !managedByMaster })
	if watch == nil {
		t.fail(err)
		if m.stopRequested.Load() {
			t.recordSkipped(m.namespec(), LeftStopped)
		}
		return false
	}
	t.awaitTurn(t.monitor(m, watch, before, required), before)
	return true
}

// exemptFromRestart reports whether a release neither restarts nor monitors a process, and gives the reason.
func (t *Trial) exemptFromRestart(m *proc, now processState) (reason LeftReason, exempt bool) {
	switch {
	case !t.s.started.Load() && !now.info.State.IsRunning(): // The start of the daemon will use the new release.
		return "", true
	case isJob(m.spec):
		reason = LeftRunningJob
	case now.info.Disabled:
		reason = LeftDisabled
	case t.runsOnce(m.spec) && now.isUp():
		reason = LeftRunningTask
	case t.runsOnce(m.spec) && now.failed:
		return LeftEndedTask, true
	case !t.runsOnce(m.spec):
		return "", false
	}
	if now.info.PID == 0 {
		return "", true
	}
	return reason, true
}

// mayStartAnew reports whether the trial restarts or starts a process now. If not, it records why.
func (t *Trial) mayStartAnew(m *proc, before, now processState) bool {
	if !now.isUp() {
		starts, reason := t.startsWhenDown(m, before, now, false)
		t.recordSkipped(m.namespec(), reason)
		return starts
	}
	err := t.checkDependencies(m)
	if err != nil && t.cfg.Lenient {
		t.recordSkipped(m.namespec(), LeftNeedsStopped)
	} else {
		t.fail(err)
	}
	return err == nil
}
