package process

import (
	"fmt"
	"log/slog"
	"time"

	"github.com/supvisors/supvisors/internal/caller"
)

// Phase is what a process waits for that is STARTING without a pid, or STOPPING without having been told. A process by Supervisor's rules has none.
type Phase int

// The phases, in the order in which a start and a stop go through them.
const (
	NoPhase        Phase = 0
	AwaitCommands  Phase = 1 // STARTING: commands around the last run must have ended
	AwaitNeeds     Phase = 2 // STARTING: what the process needs
	AwaitPreStart  Phase = 3 // STARTING
	notReadyBefore Phase = 4 // in the memory of a former release: see Memory.Overtime
	AwaitUsers     Phase = 5 // STOPPING: its dependents are stopped first
	AwaitPreStop   Phase = 6 // STOPPING
	AwaitAddresses Phase = 7 // STARTING, between AwaitNeeds and AwaitPreStart
	AwaitLease     Phase = 8 // STARTING, between AwaitNeeds and AwaitAddresses
)

// begin starts the process, unless starts are forbidden.
func begin(s *step, ev Event) error {
	if err := s.forbidden(); err != nil {
		return err
	}
	wish, _ := ev.(DoStart)
	repair := wish.For.By.Door == caller.Repair && !s.m.Start.IsZero()
	s.m.Asked = !repair
	switch {
	case repair:
		s.m.Restarts.add(s.now)
	case ev.kind() == onStart || ev.kind() == onAutoStart || ev.kind() == onRun:
		run, _ := ev.(DoRun)
		s.m.Restarts = Restarts{}
		s.m.Counted = nil
		s.m.Delay = 0
		s.m.Due = run.Due
	case ev.kind() == onRestart && s.cause.Kind.IsAutomaticRestart(): // restart_limit only counts failures.
		s.m.Asked = false
		s.m.Restarts.add(s.now)
	case ev.kind() == onRestart: // the process has not failed
	default:
		s.m.Asked = false
		if !s.mayRestart() {
			return nil
		}
		s.m.Restarts.add(s.now)
	}
	if ev.kind() == onStart && !wish.Needed {
		s.beginSchedule()
	}
	s.m.Start = s.now
	s.startExpected = false
	s.noteRollout()
	s.setSpawnErr("", "")
	s.setMissing("", "", "")
	s.m.How = ""
	s.m.ExitStatus = 0
	s.m.ShellStatus = 0
	s.m.Expected = false
	s.m.Killing = false
	s.m.Answer = ""
	s.m.Status = ""
	s.m.Culprit = ""
	s.m.Phase = NoPhase
	s.m.Moved = wish.Moved
	if s.cleaning() {
		s.m.Phase = AwaitCommands
	} else if len(s.spec.Needs) > 0 {
		s.m.Phase = AwaitNeeds
	}
	s.change(Starting, 0)
	if ev.kind() == onRun && len(s.spec.Needs) > 0 {
		s.do(StartNeeds{})
	}
	if s.m.Phase != AwaitCommands {
		s.prepare()
	}
	return nil
}

// forbidden returns why the process may not be started, nil if it may.
func (m *Machine) forbidden() error {
	switch {
	case m.m.Disabled:
		return ErrDisabled
	case m.m.Held:
		return ErrHeld
	}
	return nil
}

func beginFirst(s *step, ev Event) error {
	if s.m.Start.IsZero() {
		_ = begin(s, ev) // a daemon that starts has nobody to refuse it to
	}
	return nil
}

func retry(s *step, ev Event) error {
	if s.due(s.m.RetryAt) {
		_ = begin(s, ev)
	}
	return nil
}

// cleaning reports whether commands around the last run go on, which must have ended before the next start.
func (m *Machine) cleaning() bool { return m.m.Commands != [HookKinds]bool{} }

// prepare takes a process that has no child one step further: to what it needs, its lease, its addresses, its pre_start, the spawn.
func (s *step) prepare() {
	if len(s.spec.Needs) > 0 {
		s.m.Phase = AwaitNeeds
		s.do(CheckNeeds{})
		return
	}
	s.claimLease()
}

