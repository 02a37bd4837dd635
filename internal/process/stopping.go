package process

import (
	"fmt"
	"log/slog"
	"syscall"
	"time"
)

// aliveUntil returns the last time at which the child is known to have been alive. An exit event may arrive
// late.
func (s *step) aliveUntil(ev Event) time.Time {
	exit, _ := ev.(ChildExited)
	return s.now.Add(-min(exit.Ago, s.now.Sub(s.m.Start)))
}

// recordExit records that the child has exited. It returns the pid and a description of the exit.
func recordExit(s *step, ev Event) (pid int, how string) {
	pid = s.m.PID
	s.m.AwaitsTree = false
	s.m.PID, s.m.Stop, s.m.Phase = 0, s.aliveUntil(ev), NoPhase
	s.m.ExitStatus, how = ExitText(ev.(ChildExited).Status)
	s.m.Expected = s.spec.Expects(s.m.ExitStatus)
	s.m.ExitText = how
	s.m.ShellStatus = shellStatus(ev.(ChildExited).Status)
	if s.m.Killing && s.m.ExitStatus < 0 {
		s.m.ExitText += fmt.Sprintf(", as it did not end within %d s (stopwaitsecs)", s.spec.StopWaitSecs)
	}
	timedOut := s.m.Overtime && s.m.State == Running
	s.m.Overtime = false
	if timedOut {
		s.m.Killing = false
		s.m.Expected = false
		s.setSpawnErr(SpawnErrTimeLimit, s.timeLimitText())
		if s.spec.Expects(s.m.ExitStatus) {
			s.m.ExitStatus = -1 // A run that exceeded time_limit must not look successful.
		}
	}
	s.forgetProvenRollout()
	if s.m.AdoptedRules != nil {
		s.m.AdoptedRules = nil
		s.setSpec(s.specAfterAdopted)
	}
	if s.m.RunningHooks[PostStart] {
		s.emit(KillHook{Hook: PostStart})
	}
	// Mark post_stop as running before the exit is announced, so that observers know to wait for the hook.
	s.m.RunningHooks[PostStop] = s.spec.Hooks[PostStop] != ""
	return pid, how
}

func handleExit(s *step, ev Event) error {
	if ev.(ChildExited).IsFenced {
		return handleFenced(s, ev)
	}
	pid := s.m.PID
	enterExited(s, ev)
	if !s.m.Expected {
		s.reportCrash(pid, ev)
	}
	s.postStop(ev, s.m.Expected)
	return restartIfDue(s, ev)
}

// planRestart sets the time of the automatic restart that follows an exit, if there is one.
func (s *step) planRestart() {
	if s.m.State == Unknown || !s.spec.Restarts(s.m.ExitStatus) {
		s.m.RestartAt = time.Time{}
		return
	}
	s.m.RestartAt = s.now
	if s.spec.RestartDelay > 0 {
		if s.now.Sub(s.m.Start) >= s.spec.RestartDelayMax {
			s.m.Delay = 0
		}
		s.m.RestartAt = s.now.Add(s.nextRestartDelay())
	} else if s.now.Sub(s.m.Start) < quickRun {
		s.m.RestartAt = s.m.Start.Add(restartPause)
	}
}

// handleExitInUnknown handles the exit of a child that could not be signalled. The process is not restarted.
func handleExitInUnknown(s *step, ev Event) error {
	enterExited(s, ev)
	s.postStop(ev, s.m.Expected)
	return nil
}

func enterExited(s *step, ev Event) {
	pid, how := recordExit(s, ev)
	s.planRestart()
	s.m.Backoff = 0
	s.m.Killing = false
	level, verdict := slog.LevelInfo, "expected"
	if !s.m.Expected {
		if s.m.SpawnErr == "" {
			s.setSpawnErr(SpawnErrBadExit, fmt.Sprintf("Bad exit code %d", s.m.ExitStatus))
		}
		level = slog.LevelWarn
		verdict = "not expected"
	}
	s.changeState(Exited, pid)
	s.log(level, "exited: %s (%s; %s)", s.spec.Name, how, verdict)
}

func (s *step) reportCrash(pid int, ev Event) {
	s.emit(Crashed{Info: s.Info(), PID: pid, Status: ev.(ChildExited).Status})
}

func restartIfDue(s *step, ev Event) error {
	if s.isDue(s.m.RestartAt) {
		_ = startProcess(s, ev)
	}
	return nil
}

// nextRestartDelay doubles the restart delay, within restart_delay and restart_delay_max. It returns the delay
// with up to 10% jitter, so that programs that failed together do not restart together.
func (s *step) nextRestartDelay() time.Duration {
	s.m.Delay = min(2*s.m.Delay, s.spec.RestartDelayMax)
	s.m.Delay = max(s.m.Delay, s.spec.RestartDelay)
	const steps = 1000
	// The microseconds of the current time are random enough for jitter.
	shift := time.Duration(s.now.Nanosecond()/1000%(2*steps+1) - steps)
	return s.m.Delay + s.m.Delay*shift/(10*steps)
}

