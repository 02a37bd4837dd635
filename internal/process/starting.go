package process

import (
	"cmp"
	"fmt"
	"log/slog"
	"time"

	"github.com/supvisors/supvisors/internal/lib/caller"
)

// Phase says what a start waits for before the spawn, or what a stop waits for before the stop signal. A
// process that only uses Supervisor's options is always in NoPhase.
type Phase int

// The values of Phase. The numbers are saved in snapshots and must not change; 4 is unused. A start waits for hooks,
// dependencies, the lease, IP addresses and pre_start, in that order.
const (
	NoPhase           Phase = 0
	AwaitHooks        Phase = 1 // The start waits for the hooks of the previous run to exit.
	AwaitDependencies Phase = 2 // The start waits for the dependencies of the process.
	AwaitPreStart     Phase = 3 // The start waits for the pre_start hook.
	AwaitDependents   Phase = 5 // The stop waits for dependent processes to stop.
	AwaitPreStop      Phase = 6 // The stop waits for the pre_stop hook.
	AwaitAddresses    Phase = 7 // The start waits for its virtual IP addresses.
	AwaitLease        Phase = 8 // The start waits for the cluster lease.
	AwaitClients      Phase = 9 // The stop waits for the open requests and the stop delay of a replica.
)

// startProcess moves the process to STARTING and updates its restart counters. It returns an error if starts
// are not allowed.
func startProcess(s *step, ev Event) error {
	if err := s.checkStartAllowed(); err != nil {
		return err
	}
	request, _ := ev.(DoStart)
	repair := request.For.By.API == caller.Repair && !s.m.Start.IsZero()
	s.m.IsRequested = !repair
	if ev.kind() != onTimer {
		s.m.FatalRetries = 0
	}
	switch {
	case repair:
		s.recordRestart(repair)
	case ev.kind() == onStart || ev.kind() == onAutoStart || ev.kind() == onRun:
		run, _ := ev.(DoRun)
		s.m.Restarts = Restarts{}
		s.m.CountedRestarts = nil
		s.m.Delay = 0
		s.m.Due = run.Due
	case ev.kind() == onRestart && s.cause.Kind.IsAutomaticRestart(): // restart_limit only counts failures.
		s.m.IsRequested = false
		s.recordRestart(repair)
	case ev.kind() == onRestart: // A requested restart is not a failure.
	default:
		s.m.IsRequested = false
		if !s.countRestart() {
			return nil
		}
		s.recordRestart(repair)
	}
	if ev.kind() == onStart && !request.Needed {
		s.startSchedule()
	}
	s.m.Start = s.now
	s.m.IsDiscarded = false
	s.startExpected = false
	s.recordRollout()
	s.setSpawnErr("", "")
	s.setMissing("", "", "")
	s.m.ExitText = ""
	s.m.ExitStatus = 0
	s.m.ShellStatus = 0
	s.m.Expected = false
	s.m.Killing = false
	s.m.ReadyError = ""
	s.m.Status = ""
	s.m.BlockedBy = ""
	s.m.Phase = NoPhase
	s.m.Moved = request.Moved
	if s.nextSpec != nil {
		s.setSpec(s.nextSpec)
	}
	if s.hasRunningHooks() {
		s.m.Phase = AwaitHooks
	} else if len(s.spec.Dependencies) > 0 {
		s.m.Phase = AwaitDependencies
	}
	s.changeState(Starting, 0)
	if ev.kind() == onRun && len(s.spec.Dependencies) > 0 {
		s.emit(StartNeeds{})
	}
	if s.m.Phase != AwaitHooks {
		s.checkDependencies()
	}
	return nil
}

// checkStartAllowed returns an error if the process is disabled or the daemon is shutting down.
func (m *Machine) checkStartAllowed() error {
	switch {
	case m.m.Disabled:
		return ErrDisabled
	case m.m.Held:
		return ErrHeld
	}
	return nil
}