func needsChecked(s *step, ev Event) error {
	if answer, ok := ev.(LeaseChecked); ok {
		return s.leaseChecked(answer)
	}
	if s.m.Phase != AwaitNeeds {
		return nil
	}
	checked := ev.(NeedsChecked)
	s.setMissing(WaitForDependencies, checked.Missing, checked.Names)
	s.m.Culprit = checked.Culprit
	if s.m.Missing == "" {
		s.claimLease()
	}
	return nil
}

func (s *step) preStart() {
	if s.m.Disabled || s.m.Held { // since the start was asked for
		_ = callOff(s)
		return
	}
	if s.spec.Hooks[PreStart] == "" {
		s.spawn()
		return
	}
	s.m.Phase = AwaitPreStart
	s.run(RunHook{Hook: PreStart})
}

func (s *step) spawn() {
	s.m.Phase = NoPhase
	s.m.Start = s.now
	s.do(Spawn{s.m.Asked})
}

// run has a command run around the process.
func (s *step) run(h RunHook) {
	s.m.Commands[h.Hook] = true
	s.do(h)
}

func hookEnded(s *step, ev Event) error {
	ended := ev.(HookEnded)
	s.m.Commands[ended.Hook] = false
	if ended.Err != "" {
		s.log(slog.LevelWarn, "%s of '%s' failed: %s", ended.Hook, s.spec.Name, ended.Err)
	}
	switch phase := s.m.Phase; {
	case phase == AwaitCommands && !s.cleaning():
		s.prepare()
	case phase == AwaitPreStart && ended.Hook == PreStart && ended.Err == "":
		s.spawn()
	case phase == AwaitPreStart && ended.Hook == PreStart:
		s.m.Phase = NoPhase
		return notSpawned(s, ChildNotSpawned{"pre_start failed: " + ended.Err})
	case phase == AwaitPreStop && ended.Hook == PreStop:
		s.signalStop()
	case ended.Hook == StopCommand && ended.Err != "" && (s.m.State == Stopping || s.m.Overtime) && phase == NoPhase &&
		!s.m.Killing:
		s.kill(Kill{Signal: s.spec.StopSignal, Group: s.spec.StopAsGroup, Wake: true})
	}
	return nil
}