// countRestart counts an automatic restart and reports whether restart_limit allows it. If not, the process
// becomes FATAL.
func (s *step) countRestart() bool {
	limit := s.spec.RestartLimit
	if limit.Count == 0 {
		return true
	}
	counted := s.m.CountedRestarts[:0:0]
	for _, at := range s.m.CountedRestarts {
		if s.now.Sub(at) < limit.Within {
			counted = append(counted, at)
		}
	}
	s.m.CountedRestarts = counted
	if len(counted) < limit.Count {
		s.m.CountedRestarts = append(counted, s.now)
		return true
	}
	s.setSpawnErr(SpawnErrRestartLimit,
		fmt.Sprintf("restart_limit: restarted %d times within %v seconds", limit.Count, limit.Within.Seconds()))
	_ = enterFatal(s, nil)
	s.log(slog.LevelWarn, "gave up: %s entered FATAL state, %s", s.spec.Name, s.m.SpawnErr)
	return false
}

// cancelRestart cancels the pending automatic restart of an EXITED or FATAL process.
func cancelRestart(s *step, ev Event) error {
	request, _ := ev.(DoStop)
	hasFailed := s.m.State == Fatal || !s.m.Expected
	if hasFailed && request.For.IsUserRequest() && !request.PrecedesStart {
		s.m.IsStoppedAfterFailure = true
	}
	if s.AwaitsLink() {
		s.m.SpawnErrKind = SpawnErrOther
	}
	s.m.RestartAt = time.Time{}
	s.m.RetryAt = time.Time{}
	s.m.Restarts.Latest = [flappingRestarts]time.Time{}
	return ErrNotRunning
}

// stopAndStart stops the child gracefully and starts the process again after the child has exited.
func stopAndStart(s *step, ev Event) error {
	if s.m.PID == 0 {
		return nil
	}
	request := ev.(DoRestart)
	s.log(slog.LevelInfo, "restarting %s: %s", s.spec.Name, request.Why)
	s.stopChild(request.Hold, true)
	return nil
}

// startAfterStop queues a start for a process that is STOPPING. The start happens as soon as the child has
// exited.
func startAfterStop(s *step, ev Event) error {
	if err := s.checkStartAllowed(); err != nil {
		return err
	}
	// A direct start request replaces a queued start as a dependency, because only a direct start activates the
	// schedule.
	if request := ev.(DoStart); s.m.PendingStart == nil || !request.Needed {
		s.m.PendingStart = &request
	}
	s.m.StartAgain = true
	return nil
}

// cancelStartAfterStop handles a stop request for a process that is already STOPPING: it cancels any queued
// start.
func cancelStartAfterStop(s *step, _ Event) error {
	s.m.StartAgain = false
	s.m.PendingStart = nil
	return ErrNotRunning
}

func stop(s *step, ev Event) error {
	if s.m.PID == 0 {
		return cancelStart(s)
	}
	s.stopChild(ev.(DoStop).Hold, false)
	return nil
}

// stopChild begins to stop the child. If hold is true, it first waits for the dependent processes to stop. If
// again is true, the process is started again afterwards.
func (s *step) stopChild(hold, again bool) {
	s.m.StartAgain = again
	s.m.PendingStart = nil
	s.m.Hung = false
	// After a timeout, the stop sequence is already in progress, so only the state changes.
	if s.m.Overtime {
		s.m.Overtime = false
		s.changeState(Stopping, s.m.PID)
		return
	}
	s.m.KillAt = time.Time{}
	s.m.ReportAt = s.now.Add(reportPeriod)
	s.planStopDelay()
	s.planDrain()
	switch {
	case hold:
		s.m.Phase = AwaitDependents
		s.changeState(Stopping, s.m.PID)
	default:
		s.awaitClients()
	}
	s.logWaiting()
}

// cancelStart aborts a start that has not spawned a child yet.
func cancelStart(s *step) error {
	if s.m.RunningHooks[PreStart] {
		s.emit(KillHook{Hook: PreStart})
	}
	s.m.Phase = NoPhase
	s.m.Stop = s.now
	s.m.Backoff = 0
	s.changeState(Stopped, 0)
	s.log(slog.LevelInfo, "start of %s was cancelled", s.spec.Name)
	return nil
}

func handleDependentsStopped(s *step, _ Event) error {
	if s.m.Phase == AwaitDependents {
		s.awaitClients()
	}
	return nil
}

func (s *step) preStop() {
	if s.spec.Hooks[PreStop] == "" {
		s.signalStop()
		return
	}
	s.m.Phase = AwaitPreStop
	s.enterStopping()
	s.runHook(RunHook{Hook: PreStop})
}

