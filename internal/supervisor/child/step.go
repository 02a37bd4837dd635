package child

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"runtime/debug"
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"github.com/supvisors/supvisors/internal/process"
)

// step passes an event to the state machine and performs the resulting effects. It repeats this for the events
// that the effects produce, and then publishes the new state.
func (a *Actor) step(ev process.Event) error {
	a.machine.SetOwnership(a.ownership())
	if a.machine.Spec().Schedule != "" {
		if by := a.clock.DetectJump(time.Now()); by != 0 {
			_ = a.step(process.ClockSet{By: by})
		}
	}
	defer a.endAnnouncement()
	err := a.apply(ev)
	for len(a.pendingEvents) > 0 {
		ev = a.pendingEvents[0]
		a.pendingEvents = a.pendingEvents[1:]
		_ = a.apply(ev) // The machine never rejects the result of an effect.
	}
	a.pendingEvents = nil
	if a.machine.State() != process.Starting || a.machine.PID() != 0 {
		a.cancelLaunch()
		a.dropTakeoverCheck()
	}
	if a.machine.State() != process.Running {
		a.failParallelLaunch("the job stopped while the run was still waiting for its files to open")
	}
	a.endIdleRun()
	a.releaseIdleLease()
	a.renewClaim()
	a.recordPostStop()
	a.publishChanges()
	a.machine.AdvanceIdleJob()
	a.spec.Store(a.machine.Spec())
	a.updateChecks()
	a.publish(a.info())
	a.updateDrain()
	a.updatePageWait()
	return err
}

func (a *Actor) apply(ev process.Event) error {
	a.machine.SetNextSpec(a.NextSpec())
	effects, err := a.machine.Step(time.Now(), ev)
	a.spec.Store(a.machine.Spec())
	for _, e := range effects {
		// A hook command may query the daemon, so the current state must be published first.
		if _, ok := e.(process.RunHook); ok {
			a.publishCurrent(process.NeedsChecked{})
		}
		a.perform(e)
		switch e := e.(type) {
		case process.Changed:
			a.unpublished = append(a.unpublished, withLogs(e.Change.Info, a.machine.Spec()))
			if e.Change.Info.State == process.Running {
				a.counters.ups.Add(1)
			}
		case process.Spawn:
			a.counters.countSpawn(e)
		}
	}
	return err
}

// publishChanges publishes the states that the process has passed through. Notify and the activity log have
// already received them at this point.
func (a *Actor) publishChanges() {
	for _, info := range a.unpublished {
		a.publish(info)
	}
	a.unpublished = nil
}

// publishCurrent publishes all pending changes and the current state, with the dependencies that a start is
// waiting for.
func (a *Actor) publishCurrent(waiting process.NeedsChecked) {
	last := a.info()
	if waiting.Missing != "" {
		setWaiting := func(info *process.Info) {
			info.Waiting = waiting.Missing
			info.WaitKind = process.WaitForDependencies
			info.Awaited = waiting.Names
		}
		a.amendStarting(setWaiting)
		setWaiting(&last)
	}
	a.publishChanges()
	a.publish(last)
}

// amendStarting lets complete add details to the latest unpublished change, if that change is to STARTING.
func (a *Actor) amendStarting(complete func(*process.Info)) {
	if n := len(a.unpublished); n > 0 && a.unpublished[n-1].State == process.Starting {
		complete(&a.unpublished[n-1])
	}
}

