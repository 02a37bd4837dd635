package child

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/supvisors/supvisors/internal/intent"
	"github.com/supvisors/supvisors/internal/lib/caller"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/process/schedule"
	"github.com/supvisors/supvisors/internal/supervisor/sandbox"
)

// Actor manages one supervised process. It feeds events to the process.Machine and performs the effects that
// the machine returns: it spawns and signals children, runs hook commands and checks, and writes their output
// to logs.
//
// Ownership. The actor owns the machine, the timers, the children, the daemon's ends of their pipes, and the
// logs. No mutex guards these fields. Instead, only mailbox jobs access them, and the mailbox runs one job at a
// time. The actor has no goroutine of its own: a job runs on the caller's goroutine or on a pooled one. Other
// goroutines use only cfg, which never changes, the atomic fields, and mailbox and published, which have their
// own locks.
//
// Blocking. Work that may block for long, such as opening the files for a start, runs on a background
// goroutine. That goroutine gets the values it needs in advance and posts its result to the mailbox. The
// operation may have been cancelled in the meantime, so the posted job first checks that the operation is still
// the current one.
//
// Invariants:
//
//   - After New, all events reach the machine through step, which also applies the resulting pendingEvents.
//   - Info and Watch show a state only after Config.Notify and the activity log have received the change.
//     Shared.AwaitAnnounced waits for the end of that gap.
//   - The output that a child left in its pipes is read before the machine learns of its exit.
//   - A start waits until the child of an abandoned start has exited, so a program never runs twice by
//     accident.
//   - A panic in a job is logged and fails only that job.
//
// All methods may be called from any goroutine. Callbacks such as Config.Notify and Config.Hooks run inside
// a job, so they may call only the methods that are documented not to block. Any other call would deadlock.
type Actor struct {
	cfg     Config
	machine *process.Machine
	// timer delivers process.TimerFired to the machine. It is nil if the machine has set no timer.
	timer *time.Timer
	// logs are open as long as a child or a hook command can write to them.
	logs logs
	// resumedStreams has the bit 1<<Stream set for each stream whose log was busy and accepts output again.
	resumedStreams atomic.Uint32
	// copying is the copier that read a chunk in the previous job, or nil. finishCopy completes that chunk.
	copying *copier
	// batching is the stream whose output may be waiting in its pipe, or nil. Only jobs change it. See batcher.
	batching atomic.Pointer[output]
	// session holds the latest child and its pipes, even after the child has exited. It may be nil.
	session *session
	// launching is the start in progress, or nil.
	launching *launch
	// abandoned is the last cancelled start, which may still be blocked on a file, or nil.
	abandoned *launch
	// run holds the sandbox directories of the current run. It is nil between runs and without a sandbox.
	run *sandbox.Run
	// spawned reports whether the current sandbox run has already been used for a child.
	spawned bool
	// grant is the latest response to the lease claim. It is nil if the actor has no claim.
	grant *Grant
	// takeover is the takeover_check of the current start, or nil.
	takeover *takeoverCheck
	// hooks holds the running hook commands, such as pre_start, indexed by process.Hook.
	hooks [process.HookKinds]*hook
	// survivors tracks the processes that have outlived the last child. It is nil if none are known.
	survivors *survivors
	// pendingEvents queues the events that effects have produced. They are applied before any other event.
	pendingEvents []process.Event
	// unpublished holds the state changes that Info does not show yet, oldest first.
	unpublished []process.Info
	// hasAnnounced is true from the first report of a change until the step has published its result.
	hasAnnounced bool
	// activeCheck is the running ready_check or alive_check, or nil.
	activeCheck *activeCheck
	// drain is nil unless a replica with a domain is STOPPING.
	drain *requestDrain
	// cancelPageWait is nil unless Shared.PageGate is running.
	cancelPageWait context.CancelFunc
	// lineCheck searches the output for the pattern of a ready_check. It is nil if no such check is pending.
	lineCheck *lineCheck
	// notify receives sd_notify messages. It is nil if the program does not use them.
	notify *notifySocket
	// watchdog fires if the child sends no WATCHDOG=1 in time. It is nil while no keepalive is expected.
	watchdog *time.Timer
	// lastKeepalive is the time of the last WATCHDOG=1 message, or the time when the watchdog was started.
	lastKeepalive time.Time
	// killErr is the error of the last signal, kept for the caller that requested the signal.
	killErr error
	// failedCommand is the result of FailedCommand. The goroutines of check commands write it too.
	failedCommand atomic.Pointer[FailedCommand]
	// tail holds the last output lines of the latest child, for crash reports.
	tail tail
	// spec and nextSpec are the results of Spec and NextSpec.
	spec, nextSpec atomic.Pointer[process.Spec]
	// resolvedCommand is the command that Start has already looked up. It is set only during that call.
	resolvedCommand *Command
	// cancelAddresses cancels the running claim or watch of the process's IP addresses. It may be nil.
	cancelAddresses context.CancelFunc
	// hasMoved reports whether the cluster has started the process on another node. It may be nil.
	hasMoved func() bool
	// frozen is set by Freeze. The addresses, lease and sandbox then remain for the upgraded daemon.
	frozen bool
	// lease is the latest grant that contained a lease. It is retained while that lease is expiring.
	lease *Grant
	// claimedPID is the child's pid at the last call of renewClaim.
	claimedPID int
	// postStopDue mirrors the flag in Config.Records that says whether post_stop still has to run.
	postStopDue bool
	counters    counters
	// clock detects jumps of the wall clock for a process with a schedule.
	clock schedule.Clock

	parallel parallelRuns

	// abandonedHooks has a channel for each hook whose start was cancelled. The channel is closed after the cleanup.
	abandonedHooks [process.HookKinds]chan struct{}

	// sharedSession points to the session of the latest child, so that StopDirectly can bypass the mailbox.
	sharedSession atomic.Pointer[session]
	// outbox is the newest entry in the linked list of stdin messages that Send has queued.
	outbox    atomic.Pointer[stdinMessage]
	mailbox   mailbox
	beginOnce sync.Once

	published published
}

