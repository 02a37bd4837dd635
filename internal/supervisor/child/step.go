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

// step gives the machine an event and carries out what it answers, until there is nothing left to do.
func (a *Actor) step(ev process.Event) error {
	a.machine.SetOwnership(a.ownership())
	if a.machine.Spec().Schedule != "" {
		if by := a.clock.Set(time.Now()); by != 0 {
			_ = a.step(process.ClockSet{By: by})
		}
	}
	err := a.apply(ev)
	for len(a.follow) > 0 {
		ev = a.follow[0]
		a.follow = a.follow[1:]
		_ = a.apply(ev) // answers are never refused
	}
	a.follow = nil
	if a.machine.State() != process.Starting || a.machine.PID() != 0 {
		a.callOff()
		a.dropTakeoverCheck()
	}
	if a.machine.State() != process.Running {
		a.failParallelLaunch("the job has stopped before the files of the run answered")
	}
	a.endIdleRun()
	a.releaseIdleLease()
	a.renewClaim()
	a.recordPostStop()
	a.showChanges()
	a.tend()
	a.publish(a.info())
	return err
}

func (a *Actor) apply(ev process.Event) error {
	effects, err := a.machine.Step(time.Now(), ev)
	for _, e := range effects {
		if _, ok := e.(process.RunHook); ok { // the command must see the state of now
			a.show(process.NeedsChecked{})
		}
		a.perform(e)
		switch e := e.(type) {
		case process.Changed:
			a.unseen = append(a.unseen, withLogs(e.Change.Info, a.machine.Spec()))
			if e.Change.Info.State == process.Running {
				a.counted.ups.Add(1)
			}
		case process.Spawn:
			a.counted.spawning(e)
		}
	}
	return err
}

// showChanges publishes the states that the process has gone through: who waits for one finds it told and logged.
func (a *Actor) showChanges() {
	for _, info := range a.unseen {
		a.publish(info)
	}
	a.unseen = nil
}

// show publishes all up to now, with what a start waits for.
func (a *Actor) show(waiting process.NeedsChecked) {
	last := a.info()
	if waiting.Missing != "" {
		setWaiting := func(info *process.Info) {
			info.Waiting = waiting.Missing
			info.WaitKind = process.WaitForDependencies
			info.Awaited = waiting.Names
		}
		a.began(setWaiting)
		setWaiting(&last)
	}
	a.showChanges()
	a.publish(last)
}

// began completes a start that nobody has seen yet.
func (a *Actor) began(complete func(*process.Info)) {
	if n := len(a.unseen); n > 0 && a.unseen[n-1].State == process.Starting {
		complete(&a.unseen[n-1])
	}
}

// perform carries out one effect. A fault in it, or in those who are told, must not keep the others from it.
func (a *Actor) perform(e process.Effect) {
	defer a.recovered(e, func() {
		if _, ok := e.(process.Spawn); ok {
			a.follow = append(a.follow, process.ChildNotSpawned{Reason: "unknown error spawning '" +
				a.machine.Spec().Name + "'"})
		}
	})
	switch e := e.(type) {
	case process.Spawn:
		if len(a.unseen) > 1 { // a launch takes its time: processes that need the last child must not start, nor a stop of all pass over the next one
			a.showChanges()
		}
		a.launch()
	case process.SpawnParallel:
		a.launchParallel()
	case process.KillParallel:
		a.killParallel(a.parallel.find(e.PID), e.Kill)
	case process.PromoteParallel:
		a.promoteParallel(e.PID)
	case process.RunChanged:
		if a.cfg.RunChanged != nil {
			e.Info = withLogs(e.Info, a.machine.Spec())
			a.cfg.RunChanged(e)
		}
	case process.CheckNeeds:
		a.follow = append(a.follow, a.checkNeeds())
	case process.ClaimLease:
		a.follow = append(a.follow, a.claimLease())
	case process.StartNeeds:
		if a.cfg.StartNeeds != nil {
			a.employ(a.cfg.StartNeeds)
		}
	case process.ClaimAddresses:
		a.claimAddresses(e.Addresses)
	case process.ReleaseAddresses:
		a.releaseAddresses()
	case process.RunHook:
		if e.Hook == process.StopCommand {
			a.seeTree()
			a.wake(a.machine.Spec().StopAsGroup)
		}
		a.runHook(e)
	case process.KillHook:
		a.killHook(e.Hook)
	case process.Kill:
		a.killErr = a.kill(e)
		if a.killErr != nil {
			a.follow = append(a.follow, process.SignalRefused{Reason: a.killErr.Error()})
		}
	case process.SetTimer:
		a.setTimer(e.At)
	case process.Changed:
		if a.cfg.Notify != nil {
			e.Change.Info = withLogs(e.Change.Info, a.machine.Spec())
			a.cfg.Notify(e.Change)
		}
	case process.HealthChanged:
		if a.cfg.Health != nil {
			a.cfg.Health(withLogs(e.Info, a.machine.Spec()))
		}
	case process.Crashed:
		a.crashed(e)
	case process.Log:
		a.cfg.Logger.Log(context.Background(), e.Level, e.Text)
	}
}