// perform carries out one effect. It recovers from a panic in the effect or in a callback, so that the
// remaining effects still run.
func (a *Actor) perform(e process.Effect) {
	defer a.recoverPanic(e, func() {
		if _, ok := e.(process.Spawn); ok {
			a.pendingEvents = append(a.pendingEvents, process.ChildNotSpawned{Reason: "unknown error spawning '" +
				a.machine.Spec().Name + "'"})
		}
	})
	switch e := e.(type) {
	case process.Spawn:
		// A launch takes time, so earlier changes are published first. Otherwise dependents could start on the
		// strength of the exited child, and a stop of all processes could skip the new child.
		if len(a.unpublished) > 1 {
			a.publishChanges()
		}
		a.startLaunch()
	case process.SpawnParallel:
		a.launchParallel()
	case process.KillParallel:
		a.killParallel(a.parallel.find(e.PID), e.Kill)
	case process.PromoteParallel:
		a.promoteParallel(e.PID)
	case process.RunChanged:
		if a.cfg.RunChanged != nil {
			a.announce()
			e.Info = withLogs(e.Info, a.machine.Spec())
			a.cfg.RunChanged(e)
		}
	case process.CheckNeeds:
		a.pendingEvents = append(a.pendingEvents, a.checkDependenciesForStart())
	case process.ClaimLease:
		a.pendingEvents = append(a.pendingEvents, a.claimLease())
	case process.StartNeeds:
		if a.cfg.StartDependencies != nil {
			a.goAsync(a.cfg.StartDependencies)
		}
	case process.ClaimAddresses:
		a.claimAddresses(e.Addresses)
	case process.ReleaseAddresses:
		a.releaseAddresses()
	case process.RunHook:
		if e.Hook == process.StopCommand {
			a.recordDescendants()
			a.continueSuspended(a.machine.Spec().StopAsGroup)
		}
		a.runHook(e)
	case process.KillHook:
		a.killHook(e.Hook)
	case process.Kill:
		a.killErr = a.kill(e)
		if a.killErr != nil {
			a.pendingEvents = append(a.pendingEvents, process.SignalRefused{Reason: a.killErr.Error()})
		}
	case process.SetTimer:
		a.setTimer(e.At)
	case process.Changed:
		if a.cfg.Notify != nil {
			a.announce()
			e.Change.Info = withLogs(e.Change.Info, a.machine.Spec())
			a.cfg.Notify(e.Change)
		}
	case process.HealthChanged:
		if a.cfg.Health != nil {
			a.announce()
			a.cfg.Health(withLogs(e.Info, a.machine.Spec()))
		}
	case process.Crashed:
		a.reportCrash(e)
	case process.Log:
		a.cfg.Logger.Log(context.Background(), e.Level, e.Text)
	}
}

// recoverPanic, when deferred, logs a panic instead of letting it take down the daemon and all its programs.
// After a panic, it calls cleanup to repair the state.
func (a *Actor) recoverPanic(in any, cleanup func()) {
	if v := recover(); v != nil {
		a.cfg.Logger.Error("panic, please report it", "process", a.machine.Spec().Name, "in", fmt.Sprintf("%T", in),
			"panic", fmt.Sprint(v), "stack", string(debug.Stack()))
		cleanup()
	}
}

// setTimer schedules process.TimerFired for the given time and replaces any earlier timer. The zero time only
// cancels the timer.
func (a *Actor) setTimer(at time.Time) {
	if a.timer != nil {
		a.timer.Stop()
		a.timer = nil
	}
	if at.IsZero() {
		return
	}
	var timer *time.Timer
	timer = time.AfterFunc(time.Until(at), func() {
		_ = a.call(context.Background(), func() error {
			// A pending exit is handled first, so that a dead child neither becomes RUNNING nor exceeds a time
			// limit.
			if a.session.hasUnhandledExit() {
				a.handleIO()
			}
			// The timer fired just before it was stopped or replaced.
			if a.timer != timer {
				return nil
			}
			a.timer = nil
			return a.step(process.TimerFired{})
		})
	})
	a.timer = timer
}

// stepAndSignal applies an event that may send a signal. It returns the error of the state machine or of the
// kill call.
func (a *Actor) stepAndSignal(ev process.Event) error {
	a.killErr = nil
	if err := a.step(ev); err != nil {
		return err
	}
	return a.killErr
}

func (a *Actor) kill(k process.Kill) error {
	if a.survivors == nil && k.Signal == a.machine.Spec().StopSignal {
		a.recordDescendants()
	}
	err := a.sendSignal(k.Signal, k.Group)
	if errors.Is(err, ErrGone) || errors.Is(err, unix.ESRCH) {
		a.cfg.Logger.Debug("unable to signal " + a.machine.Spec().Name + ", it probably just exited on its own")
		return nil
	}
	if err != nil {
		return &SignalError{PID: a.machine.PID(), Signal: k.Signal, Err: err}
	}
	if a.survivors == nil && (k.Signal == syscall.SIGSTOP || k.Signal == syscall.SIGTSTP ||
		k.Signal == syscall.SIGCONT) {
		a.session.wasSuspended.Store(k.Signal != syscall.SIGCONT)
	}
	if k.Wake {
		a.continueSuspended(k.Group)
	}
	return nil
}