// New returns an actor for one process. The actor does nothing until Begin is called. New fails only if it
// cannot restore cfg.Saved.
func New(cfg Config) (*Actor, error) {
	a := &Actor{cfg: cfg, machine: process.NewMachine(cfg.Spec), clock: schedule.NewClock(time.Now())}
	a.spec.Store(cfg.Spec)
	a.mailbox = mailbox{owner: a, done: make(chan struct{}), busy: true}
	if cfg.Saved != nil {
		if err := a.restore(cfg.Saved); err != nil {
			return nil, err
		}
		a.watchAddresses()
	}
	if cfg.NextSpec != nil {
		a.SetNextSpec(cfg.NextSpec)
		a.machine.RestoreNextSpec(cfg.NextSpec, time.Now())
	}
	if cfg.FormerJob != nil && cfg.Saved == nil {
		a.machine.Inherit(cfg.FormerJob)
	}
	if cfg.Outcome != nil {
		a.machine.AdoptOutcome(*cfg.Outcome)
	}
	a.resumePostStop()
	if cfg.StartExpected {
		// ExpectStart has no effects and never fails.
		_, _ = a.machine.Step(time.Now(), process.ExpectStart{On: true})
	}
	a.published.info = a.info()
	return a, nil
}

// Begin lets the actor run jobs. Call it once the callbacks in Config are ready to be called. Until then,
// method calls block and the events of a restored child are queued.
func (a *Actor) Begin() { a.beginOnce.Do(a.mailbox.release) }

// Close shuts the actor down without blocking. A child that is still alive keeps running, but the daemon closes
// its ends of the child's pipes.
func (a *Actor) Close() {
	a.published.close()
	a.mailbox.close()
	a.Begin()
}

// Done returns a channel that is closed when the actor has finished shutting down after Close.
func (a *Actor) Done() <-chan struct{} { return a.mailbox.done }

// call runs f as a mailbox job, waits for it, and returns its error.
func (a *Actor) call(ctx context.Context, f func() error) error { return a.mailbox.do(ctx, f) }

