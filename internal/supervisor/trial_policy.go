package supervisor

import (
	"context"
	"fmt"
	"slices"

	"github.com/supvisors/supvisors/internal/caller"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/process/needs"
	"github.com/supvisors/supvisors/internal/supervisor/child"
)

// This file has the rules that releases and sets share: which processes a Trial starts, and how it judges them.

// processState is what a Trial knows about a process at one moment. The zero value stands for a process that does
// not exist.
type processState struct {
	exists  bool
	info    process.Info
	spawns  uint64 // attempts to spawn a child so far
	stopped bool   // the last request for the process was a stop
	failed  bool   // it is down, although no request has stopped it and it is not meant to end
}

func (s *Supervisor) readState(m *managed) processState {
	state := processState{exists: true, spawns: m.Counts().Starts, info: m.Info()}
	info := &state.info
	state.stopped = s.isStoppedOnRequest(m, info)
	state.failed = !state.stopped && (hasFailed(info) ||
		info.State == process.Exited && (m.isService.Load() || info.ComesBack(m.spec)) ||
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
func (s *Supervisor) isStoppedOnRequest(m *managed, info *process.Info) bool {
	if isJob(m.spec) {
		return s.jobs.get(m.namespec().String()).Stopped
	}
	if info.State.IsRunning() {
		return false
	}
	if wish, asked := s.asked(m.spec); m.stopRequested.Load() || asked && !wish.Run && !info.Again {
		return true
	}
	// After an upgrade in place from a release that did not record stops, only the state tells.
	return info.State == process.Stopped && !info.Again && !info.Start.IsZero() && m.due.Load() == nil &&
		info.Cause.Kind != caller.ReasonNotAlive && info.Cause.By.Rollout == ""
}

// isUp reports whether the process runs on this node, or is on its way there.
func (p processState) isUp() bool { return p.info.State.IsRunning() || p.info.Again && !p.stopped }

// isWorking reports whether the process is up and shows no sign of failed starts.
func (p processState) isWorking() bool {
	return p.isUp() && p.info.Backoff == 0 && p.info.Culprit == ""
}

// isStandby reports whether the process waits for a lease or an address, which another node may keep for good.
func (p processState) isStandby() bool {
	return p.info.State == process.Starting && p.info.Needy && p.info.WaitKind != process.WaitForDependencies
}

func isJob(spec *process.Spec) bool { return spec.Schedule != "" }

// shouldRun reports whether the configuration wants a process to run without a request.
func shouldRun(spec *process.Spec) bool {
	return spec.Autostart || spec.Autorestart == process.RestartAlways
}

// isManualTask reports whether a process runs only when a user starts it.
func (t *Trial) isManualTask(spec *process.Spec) bool {
	return !shouldRun(spec) && !isJob(spec) && !t.cfg.Sequenced(spec.Namespec())
}

// runsOnce reports whether a process is a manual task that must not be repeated even if it is interrupted.
func (t *Trial) runsOnce(spec *process.Spec) bool {
	return t.isManualTask(spec) && spec.Autorestart == process.RestartNever
}

// isOneShot reports whether the configuration says that a process is meant to exit.
func (t *Trial) isOneShot(m *managed) bool {
	if isJob(m.spec) || t.cfg.OneShot(m.namespec()) {
		return true
	}
	p, i, active := t.s.planned(m)
	return active && slices.ContainsFunc(p.Users(i), func(e needs.Edge) bool { return e.Exited })
}

// mayExit reports whether an expected exit of a process is no failure. A process that did not run before may also
// exit if it has the usual options of a one-shot program.
func (t *Trial) mayExit(m *managed, ran bool) bool {
	restart := m.spec.Autorestart
	return t.isOneShot(m) ||
		!ran && (restart == process.RestartNever || restart == process.RestartUnexpected && m.spec.StartSecs == 0)
}

// startsWhenDown reports whether the trial starts a process that is down at its turn, or else why it does not.
// configured says whether the change itself calls for a start, as it does for a new process with autostart.
func (t *Trial) startsWhenDown(m *managed, before, now processState, configured bool) (bool, LeftReason) {
	name, spec := m.namespec(), m.spec
	finished := now.info.State == process.Exited && now.info.Expected && t.isOneShot(m)
	ran := !finished && !t.runsOnce(spec) && (t.cfg.Ran[name] || before.isWorking() && !t.isManualTask(spec))
	wanted := ran && !isJob(spec) || configured || now.failed && shouldRun(spec) && !isJob(spec)
	switch {
	case now.stopped && (before.isUp() || !t.cfg.Managed(name) && (wanted || shouldRun(spec))):
		return false, LeftStopped
	case now.stopped, t.cfg.Managed(name), m.Info().Disabled:
		return false, ""
	case !wanted && now.failed && t.isManualTask(spec):
		return false, LeftEndedTask
	case !wanted:
		return false, ""
	case t.cfg.Drained && !ran:
		return false, LeftDrained
	case t.stoppedDependency(m) != nil:
		return false, LeftNeedsStopped
	}
	return true, ""
}

// stoppedDependency returns a process that a start of m would start too, although it has to stay down, or nil.
func (t *Trial) stoppedDependency(m *managed) *managed {
	p, i, active := t.s.planned(m)
	if !active {
		return nil
	}
	for _, needed := range p.ToStart(i, t.s.statuses(p)) {
		dependency := p.procs[needed]
		if t.s.readState(dependency).stopped || t.cfg.Drained && !t.cfg.Ran[dependency.namespec()] {
			return dependency
		}
	}
	return nil
}

// checkDependencies returns an error if a running process could not start again after a stop.
func (t *Trial) checkDependencies(m *managed) error {
	dependency := t.stoppedDependency(m)
	if dependency == nil {
		return nil
	}
	return fmt.Errorf("%s cannot be restarted, because it depends on %s, which is stopped. Start %[2]s, or stop %[1]s",
		m.namespec(), dependency.namespec())
}

// startAnew starts a process and its dependencies, and restarts the process if it is up. See child.Actor.StartAnew for
// wanted and the results. A process that a request has stopped meanwhile is not started.
func (t *Trial) startAnew(m *managed, wanted func(process.Info) bool) (steps *child.Watch, err error) {
	ctx := child.WithPatience(t.cfg.Whole, visitTime)
	start := func(hold bool) error {
		steps, err = m.StartAnew(ctx, hold, func(info process.Info) bool {
			return (info.State.IsRunning() || !m.stopRequested.Load()) && wanted(info)
		})
		if err == nil && steps == nil {
			return process.ErrNotRunning // The dependents keep running.
		}
		return err
	}
	t.startDependencies(ctx, m)
	if m.PID() == 0 {
		_ = start(false) // The results hold the error.
	} else {
		_ = t.s.stopWithUsers(ctx, m, start)
	}
	if err != nil {
		return nil, fmt.Errorf("%s cannot be started: %w", m.namespec(), err)
	}
	return steps, nil
}

// startDependencies starts the processes that m needs and that are down, unless the Master starts them.
func (t *Trial) startDependencies(ctx context.Context, m *managed) {
	p, i, active := t.s.planned(m)
	if !active || t.stoppedDependency(m) != nil {
		return
	}
	for _, needed := range p.ToStart(i, t.s.statuses(p)) {
		if dependency := p.procs[needed]; !t.cfg.Managed(dependency.namespec()) {
			_ = dependency.StartNeeded(ctx) // A failure shows in the state of m.
		}
	}
}

// judge records that a process starts with the new version, and watches it. required makes a failure count although
// the process did not work before. judge returns nil if the process is not watched.
func (t *Trial) judge(m *managed, steps *child.Watch, before processState, required bool) *watcher {
	name := m.namespec()
	t.recordStart(name, before.isUp() && !before.failed)
	ran := t.cfg.Ran[name] || before.isWorking()
	if t.cfg.Lenient && !t.cfg.Ran[name] || before.isStandby() && !t.cfg.Ran[name] || t.hasHandled(name) {
		return nil
	}
	hadFinished := before.info.State == process.Exited && !before.failed && !ran
	return t.watch(m, steps, criteria{tolerated: !ran && !required, mayExit: hadFinished || t.mayExit(m, ran)})
}

// awaitTurn waits until the trial may go on to the next process. A process that served before has to be good again,
// so that a broken version takes down one process at most.
func (t *Trial) awaitTurn(w *watcher, before processState) {
	if w == nil || w.tolerated {
		return
	}
	t.await(t.ctx, func() bool {
		return !w.isPending() || w.phase == phaseChecking && (t.cfg.Lenient || !before.isWorking())
	})
}

// restartedAlong returns the processes that restart_with restarts when m is stopped, and that have a child.
func (s *Supervisor) restartedAlong(m *managed) (users []*managed) {
	p, i, active := s.planned(m)
	if !active || m.PID() == 0 {
		return nil
	}
	for _, user := range slices.Backward(p.along(i)) {
		if p.procs[user].PID() != 0 {
			users = append(users, p.procs[user])
		}
	}
	return users
}

// judgeUsers watches processes that are not part of the change, but that restart_with has restarted because of it.
func (t *Trial) judgeUsers(users []*managed, before map[process.Namespec]processState) {
	for _, m := range users {
		if !isJob(m.spec) && !t.runsOnce(m.spec) {
			t.judge(m, m.Watch(), before[m.namespec()], false)
		}
	}
}