// recovered is deferred by what may have a fault: it ends that alone, and not the daemon with all its programs. then sets right what is left.
func (a *Actor) recovered(in any, then func()) {
	if v := recover(); v != nil {
		a.cfg.Logger.Error("panic, please report it", "process", a.machine.Spec().Name, "in", fmt.Sprintf("%T", in),
			"panic", fmt.Sprint(v), "stack", string(debug.Stack()))
		then()
	}
}

// setTimer has the machine told when that time has come, in place of any time before; zero stands for never.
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
		_ = a.ask(context.Background(), func() error {
			if a.session.hasUnseenExit() { // A child that has exited neither stays up nor exceeds a time limit.
				a.service()
			}
			if a.timer != timer { // it went off when it was about to be stopped
				return nil
			}
			a.timer = nil
			return a.step(process.TimerFired{})
		})
	})
	a.timer = timer
}

// signalling applies a wish that may send a signal and returns the refusal, be it that of the machine or of the kernel.
func (a *Actor) signalling(ev process.Event) error {
	a.killErr = nil
	if err := a.step(ev); err != nil {
		return err
	}
	return a.killErr
}

func (a *Actor) kill(k process.Kill) error {
	if a.rest == nil && k.Signal == a.machine.Spec().StopSignal {
		a.seeTree()
	}
	err := a.send(k.Signal, k.Group)
	if errors.Is(err, ErrGone) || errors.Is(err, unix.ESRCH) {
		a.cfg.Logger.Debug("unable to signal " + a.machine.Spec().Name + ", it probably just exited on its own")
		return nil
	}
	if err != nil {
		return &SignalError{PID: a.machine.PID(), Signal: k.Signal, Err: err}
	}
	if a.rest == nil && (k.Signal == syscall.SIGSTOP || k.Signal == syscall.SIGTSTP || k.Signal == syscall.SIGCONT) {
		a.session.halted.Store(k.Signal != syscall.SIGCONT)
	}
	if k.Wake {
		a.wake(k.Group)
	}
	return nil
}

// wake has a process go on that was suspended: it could not end as it is told to.
func (a *Actor) wake(group bool) {
	if a.rest == nil {
		a.session.wake(group)
	} else {
		_ = a.send(syscall.SIGCONT, group) // an error means that it has ended
	}
}

// wake sends SIGCONT to a child that is suspended, and to no other: a program may catch it.
func (s *session) wake(group bool) {
	if known, ok := s.child.(interface{ suspended() bool }); !ok || s.halted.Load() || known.suspended() {
		_ = s.child.Kill(syscall.SIGCONT, group) // an error means that it has ended, or may not be signalled at all
	}
}

// send signals the child, or its process group, of which the leader may have ended.
func (a *Actor) send(sig syscall.Signal, group bool) error {
	switch {
	case a.rest == nil:
		return a.session.child.Kill(sig, group)
	case group:
		return a.killSurvivors(sig)
	}
	return ErrGone
}

func (a *Actor) info() process.Info {
	info := withLogs(a.machine.Info(), a.machine.Spec())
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

// ended tells the end of the process: what it left in its pipes comes first.
func (a *Actor) ended(status syscall.WaitStatus) {
	exit := process.ChildExited{Status: status, Why: a.session.ended()}
	a.lookForReady()
	// A stop lasts until the descendants have ended too. The time is unknown if an earlier image has reaped the child.
	if at := a.session.exitedAt; !a.machine.Ending() && !at.IsZero() {
		exit.Ago = time.Since(at)
	}
	_ = a.step(exit)
	a.closeIdleLogs()
}

func (a *Actor) employ(f func()) { a.cfg.Spawner.Go(f) }

// shut lets go of everything.
func (a *Actor) shut() {
	a.setTimer(time.Time{})
	if a.asking != nil {
		a.asking.task.Stop()
	}
	a.watch(false)
	a.notify.close()
	a.callOff()
	a.closeParallel()
	a.closeTakeoverCheck()
	if a.abandoned != nil { // what comes in place of this process must not run beside its child
		select {
		case <-a.abandoned.gone:
		case <-time.After(killTime):
		}
	}
	a.endSurvivors()
	a.session.close()
	for kind, h := range a.hooks {
		if h != nil {
			a.killHook(process.Hook(kind))
			h.timer.Stop()
			h.close()
			h.own.close()
		}
	}
	for _, gone := range a.givenUp {
		if gone != nil { // the next image does not know the command, and could not end it
			select {
			case <-gone:
			case <-time.After(killTime):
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

// debugging reports whether the activity log wants the output of children.
func (a *Actor) debugging() bool {
	return a.cfg.Logger.Enabled(context.Background(), slog.LevelDebug)
}
