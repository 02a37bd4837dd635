package process

import (
	"fmt"
	"log/slog"
	"syscall"
	"time"
)

// aliveUntil returns the last moment at which the child is known to have lived. The news of an exit may come late.
func (s *step) aliveUntil(ev Event) time.Time {
	exit, _ := ev.(ChildExited)
	return s.now.Add(-min(exit.Ago, s.now.Sub(s.m.Start)))
}

// leave notes that the child is gone and returns its pid and how it ended.
func leave(s *step, ev Event) (pid int, how string) {
	pid = s.m.PID
	s.m.PID, s.m.Stop, s.m.Phase = 0, s.aliveUntil(ev), NoPhase
	s.m.ExitStatus, how = ExitText(ev.(ChildExited).Status)
	s.m.Expected = s.spec.Expects(s.m.ExitStatus)
	s.m.How = how
	s.m.ShellStatus = shellStatus(ev.(ChildExited).Status)
	if s.m.Killing && s.m.ExitStatus < 0 {
		s.m.How += fmt.Sprintf(", as it did not end within %d s (stopwaitsecs)", s.spec.StopWaitSecs)
	}
	late := s.m.Overtime && s.m.State == Running
	s.m.Overtime = false
	if late {
		s.m.Killing = false
		s.m.Expected = false
		s.setSpawnErr(SpawnErrTimeLimit, s.timeLimitText())
		if s.spec.Expects(s.m.ExitStatus) {
			s.m.ExitStatus = -1 // that is no success
		}
	}
	s.forgetProvenRollout()
	if s.m.Left != nil {
		s.m.Left = nil
		s.use(s.next)
	}
	if s.m.Commands[PostStart] {
		s.do(KillHook{PostStart})
	}
	s.m.Commands[PostStop] = s.spec.Hooks[PostStop] != "" // before anybody sees the end
	return pid, how
}

func exited(s *step, ev Event) error {
	pid := s.m.PID
	ended(s, ev)
	if !s.m.Expected {
		s.crashed(pid, ev)
	}
	s.postStop(ev, s.m.Expected)
	if !s.spec.Restarts(s.m.ExitStatus) {
		return nil
	}
	s.m.RestartAt = s.now
	if s.spec.RestartDelay > 0 {
		if s.now.Sub(s.m.Start) >= s.spec.RestartDelayMax {
			s.m.Delay = 0
		}
		s.m.RestartAt = s.now.Add(s.delay())
	} else if s.now.Sub(s.m.Start) < quickRun {
		s.m.RestartAt = s.m.Start.Add(restartPause)
	}
	return restart(s, ev)
}

// exitedUnknown ends the life of a child whose stop went wrong; it is not started again.
func exitedUnknown(s *step, ev Event) error {
	ended(s, ev)
	s.postStop(ev, s.m.Expected)
	return nil
}

func ended(s *step, ev Event) {
	pid, how := leave(s, ev)
	s.m.RestartAt = time.Time{}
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
	s.change(Exited, pid)
	s.log(level, "exited: %s (%s; %s)", s.spec.Name, how, verdict)
}

func (s *step) crashed(pid int, ev Event) {
	s.do(Crashed{Info: s.Info(), PID: pid, Status: ev.(ChildExited).Status})
}

func restart(s *step, ev Event) error {
	if s.due(s.m.RestartAt) {
		_ = begin(s, ev)
	}
	return nil
}

// delay returns the time until the next automatic restart with restart_delay: twice the one before, up to restart_delay_max, give or take a tenth, so
// that programs that have failed together do not come back together.
func (s *step) delay() time.Duration {
	s.m.Delay = min(2*s.m.Delay, s.spec.RestartDelayMax)
	s.m.Delay = max(s.m.Delay, s.spec.RestartDelay)
	const steps = 1000
	shift := time.Duration(s.now.Nanosecond()/1000%(2*steps+1) - steps) // chance enough
	return s.m.Delay + s.m.Delay*shift/(10*steps)
}