func spawned(s *step, ev Event) error {
	if s.m.PID != 0 || s.m.Phase != NoPhase {
		return stray(s, ev)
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
	return startTimer(s, ev)
}

// startTimer looks at a start that takes its time.
func startTimer(s *step, ev Event) error {
	switch {
	case s.m.Phase == AwaitAddresses && s.due(s.m.RetryAt):
		s.claimAddresses()
	case s.m.PID == 0:
		return nil
	case s.m.Overtime:
		return insist(s, ev)
	case s.spec.Ready.Kind == NoCheck:
		return stayedUp(s, ev)
	case s.due(s.ends(s.spec.ReadyTimeout)):
		s.notReady()
	}
	return nil
}

// stayedUp makes a process RUNNING that has lived for startsecs.
func stayedUp(s *step, ev Event) error {
	if s.aliveUntil(ev).Sub(s.m.Start) >= Seconds(s.spec.StartSecs) {
		s.succeed("process has stayed up for > than %d seconds (startsecs)", s.spec.StartSecs)
	}
	return nil
}

func (s *step) succeed(why string, args ...any) {
	s.m.Backoff = 0
	s.change(Running, s.m.PID)
	s.log(slog.LevelInfo, "success: %s entered RUNNING state, "+why, append([]any{s.spec.Name}, args...)...)
	if s.spec.Hooks[PostStart] != "" {
		s.run(RunHook{Hook: PostStart})
	}
}

func readyChecked(s *step, ev Event) error {
	if s.m.PID == 0 || s.m.Overtime || s.spec.Ready.Kind == NoCheck {
		return nil // an answer that comes late
	}
	s.m.Answer = ev.(ReadyChecked).Err
	if s.m.Answer == "" {
		s.succeed("it is ready (%s)", s.spec.Ready)
	}
	return nil
}

// notReady ends a start that took too long.
func (s *step) notReady() {
	s.setSpawnErr(SpawnErrOther, fmt.Sprintf("not ready after %v seconds: %s", s.spec.ReadyTimeout.Seconds(),
		s.spec.Ready))
	if s.m.Answer != "" {
		s.m.SpawnErr += ": " + s.m.Answer
	}
	s.log(slog.LevelInfo, "spawnerr: %s", s.m.SpawnErr)
	s.endOvertime()
}

func notSpawned(s *step, ev Event) error {
	if s.m.PID != 0 || s.m.Phase != NoPhase {
		return stray(s, ev)
	}
	s.setSpawnErr(SpawnErrOther, ev.(ChildNotSpawned).Reason)
	s.log(slog.LevelInfo, "spawnerr: %s", s.m.SpawnErr)
	backOff(s)
	giveUp(s)
	return nil
}

func exitedEarly(s *step, ev Event) error {
	if s.m.PID == 0 {
		return stray(s, ev)
	}
	if s.spec.Ready.Kind == NoCheck {
		if _ = stayedUp(s, ev); s.m.State == Running {
			return exited(s, ev)
		}
	}
	late := s.m.Overtime
	pid, how := leave(s, ev)
	s.m.ExitStatus = 0
	s.m.Expected = false // Supervisor tells no exit status of a start that went wrong
	if !late {
		s.setSpawnErr(SpawnErrOther, "Exited too quickly"+LogHint)
		if why := ev.(ChildExited).Why; why != "" {
			s.m.SpawnErr += "; " + why
		}
	}
	backOff(s)
	s.log(slog.LevelWarn, "exited: %s (%s; not expected)", s.spec.Name, how)
	s.crashed(pid, ev)
	s.postStop(ev, false)
	giveUp(s)
	return nil
}

// backOff counts a start that went wrong. By Supervisor's rules, each one makes the wait for the next a second longer.
func backOff(s *step) {
	s.m.Backoff++
	s.m.RetryAt = s.now.Add(Seconds(s.m.Backoff))
	if s.spec.RestartDelay > 0 {
		s.m.RetryAt = s.now.Add(s.delay())
	}
	s.change(Backoff, 0)
}

// giveUp ends the attempts when startretries of them went wrong.
func giveUp(s *step) {
	if s.m.Backoff <= s.spec.StartRetries {
		return
	}
	_ = fail(s, nil)
	s.log(slog.LevelInfo, "gave up: %s entered FATAL state, too many start retries too quickly", s.spec.Name)
}

func fail(s *step, _ Event) error {
	s.m.Backoff = 0
	s.m.RetryAt = time.Time{}
	if s.spec.RetryFatal > 0 {
		s.m.RetryAt = s.now.Add(s.spec.RetryFatal)
	}
	s.change(Fatal, 0)
	return nil
}

// failAtOnce shows a start that could not even be tried. For event listeners it comes from BACKOFF, as with Supvisors.
func failAtOnce(s *step, ev Event) error {
	s.setSpawnErr(SpawnErrOther, ev.(DoFail).Reason)
	s.m.RestartAt = time.Time{}
	s.m.State = Backoff
	return fail(s, ev)
}

// retryFatal starts a FATAL process again with all its retries.
func retryFatal(s *step, ev Event) error {
	_, hasLink := ev.(LinkReturned)
	if s.due(s.m.RetryAt) || hasLink && s.AwaitsLink() {
		s.m.Counted = nil
		s.m.Delay = 0
		_ = begin(s, ev)
		s.m.Counted = nil // this one does not count
	}
	return nil
}

// postStop runs the command that follows every end of a child.
func (s *step) postStop(ev Event, expected bool) {
	if s.spec.Hooks[PostStop] == "" {
		return
	}
	status := ev.(ChildExited).Status
	code := status.ExitStatus()
	if status.Signaled() {
		code = shellSignal + int(status.Signal())
	}
	s.run(RunHook{Hook: PostStop, Status: code, Expected: expected})
}