func (a *Actor) sendEvent(ctx context.Context, ev process.Event) error {
	return a.call(ctx, func() error { return a.step(ev) })
}

// sendEventReliably sends an event that must not be lost. If one job has blocked the actor for 5 seconds, for
// example on file I/O, it queues the event and returns nil.
func (a *Actor) sendEventReliably(ctx context.Context, ev process.Event) error {
	err := a.sendEvent(WithBusyTimeout(ctx, 5*time.Second), ev)
	if errors.Is(err, ErrUnresponsive) {
		a.postEvent(ev)
		return nil
	}
	return err
}

// causeOf returns the caller and the reason that are recorded in ctx.
func causeOf(ctx context.Context) process.Cause {
	kind, reason := caller.Reason(ctx)
	return process.Cause{By: caller.From(ctx), Why: reason, Kind: kind}
}

// Start starts the process and returns after the attempt. A nil error means that a child was spawned, or that
// the process will start as soon as it has stopped. An unusable command line yields a *CommandError and leaves
// the state unchanged. Any other spawn failure yields a *SpawnError.
func (a *Actor) Start(ctx context.Context) error {
	_, err := a.StartWatched(ctx, intent.Command{}, func() error { return nil })
	return err
}

// StartWatched is like Start, but also returns a Watch that begins just before the start. The actor first calls
// admit, which must not block, and returns its error. So no stop can come between that check and the start.
func (a *Actor) StartWatched(ctx context.Context, request intent.Command, admit func() error) (*Watch, error) {
	var steps *Watch
	err := a.call(ctx, func() error {
		if err := admit(); err != nil {
			return err
		}
		if !request.IsFromCluster {
			if err := a.checkStartAllowed(); err != nil {
				return err
			}
		}
		steps = a.Watch()
		var cmd Command
		var err error
		spec := cmp.Or(a.NextSpec(), a.machine.Spec())
		line := a.commandLineOf(spec)
		// If the lookup of the command is slow, the launch repeats it in the background.
		if a.runInBackground(func() { cmd, err = a.buildCommand(spec, line) }, func() {}) {
			if err != nil {
				return err
			}
			if !spec.OutlastsDeploys() { // Otherwise SetNextSpec may change the version before the start.
				a.resolvedCommand = &cmd
			}
		}
		defer func() { a.resolvedCommand = nil }()
		if err := a.step(process.DoStart{For: causeOf(ctx), Moved: caller.IsFailover(ctx)}); err != nil {
			return err
		}
		if info := a.machine.Info(); info.SpawnErr != "" && info.State != process.Stopping {
			return StartError(info)
		}
		return nil
	})
	// After an error the start may still be in progress, so the Watch must not be read here.
	if err != nil {
		return nil, err
	}
	return steps, nil
}

// StartAsDependency starts the process because another process depends on it. Failures show only in the process
// state. A process that is stopping is started after it has stopped.
func (a *Actor) StartAsDependency(ctx context.Context) error {
	return a.sendEventReliably(ctx, process.DoStart{For: causeOf(ctx), Needed: true})
}

// AutoStart starts a process that has never been started, as the daemon does at startup. It returns after the
// attempt. A failed attempt puts the process in BACKOFF and is not returned as an error.
func (a *Actor) AutoStart(ctx context.Context) error {
	return a.sendEventReliably(ctx, process.DoAutoStart{})
}

// Schedule activates the schedule of the process, if it has one. See process.DoSchedule.
func (a *Actor) Schedule(ctx context.Context, due time.Time) error {
	return a.sendEventReliably(ctx, process.DoSchedule{Due: due})
}

// PlanSchedule displays the time of the next run before Schedule activates the schedule. See
// process.PlanSchedule.
func (a *Actor) PlanSchedule(ctx context.Context, due time.Time) error {
	return a.sendEvent(ctx, process.PlanSchedule{Due: due})
}

// CheckSchedule makes a job notice a change of the wall clock, of its next spec or of Config.IsPaused.
// It does not block.
func (a *Actor) CheckSchedule() { a.postEvent(process.TimerFired{}) }