func autostart(s *step, ev Event) error {
	if s.m.Start.IsZero() {
		_ = startProcess(s, ev) // No caller waits for the result of an autostart.
	}
	return nil
}

func retryIfDue(s *step, ev Event) error {
	if s.isDue(s.m.RetryAt) {
		_ = startProcess(s, ev)
	}
	return nil
}

// hasRunningHooks reports whether a hook command is still running. Hooks must exit before the next start
// proceeds.
func (m *Machine) hasRunningHooks() bool { return m.m.RunningHooks != [HookKinds]bool{} }

// checkDependencies is the first step of a start. The steps that follow are the lease, the IP addresses,
// pre_start and the spawn.
func (s *step) checkDependencies() {
	if len(s.spec.Dependencies) > 0 {
		s.m.Phase = AwaitDependencies
		s.emit(CheckNeeds{})
		return
	}
	s.claimLease()
}

func handleDependenciesChecked(s *step, ev Event) error {
	if response, ok := ev.(LeaseChecked); ok {
		return s.handleLeaseChecked(response)
	}
	if s.m.Phase != AwaitDependencies {
		return nil
	}
	checked := ev.(NeedsChecked)
	s.setMissing(WaitForDependencies, checked.Missing, checked.Names)
	s.m.BlockedBy = checked.Culprit
	if s.m.Missing == "" {
		s.claimLease()
	}
	return nil
}

func (s *step) preStart() {
	// Starts may have been forbidden while this start was waiting.
	if s.checkStartAllowed() != nil {
		_ = cancelStart(s)
		return
	}
	if s.spec.Hooks[PreStart] == "" {
		s.spawn()
		return
	}
	s.m.Phase = AwaitPreStart
	s.runHook(RunHook{Hook: PreStart})
}

func (s *step) spawn() {
	s.m.Phase = NoPhase
	s.m.Start = s.now
	s.emit(Spawn{Asked: s.m.IsRequested})
}

// runHook marks a hook as running and requests its execution.
func (s *step) runHook(h RunHook) {
	s.m.RunningHooks[h.Hook] = true
	s.emit(h)
}

func handleHookEnded(s *step, ev Event) error {
	ended := ev.(HookEnded)
	s.m.RunningHooks[ended.Hook] = false
	if ended.Err != "" {
		s.log(slog.LevelWarn, "%s of '%s' failed: %s", ended.Hook, s.spec.Name, ended.Err)
	}
	switch phase := s.m.Phase; {
	case phase == AwaitHooks && !s.hasRunningHooks():
		s.checkDependencies()
	case phase == AwaitPreStart && ended.Hook == PreStart && ended.Err == "":
		if s.checkStartAllowed() != nil { // Starts were forbidden while the hook ran.
			return cancelStart(s)
		}
		s.spawn()
	case phase == AwaitPreStart && ended.Hook == PreStart:
		s.m.Phase = NoPhase
		return handleSpawnFailure(s, ChildNotSpawned{Reason: "pre_start failed: " + ended.Err})
	case phase == AwaitPreStop && ended.Hook == PreStop:
		s.signalStop()
	case ended.Hook == StopCommand && ended.Err != "" && (s.m.State == Stopping || s.m.Overtime) && phase == NoPhase &&
		!s.m.Killing:
		s.kill(Kill{Signal: s.spec.StopSignal, Group: s.spec.StopAsGroup, Wake: true})
	}
	return nil
}

func handleSpawned(s *step, ev Event) error {
	if s.m.PID != 0 || s.m.Phase != NoPhase {
		return logUnexpectedEvent(s, ev)
	}
	switch ev := ev.(type) {
	case ChildSpawned:
		s.m.PID = ev.PID
	case ChildSpawnedLate:
		s.m.PID = ev.PID
		s.m.Start = ev.At
	}
	s.log(slog.LevelInfo, "spawned: '%s' with pid %d", s.spec.Name, s.m.PID)
	if s.spec.StartSecs > 0 {
		return nil // Even if the timer is due, the owner must first report an exit that it knows of.
	}
	return handleStartingTimer(s, ev)
}