// stopForTimeout stops a child that exceeded ready_timeout or time_limit. The state stays STARTING or RUNNING
// until the child exits, so that the exit counts as a failed start or a failed run.
func (s *step) stopForTimeout() {
	s.m.Overtime, s.m.KillAt, s.m.ReportAt = true, time.Time{}, s.now.Add(reportPeriod)
	s.preStop()
}

// enterStopping changes the state to STOPPING, unless the child is being stopped because of a timeout.
func (s *step) enterStopping() {
	if s.m.State != Stopping && !s.m.Overtime {
		s.changeState(Stopping, s.m.PID)
	}
}

// signalStop asks the child to exit: it runs stop_command if there is one, and otherwise sends stopsignal.
func (s *step) signalStop() {
	s.m.Phase = NoPhase
	s.m.KillAt = s.now.Add(Seconds(s.spec.StopWaitSecs))
	if s.spec.Hooks[StopCommand] != "" {
		s.enterStopping()
		s.runHook(RunHook{Hook: StopCommand})
		return
	}
	k := Kill{Signal: s.spec.StopSignal, Group: s.spec.StopAsGroup, Wake: true}
	s.logKill(k)
	s.enterStopping()
	s.emit(k)
}

// logWaiting logs that the daemon is waiting for the process to stop. It logs nothing during shutdown, when the
// daemon lists all such processes in one line.
func (s *step) logWaiting() {
	if !s.m.Held {
		s.log(slog.LevelInfo, "waiting for %s to stop", s.spec.Name)
	}
}

// kill logs a signal and sends it to the child.
func (s *step) kill(k Kill) {
	s.logKill(k)
	s.emit(k)
}

func (s *step) logKill(k Kill) {
	as := ""
	if k.Group {
		as = "process group "
	}
	s.log(slog.LevelDebug, "killing %s (pid %d) %swith signal %s", s.spec.Name, s.m.PID, as, SignalName(k.Signal))
}

// escalateStop sends SIGKILL repeatedly to a child that outlives stopwaitsecs, and periodically logs that the
// daemon is still waiting.
func escalateStop(s *step, _ Event) error {
	if s.m.Phase == AwaitClients {
		s.awaitClients()
		return nil
	}
	if s.isDue(s.m.KillAt) {
		s.m.Killing = true
		s.m.KillAt = s.now.Add(max(Seconds(s.spec.StopWaitSecs), minKillInterval))
		s.log(slog.LevelWarn, "killing '%s' (%d) with SIGKILL", s.spec.Name, s.m.PID)
		s.kill(Kill{Signal: syscall.SIGKILL, Group: s.spec.KillAsGroup})
	}
	if s.isDue(s.m.ReportAt) {
		s.m.ReportAt = s.now.Add(reportPeriod)
		s.logWaiting()
	}
	return nil
}

func enterStopped(s *step, ev Event) error {
	next, cause := s.nextStart()
	pid, how := recordExit(s, ev)
	s.m.Backoff = 0
	s.m.Killing = false
	s.changeState(Stopped, pid)
	level := slog.LevelInfo
	if !s.m.Expected {
		level = slog.LevelWarn
	}
	s.log(level, "stopped: %s (%s)", s.spec.Name, how)
	s.postStop(ev, true)
	if s.m.StartAgain {
		s.m.StartAgain = false
		s.m.PendingStart = nil
		s.cause = cause
		// An error means that starts are not allowed, so the process stays stopped.
		_ = startProcess(s, next)
	}
	return nil
}

// nextStart returns the event and the cause with which a STOPPING process will be started again.
func (s *step) nextStart() (Event, Cause) {
	switch {
	case s.m.PendingStart != nil:
		return *s.m.PendingStart, s.m.PendingStart.For
	case s.m.Hung:
		return NotAlive{}, s.m.Cause
	case s.m.AdoptedRules != nil && !s.m.Cause.Kind.IsAutomaticRestart():
		// For a child adopted from a killed daemon, the next start counts as this daemon's autostart.
		return DoAutoStart{}, s.m.Cause
	}
	return DoRestart{}, s.m.Cause
}

// stopRetrying stops a process in BACKOFF. Unlike Supervisor, it resets the retry count for the next start.
func stopRetrying(s *step, _ Event) error {
	s.log(slog.LevelDebug, "Attempted to kill %s, which is in BACKOFF state.", s.spec.Name)
	if s.m.Stop.Before(s.m.Start) {
		// No child was spawned, so the stop request determines the stop time.
		s.m.Stop = s.now
	}
	s.m.Backoff = 0
	s.changeState(Stopped, 0)
	return nil
}

func enterUnknown(s *step, ev Event) error {
	s.log(LevelCritical, "unknown problem killing %s (%d): %s", s.spec.Name, s.m.PID, ev.(SignalRefused).Reason)
	s.m.StartAgain = false
	s.m.PendingStart = nil
	s.changeState(Unknown, s.m.PID)
	return nil
}
