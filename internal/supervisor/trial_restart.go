package supervisor

import (
	"slices"

	"github.com/supvisors/supvisors/internal/process"
)

// Restart gives the wanted processes a new release, each after those that it depends on. It restarts the processes
// that are up, and starts those that have failed although they should run. If first is true, there was no release
// before, so the processes with autostart have to be good although they were not.
func (t *Trial) Restart(wanted func(*process.Spec) bool, first bool) {
	t.takeTurns(wanted, func(m *managed, before processState) bool {
		return t.restartProcess(m, before, first && m.spec.Autostart)
	})
}

// takeTurns calls restart for the wanted processes, each after those that it depends on. restart gets the state that
// the process had before the first turn, and reports whether it has started the process.
func (t *Trial) takeTurns(wanted func(*process.Spec) bool, restart func(m *managed, before processState) bool) {
	before := t.s.readStates()
	list := slices.DeleteFunc(t.s.current.Load().all(), func(m *managed) bool { return !wanted(m.spec) })
	for _, listed := range t.s.dependenciesFirst(list) {
		if listed.PID() != 0 && !isJob(listed.spec) {
			t.cfg.Unlocked(t.ctx, listed.spec.Group)
		}
		if t.ctx.Err() != nil {
			return
		}
		m, err := t.s.current.Load().find(listed.namespec()) // An update may have replaced or removed the process.
		if err != nil {
			continue
		}
		others := slices.DeleteFunc(t.s.restartedAlong(m), func(user *managed) bool { return wanted(user.spec) })
		if restart(m, before[m.namespec()]) {
			t.judgeUsers(others, before)
		}
	}
}

// restartProcess takes the turn of one process, and reports whether the trial has started the process.
func (t *Trial) restartProcess(m *managed, before processState, required bool) bool {
	now := t.s.readState(m)
	if reason, exempt := t.exemptFromRestart(m, now); exempt {
		t.recordLeft(m.namespec(), reason)
		return false
	}
	// The process may have been restarted since the release changed, or still wait for its spawn.
	waits := now.info.Again || now.info.State == process.Starting && now.info.Needy
	if !now.stopped && (waits || now.spawns > before.spawns) {
		t.awaitTurn(t.judge(m, m.Watch(), before, required || !before.failed && !before.isUp()), before)
		return false
	}
	if !t.mayStartAnew(m, before, now) {
		return false
	}

	t.s.releaseLeft(t.cfg.Whole, []*managed{m})
	managedByMaster := t.cfg.Managed(m.namespec())
	steps, err := t.startAnew(m, func(info process.Info) bool { return info.State.IsRunning() || !managedByMaster })
	if steps == nil {
		t.fail(err)
		if m.stopRequested.Load() {
			t.recordLeft(m.namespec(), LeftStopped)
		}
		return false
	}
	t.awaitTurn(t.judge(m, steps, before, required), before)
	return true
}

// exemptFromRestart reports whether a release neither restarts nor judges a process, and why.
func (t *Trial) exemptFromRestart(m *managed, now processState) (reason LeftReason, exempt bool) {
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
func (t *Trial) mayStartAnew(m *managed, before, now processState) bool {
	if !now.isUp() {
		starts, reason := t.startsWhenDown(m, before, now, false)
		t.recordLeft(m.namespec(), reason)
		return starts
	}
	err := t.checkDependencies(m)
	if err != nil && t.cfg.Lenient {
		t.recordLeft(m.namespec(), LeftNeedsStopped)
	} else {
		t.fail(err)
	}
	return err == nil
}