// continueSuspended sends SIGCONT to a suspended process, which otherwise could not act on its stop signal.
func (a *Actor) continueSuspended(group bool) {
	if a.survivors == nil {
		a.session.continueSuspended(group)
	} else {
		_ = a.sendSignal(syscall.SIGCONT, group) // An error means that the process has exited.
	}
}

// continueSuspended sends SIGCONT only if the child may be suspended, because programs can catch that signal.
func (s *session) continueSuspended(group bool) {
	if known, ok := s.child.(interface{ isSuspended() bool }); !ok || s.wasSuspended.Load() || known.isSuspended() {
		// An error means that the child has exited or that the daemon may not signal it.
		_ = s.child.Kill(syscall.SIGCONT, group)
	}
}

// sendSignal signals the child or its process group. The group can be signalled even after its leader has
// exited.
func (a *Actor) sendSignal(sig syscall.Signal, group bool) error {
	switch {
	case a.survivors == nil:
		return a.session.child.Kill(sig, group)
	case group, a.survivors.stop != nil:
		return a.killSurvivors(sig)
	}
	return ErrGone
}

func (a *Actor) info() process.Info {
	info := withLogs(a.machine.Info(), a.machine.Spec())
	info.WatchesMemoryMax = a.watchesMemoryMax()
	if a.launching != nil {
		info.Waiting = *a.launching.file.Load()
	}
	return info
}

// withLogs adds the paths of the log files, which the machine does not know.
func withLogs(info process.Info, spec *process.Spec) process.Info {
	info.StdoutLog = spec.Stdout.File
	info.StderrLog = spec.Stderr.File
	if spec.RedirectStderr {
		info.StderrLog = ""
	}
	return info
}

// reportExit reads the remaining output of the child and then reports its exit to the state machine.
func (a *Actor) reportExit(status syscall.WaitStatus) {
	exit := process.ChildExited{Status: status, Why: a.session.finish(), IsFenced: a.wasFenced(status)}
	a.reportReadyLine()
	// Ago is omitted during a stop, which lasts until the descendants have exited too. The exit time is also
	// unknown if the child was reaped before an in-place upgrade.
	if at := a.session.exitedAt; !a.machine.IsStopping() && !at.IsZero() {
		exit.Ago = time.Since(at)
	}
	_ = a.step(exit)
	a.closeIdleLogs()
}

func (a *Actor) goAsync(f func()) { a.cfg.Spawner.Go(f) }

// shutdown releases all resources of the actor. The mailbox calls it once, after Close.
func (a *Actor) shutdown() {
	a.setTimer(time.Time{})
	if a.activeCheck != nil {
		a.activeCheck.task.Stop()
	}
	if a.drain != nil {
		a.drain.cancel()
	}
	a.endPageWait()
	a.updateWatchdog(false)
	a.notify.close()
	a.cancelLaunch()
	a.closeParallel()
	a.closeTakeoverCheck()
	// The process that replaces this one must not run alongside the child of an abandoned start.
	if a.abandoned != nil {
		select {
		case <-a.abandoned.gone:
		case <-time.After(killTimeout):
		}
	}
	a.killSurvivorsAndWait()
	a.session.close()
	for kind, h := range a.hooks {
		if h != nil {
			a.killHook(process.Hook(kind))
			h.timer.Stop()
			h.close()
			h.ownLogs.close()
		}
	}
	for _, gone := range a.abandonedHooks {
		// An upgraded daemon would not know about the abandoned hook command and could not kill it.
		if gone != nil {
			select {
			case <-gone:
			case <-time.After(killTimeout):
			}
		}
	}
	if !a.frozen {
		a.endRun()
	}
	if !a.frozen && a.machine.PID() == 0 {
		a.releaseLease()
	}
	a.closeAddresses()
	a.closeLogs()
}

// isDebugging reports whether the activity log is at debug level, where it includes the output of children.
func (a *Actor) isDebugging() bool {
	return a.cfg.Logger.Enabled(context.Background(), slog.LevelDebug)
}