// handleStartingTimer handles the timer in STARTING: address retries, startsecs and ready_timeout.
func handleStartingTimer(s *step, ev Event) error {
	switch {
	case s.m.Phase == AwaitAddresses && s.isDue(s.m.RetryAt):
		s.claimAddresses()
	case s.m.PID == 0:
		return nil
	case s.m.Overtime:
		return escalateStop(s, ev)
	case s.AwaitsPage():
	case s.spec.Ready.Kind == NoCheck:
		return checkStartSecs(s, ev)
	case s.isDue(s.extendedDeadline(s.spec.readyLimit())):
		s.handleReadyTimeout()
	}
	return nil
}

// checkStartSecs moves the process to RUNNING if its child has been alive for startsecs.
func checkStartSecs(s *step, ev Event) error {
	if s.aliveUntil(ev).Sub(s.m.Start) >= Seconds(s.spec.StartSecs) {
		s.enterRunning("process has stayed up for > than %d seconds (startsecs)", s.spec.StartSecs)
	}
	return nil
}

func (s *step) enterRunning(reason string, args ...any) {
	s.m.Backoff = 0
	s.changeState(Running, s.m.PID)
	s.log(slog.LevelInfo, "success: %s entered RUNNING state, "+reason, append([]any{s.spec.Name}, args...)...)
	if s.spec.Hooks[PostStart] != "" {
		s.runHook(RunHook{Hook: PostStart})
	}
}

func handleReadyChecked(s *step, ev Event) error {
	if s.m.PID == 0 || s.m.Overtime || s.spec.Ready.Kind == NoCheck {
		return nil // Ignore a result that arrives after the start has ended.
	}
	switch ev := ev.(type) {
	case PageAwaited:
		s.m.ReadyError, s.m.AwaitsPage = "", true
	case PageChecked:
		s.handlePageChecked(ev)
	case ReadyChecked:
		s.m.ReadyError = ev.Err
		if ev.IsSkipped {
			s.awaitNextReadyCheck()
		}
		if ev.Err == "" {
			s.enterRunning("it is ready (%s)", s.spec.Ready)
		}
	}
	return nil
}

// handleReadyTimeout fails a start that did not pass its ready check within ready_timeout.
func (s *step) handleReadyTimeout() {
	s.setSpawnErr(SpawnErrNotReady, fmt.Sprintf("not ready after %v seconds: %s", s.spec.ReadyTimeout.Seconds(),
		s.spec.Ready))
	if s.m.ReadyError != "" {
		s.m.SpawnErr += ": " + s.m.ReadyError
	}
	s.log(slog.LevelInfo, "spawnerr: %s", s.m.SpawnErr)
	s.stopForTimeout()
}

func handleSpawnFailure(s *step, ev Event) error {
	if s.m.PID != 0 || s.m.Phase != NoPhase {
		return logUnexpectedEvent(s, ev)
	}
	failure := ev.(ChildNotSpawned)
	s.setSpawnErr(cmp.Or(failure.Kind, SpawnErrOther), failure.Reason)
	s.log(slog.LevelInfo, "spawnerr: %s", s.m.SpawnErr)
	backOff(s)
	giveUpIfExhausted(s)
	return nil
}