// mayRestart counts an automatic restart. One that restart_limit does not allow makes the process FATAL.
func (s *step) mayRestart() bool {
	limit := s.spec.RestartLimit
	if limit.Count == 0 {
		return true
	}
	counted := s.m.Counted[:0:0]
	for _, at := range s.m.Counted {
		if s.now.Sub(at) < limit.Within {
			counted = append(counted, at)
		}
	}
	s.m.Counted = counted
	if len(counted) < limit.Count {
		s.m.Counted = append(counted, s.now)
		return true
	}
	s.setSpawnErr(SpawnErrRestartLimit,
		fmt.Sprintf("restart_limit: restarted %d times within %v seconds", limit.Count, limit.Within.Seconds()))
	_ = fail(s, nil)
	s.log(slog.LevelWarn, "gave up: %s entered FATAL state, %s", s.spec.Name, s.m.SpawnErr)
	return false
}

// stayDown calls off the restart that a process is waiting for.
func stayDown(s *step, _ Event) error {
	if s.AwaitsLink() {
		s.m.SpawnErrKind = SpawnErrOther
	}
	s.m.RestartAt = time.Time{}
	s.m.RetryAt = time.Time{}
	s.m.Restarts.Latest = [flappingRestarts]time.Time{}
	return ErrNotRunning
}

// stopAndStart stops a child as if somebody had asked for it, and has the process started again when it has ended.
func stopAndStart(s *step, ev Event) error {
	if s.m.PID == 0 {
		return nil
	}
	wish := ev.(DoRestart)
	s.log(slog.LevelInfo, "restarting %s: %s", s.spec.Name, wish.Why)
	s.stopChild(wish.Hold, true)
	return nil
}

// startAfterStop has a process started that is being stopped, as soon as it has ended.
func startAfterStop(s *step, ev Event) error {
	if err := s.forbidden(); err != nil {
		return err
	}
	if wish := ev.(DoStart); s.m.Wish == nil || !wish.Needed { // a start by a user begins the schedule, too
		s.m.Wish = &wish
	}
	s.m.Again = true
	return nil
}

// stayStopped is a stop of a process that stops already. It may not come back then.
func stayStopped(s *step, _ Event) error {
	s.m.Again = false
	s.m.Wish = nil
	return ErrNotRunning
}

func stop(s *step, ev Event) error {
	if s.m.PID == 0 {
		return callOff(s)
	}
	s.stopChild(ev.(DoStop).Hold, false)
	return nil
}

// stopChild begins the stop of the child. With hold, it first waits for the processes that need it; with again, a start follows.
func (s *step) stopChild(hold, again bool) {
	s.m.Again = again
	s.m.Wish = nil
	s.m.Hung = false
	if s.m.Overtime { // it has been told
		s.m.Overtime = false
		s.change(Stopping, s.m.PID)
		return
	}
	s.m.KillAt = time.Time{}
	s.m.ReportAt = s.now.Add(reportPeriod)
	switch {
	case hold:
		s.m.Phase = AwaitUsers
		s.change(Stopping, s.m.PID)
	default:
		s.preStop()
	}
	s.logWaiting()
}

// callOff ends a start that has no child yet.
func callOff(s *step) error {
	if s.m.Commands[PreStart] {
		s.do(KillHook{PreStart})
	}
	s.m.Phase = NoPhase
	s.m.Stop = s.now
	s.m.Backoff = 0
	s.change(Stopped, 0)
	s.log(slog.LevelInfo, "start of %s was called off", s.spec.Name)
	return nil
}

func usersStopped(s *step, _ Event) error {
	if s.m.Phase == AwaitUsers {
		s.preStop()
	}
	return nil
}

func (s *step) preStop() {
	if s.spec.Hooks[PreStop] == "" {
		s.signalStop()
		return
	}
	s.m.Phase = AwaitPreStop
	s.stopping()
	s.run(RunHook{Hook: PreStop})
}

// endOvertime stops a child that took too long, as a start or as a run. The state stays as it is to its end, which is then that of a start or of a run.
func (s *step) endOvertime() {
	s.m.Overtime, s.m.KillAt, s.m.ReportAt = true, time.Time{}, s.now.Add(reportPeriod)
	s.preStop()
}