// Stop sends the stop signal and returns. SIGKILL follows after stopwaitsecs. In BACKOFF, Stop cancels the
// retries, and between two scheduled runs it only ends the schedule. If hold is true, no signal is sent until
// DependentsStopped is called.
func (a *Actor) Stop(ctx context.Context, request intent.Command, hold bool) error {
	return a.call(ctx, func() error {
		if a.machine.State() == process.Backoff {
			// Otherwise the process would be STOPPED while members of its process group still run.
			a.killSurvivorsAndWait()
		}
		// A stop by the cluster, for example to move a run, keeps the schedule of a job that runs under a
		// lease. Only users end such a schedule.
		keepSchedule := request.IsFromCluster && a.ownership().Leased
		stop := process.DoStop{Hold: hold, For: causeOf(ctx), KeepSchedule: keepSchedule, PrecedesStart: request.IsRestart}
		return a.stepAndSignal(stop)
	})
}

// Restart stops the child as Stop does, and starts the process again when it has ended.
func (a *Actor) Restart(ctx context.Context, reason string, hold bool) error {
	return a.call(ctx, func() error {
		return a.stepAndSignal(process.DoRestart{Why: reason, Hold: hold, By: caller.From(ctx)})
	})
}

// RestartSoon is like Restart, but does not block. The kind decides whether the restart counts as flapping. If a
// child is being spawned, the restart follows the spawn.
func (a *Actor) RestartSoon(kind caller.ReasonKind, reason string) {
	request := process.DoRestart{Why: reason, Kind: kind}
	a.mailbox.post(func() error {
		if a.launching != nil {
			// The launch may already have read the outdated files, so its child must be restarted too.
			a.launching.restart = &request
			return nil
		}
		return a.step(request)
	})
}

// StopRun stops the runs of a job, if it has any, and keeps its schedule. hold is as for Stop.
func (a *Actor) StopRun(ctx context.Context, reason string, hold bool) error {
	return a.call(ctx, func() error { return a.stopRun(caller.From(ctx), reason, hold) })
}

// StopRunSoon is like StopRun, but does not block.
func (a *Actor) StopRunSoon(reason string) {
	a.mailbox.post(func() error { return a.stopRun(caller.Caller{}, reason, false) })
}

func (a *Actor) stopRun(by caller.Caller, reason string, hold bool) error {
	if a.machine.PID() == 0 || a.machine.State() == process.Stopping {
		return nil
	}
	cause := process.Cause{By: by, Why: reason, Kind: caller.ReasonOther}
	return a.stepAndSignal(process.DoStop{Hold: hold, For: cause, KeepSchedule: true})
}

// KillSoon sends SIGKILL to the child and its hook commands, ignoring their timeouts. It does not block.
func (a *Actor) KillSoon() {
	a.mailbox.post(func() error {
		for kind := range a.hooks {
			a.killHook(process.Hook(kind))
		}
		if a.machine.PID() == 0 {
			return nil
		}
		spec := a.machine.Spec()
		a.cfg.Logger.Warn(fmt.Sprintf("killing '%s' (%d) with SIGKILL", spec.Name, a.machine.PID()))
		k := process.Kill{Signal: syscall.SIGKILL, Group: spec.KillAsGroup}
		for _, run := range a.parallel.runs {
			run.isTreeKilled = true
			a.killParallel(run, k)
		}
		a.session.isTreeKilled = true
		return a.kill(k)
	})
}

// SignalSoon sends a signal to the child, if there is one, and logs the reason. It does not block.
func (a *Actor) SignalSoon(sig syscall.Signal, reason string) {
	a.mailbox.post(func() error {
		if a.machine.PID() != 0 {
			a.cfg.Logger.Info("sending " + process.SignalName(sig) + " to " + a.machine.Spec().Name + ": " + reason)
		}
		return a.step(process.DoSignal{Signal: sig})
	})
}

// DependentsStopped reports that the dependents of the process have stopped. It does not block.
func (a *Actor) DependentsStopped() { a.postEvent(process.UsersStopped{}) }