func handleEarlyExit(s *step, ev Event) error {
	if s.m.PID == 0 {
		return logUnexpectedEvent(s, ev)
	}
	if s.spec.Ready.Kind == NoCheck {
		_ = checkStartSecs(s, ev)
	}
	status, _ := ExitText(ev.(ChildExited).Status)
	if s.m.State == Starting && s.spec.IsTask && !s.m.Overtime && s.spec.Expects(status) {
		s.enterRunning("the manual task has finished")
	}
	if s.m.State == Running || ev.(ChildExited).IsFenced {
		return handleExit(s, ev)
	}
	timedOut := s.m.Overtime
	pid, how := recordExit(s, ev)
	// Supervisor reports no exit status for a failed start.
	s.m.ExitStatus = 0
	s.m.Expected = false
	if !timedOut {
		s.setSpawnErr(SpawnErrOther, "Exited too quickly"+LogHint)
		if reason := ev.(ChildExited).Why; reason != "" {
			s.m.SpawnErr += "; " + reason
		}
	}
	backOff(s)
	s.log(slog.LevelWarn, "exited: %s (%s; not expected)", s.spec.Name, how)
	s.reportCrash(pid, ev)
	s.postStop(ev, false)
	giveUpIfExhausted(s)
	return nil
}

// backOff counts a failed start and enters BACKOFF. As in Supervisor, each failure adds one second to the
// delay, unless restart_delay is set.
func backOff(s *step) {
	s.m.Backoff++
	s.m.RetryAt = s.now.Add(Seconds(s.m.Backoff))
	if s.spec.RestartDelay > 0 {
		s.m.RetryAt = s.now.Add(s.nextRestartDelay())
	}
	s.changeState(Backoff, 0)
}

// giveUpIfExhausted makes the process FATAL if the number of failed starts exceeds startretries. The retry of
// a FATAL replica is a single attempt, and so is the run of a manual task.
func giveUpIfExhausted(s *step) {
	if s.m.Backoff <= s.spec.StartRetries && s.m.FatalRetries == 0 && !s.spec.IsTask {
		return
	}
	_ = enterFatal(s, nil)
	s.log(slog.LevelInfo, "gave up: %s entered FATAL state, too many start retries too quickly", s.spec.Name)
}

func enterFatal(s *step, _ Event) error {
	s.m.Backoff = 0
	s.m.RetryAt = time.Time{}
	if s.spec.RetryFatal > 0 {
		s.m.RetryAt = s.now.Add(s.spec.RetryFatal)
	} else if s.spec.RetriesFatal() {
		s.m.RetryAt = s.now.Add(fatalDelay(s.m.FatalRetries))
	}
	s.changeState(Fatal, 0)
	return nil
}

// failImmediately makes a process FATAL whose start could not even be attempted. As in Supvisors, event
// listeners see a transition from BACKOFF.
func failImmediately(s *step, ev Event) error {
	s.setSpawnErr(SpawnErrOther, ev.(DoFail).Reason)
	s.m.RestartAt = time.Time{}
	isRetried := s.m.State == Fatal && !s.m.RetryAt.IsZero()
	s.m.State = Backoff
	_ = enterFatal(s, ev)
	if s.spec.RetriesFatal() && !isRetried {
		s.m.RetryAt = time.Time{} // A refused request must not start a stopped replica later.
	}
	return nil
}

// retryFatal starts a FATAL process again. With retry_fatal, the process gets all its startretries.
func retryFatal(s *step, ev Event) error {
	_, hasLink := ev.(LinkReturned)
	if s.isDue(s.m.RetryAt) || hasLink && s.AwaitsLink() {
		if s.spec.RetriesFatal() && s.checkStartAllowed() == nil {
			s.m.FatalRetries++
		}
		s.m.CountedRestarts = nil
		s.m.Delay = 0
		_ = startProcess(s, ev)
		s.m.CountedRestarts = nil // This start does not count towards restart_limit.
	}
	return nil
}

// postStop runs the post_stop hook, if there is one, with the exit status of the child.
func (s *step) postStop(ev Event, expected bool) {
	if s.spec.Hooks[PostStop] == "" {
		return
	}
	status := ev.(ChildExited).Status
	code := status.ExitStatus()
	if status.Signaled() {
		code = shellSignalBase + int(status.Signal())
	}
	s.runHook(RunHook{Hook: PostStop, Status: code, Expected: expected})
}