// stopping enters STOPPING if that was not done.
func (s *step) stopping() {
	if s.m.State != Stopping && !s.m.Overtime {
		s.change(Stopping, s.m.PID)
	}
}

// signalStop tells the child to end: by stop_command, else by stopsignal.
func (s *step) signalStop() {
	s.m.Phase = NoPhase
	s.m.KillAt = s.now.Add(Seconds(s.spec.StopWaitSecs))
	if s.spec.Hooks[StopCommand] != "" {
		s.stopping()
		s.run(RunHook{Hook: StopCommand})
		return
	}
	k := Kill{Signal: s.spec.StopSignal, Group: s.spec.StopAsGroup, Wake: true}
	s.logKill(k)
	s.stopping()
	s.do(k)
}

// logWaiting is silent about a process that is not to come back: who shuts down tells of all in one line.
func (s *step) logWaiting() {
	if !s.m.Held {
		s.log(slog.LevelInfo, "waiting for %s to stop", s.spec.Name)
	}
}

// kill signals the child, and says so.
func (s *step) kill(k Kill) {
	s.logKill(k)
	s.do(k)
}

func (s *step) logKill(k Kill) {
	as := ""
	if k.Group {
		as = "process group "
	}
	s.log(slog.LevelDebug, "killing %s (pid %d) %swith signal %s", s.spec.Name, s.m.PID, as, SignalName(k.Signal))
}

// insist sends SIGKILL to a child that takes longer than stopwaitsecs, again and again, and says what is waited for.
func insist(s *step, _ Event) error {
	if s.due(s.m.KillAt) {
		s.m.Killing = true
		s.m.KillAt = s.now.Add(max(Seconds(s.spec.StopWaitSecs), forcedPause))
		s.log(slog.LevelWarn, "killing '%s' (%d) with SIGKILL", s.spec.Name, s.m.PID)
		s.kill(Kill{Signal: syscall.SIGKILL, Group: s.spec.KillAsGroup})
	}
	if s.due(s.m.ReportAt) {
		s.m.ReportAt = s.now.Add(reportPeriod)
		s.logWaiting()
	}
	return nil
}

func stopped(s *step, ev Event) error {
	next, cause := s.successor()
	pid, how := leave(s, ev)
	s.m.Backoff = 0
	s.m.Killing = false
	s.change(Stopped, pid)
	level := slog.LevelInfo
	if !s.m.Expected {
		level = slog.LevelWarn
	}
	s.log(level, "stopped: %s (%s)", s.spec.Name, how)
	s.postStop(ev, true)
	if s.m.Again {
		s.m.Again = false
		s.m.Wish = nil
		s.cause = cause
		_ = begin(s, next) // a refusal means that it is not to come back
	}
	return nil
}

// successor returns the event that starts a process again which is being stopped, and its cause.
func (s *step) successor() (Event, Cause) {
	switch {
	case s.m.Wish != nil:
		return *s.m.Wish, s.m.Wish.For
	case s.m.Hung:
		return NotAlive{}, s.m.Cause
	case s.m.Left != nil && !s.m.Cause.Kind.IsAutomaticRestart():
		return DoAutoStart{}, s.m.Cause // it is the first start of this daemon
	}
	return DoRestart{}, s.m.Cause
}

// stopRetrying ends the attempts to start. The next start begins with all its retries again, where Supervisor keeps counting.
func stopRetrying(s *step, _ Event) error {
	s.log(slog.LevelDebug, "Attempted to kill %s, which is in BACKOFF state.", s.spec.Name)
	if s.m.Stop.Before(s.m.Start) {
		s.m.Stop = s.now // there was no child, so this is when it ended
	}
	s.m.Backoff = 0
	s.change(Stopped, 0)
	return nil
}

func lost(s *step, ev Event) error {
	s.log(LevelCritical, "unknown problem killing %s (%d): %s", s.spec.Name, s.m.PID, ev.(SignalRefused).Reason)
	s.m.Again = false
	s.m.Wish = nil
	s.change(Unknown, s.m.PID)
	return nil
}