// CheckDependencies makes a process that waits for its dependencies check them again. It does not block.
func (a *Actor) CheckDependencies() {
	if a.Info().Needy {
		a.mailbox.post(func() error { return a.step(a.dependencyStatus()) })
	}
}

// checkDependenciesForStart returns the state of the dependencies. If one is missing, it publishes that the
// process is waiting and checks again. The second check closes a race, because a dependency notifies only those
// processes that are already published as waiting.
func (a *Actor) checkDependenciesForStart() process.NeedsChecked {
	checked := a.dependencyStatus()
	if checked.Missing != "" {
		a.publishCurrent(checked)
		checked = a.dependencyStatus()
	}
	return checked
}

func (a *Actor) postEvent(ev process.Event) { a.mailbox.post(func() error { return a.step(ev) }) }

// dependencyStatus returns the dependencies that the process still has to wait for.
func (a *Actor) dependencyStatus() process.NeedsChecked {
	if a.cfg.CheckDependencies == nil {
		return process.NeedsChecked{}
	}
	return a.cfg.CheckDependencies()
}

// Signal sends the child a signal that is not meant to stop it.
func (a *Actor) Signal(ctx context.Context, sig syscall.Signal) error {
	return a.call(ctx, func() error { return a.stepAndSignal(process.DoSignal{Signal: sig}) })
}

// GiveUp turns BACKOFF into FATAL, when the daemon shuts down. In any other state it does nothing.
func (a *Actor) GiveUp(ctx context.Context) error { return a.sendEvent(ctx, process.DoGiveUp{}) }

// Fail moves a process that is not running to FATAL without trying to start it. In other states it does
// nothing.
func (a *Actor) Fail(ctx context.Context, reason string) error {
	return a.sendEvent(ctx, process.DoFail{Reason: reason})
}

// Hold forbids all starts, or allows them again, while the daemon shuts down.
func (a *Actor) Hold(ctx context.Context, on bool) error {
	return a.sendEvent(ctx, process.SetHeld{On: on})
}

// HoldSoon is like Hold, but does not block.
func (a *Actor) HoldSoon(on bool) { a.postEvent(process.SetHeld{On: on}) }

// SetDisabled forbids starts, or allows them again. A running child is not affected.
func (a *Actor) SetDisabled(ctx context.Context, on bool) error {
	return a.sendEvent(ctx, process.SetDisabled{On: on})
}

// SetExtraArgs sets the arguments that are appended to the command line from the next start on.
func (a *Actor) SetExtraArgs(ctx context.Context, args string) error {
	return a.sendEvent(ctx, process.SetExtraArgs{Args: args})
}

// SetStartArgs is like SetExtraArgs, but returns process.ErrAlreadyStarted and changes nothing if the process
// is running.
func (a *Actor) SetStartArgs(ctx context.Context, args string) error {
	return a.call(ctx, func() error {
		// The state machine is checked here because the published Info may not show an exit yet.
		if a.machine.State().IsRunning() {
			return process.ErrAlreadyStarted
		}
		return a.step(process.SetExtraArgs{Args: args})
	})
}

// SetSpec replaces the configuration of the process. The group and name must stay the same. Settings for the
// child and its logs take effect at the next spawn.
func (a *Actor) SetSpec(ctx context.Context, spec *process.Spec) error {
	return a.sendEvent(ctx, process.SetSpec{Spec: spec})
}

// SetNextSpec sets the configuration of all starts that begin from now on. It never blocks.
func (a *Actor) SetNextSpec(spec *process.Spec) { a.nextSpec.Store(spec) }

// NextSpec returns the argument of the latest SetNextSpec, or nil.
func (a *Actor) NextSpec() *process.Spec { return a.nextSpec.Load() }

// Spec returns the configuration in force. It never blocks.
func (a *Actor) Spec() *process.Spec { return a.spec.Load() }

// WriteStdin writes data to the child's stdin. Data that does not fit into the pipe is buffered and written
// later, in order. After ErrNoStdin, ErrStdinFull or process.ErrNotRunning, nothing was written.
func (a *Actor) WriteStdin(ctx context.Context, data []byte) error {
	return a.call(ctx, func() error { return a.writeStdin(data) })
}
