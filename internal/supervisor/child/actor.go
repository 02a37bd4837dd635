package child

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/supvisors/supvisors/internal/caller"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/process/schedule"
	"github.com/supvisors/supvisors/internal/supervisor/sandbox"
)

// Actor manages one process. All methods may be called from any goroutine but, unless they say that they never wait, not
// from Notify and the Hooks.
type Actor struct {
	cfg                  Config
	machine              *process.Machine
	timer                *time.Timer              // of the machine, nil when none is set
	logs                 logs                     // open while something can be written to them
	room                 atomic.Uint32            // bits 1<<Stream: logs that were waited for
	session              *session                 // the last child and what is left of it, nil before the first
	launching, abandoned *launch                  // the start that is under way, and one that was given up but may still wait for a file; nil for none
	run                  *sandbox.Run             // nil between two runs, and without protection
	spawned              bool                     // the run has had its child
	grant                *Grant                   // the last answer to its claim of a lease; nil without a claim
	takeover             *takeoverCheck           // the takeover_check of the current start; nil for none
	hooks                [process.HookKinds]*hook // commands that run around it
	rest                 *survivors               // of the process group of the last child; nil for none, or if they are not known
	follow               []process.Event          // answers to effects, applied before anything else
	unseen               []process.Info           // changes that Info does not show yet
	asking               *asking                  // nil when it is not asked anything
	lines                *lineCheck               // nil unless its output tells when it is ready
	notify               *notifySocket            // nil unless it may tell how it is
	watchdog             *time.Timer              // nil when no sign of life is waited for
	sign                 time.Time                // the last one
	killErr              error                    // of the last signal, for who asked for it
	tail                 tail                     // of the output of the last child
	checked              *Command                 // of the Start that is being carried out
	claiming             context.CancelFunc       // of the claim or the watch of addresses; nil for none
	hasMoved             func() bool              // see SetHasMoved
	frozen               bool                     // the next image takes over the addresses
	lease                *Grant                   // the last answer that had a lease; it stays while that lease ends
	claimedPID           int                      // the child that renewClaim has seen last
	postStopDue          bool                     // as Config.Records has it
	counted              counters
	clock                schedule.Clock // of a process with a schedule

	parallel parallelRuns

	givenUp [process.HookKinds]chan struct{} // closed when nothing is left of a command whose start was given up; nil for none

	living  atomic.Pointer[session] // the last child, for StopAside
	outbox  atomic.Pointer[message] // the newest of those that wait, see Send
	mailbox mailbox
	begin   sync.Once

	published published
}

// New returns the actor of one process, for Begin. It fails only if it cannot take over a saved child.
func New(cfg Config) (*Actor, error) {
	a := &Actor{cfg: cfg, machine: process.NewMachine(cfg.Spec), clock: schedule.NewClock(time.Now())}
	a.mailbox = mailbox{owner: a, done: make(chan struct{}), busy: true}
	if cfg.Saved != nil {
		if err := a.takeUp(cfg.Saved); err != nil {
			return nil, err
		}
		a.watchAddresses()
	}
	a.resumePostStop()
	if cfg.StartExpected {
		_, _ = a.machine.Step(time.Now(), process.ExpectStart{On: true}) // A setting has no effects and no error.
	}
	a.published.info = a.info()
	return a, nil
}

// Begin lets the actor work, when all is ready for Notify and the Hooks. Until then calls wait, and so does what happens to a saved child.
func (a *Actor) Begin() { a.begin.Do(a.mailbox.leave) }

// Close ends the actor. A child that still lives is left to itself, without the daemon's ends of its pipes. It never waits.
func (a *Actor) Close() {
	a.published.close()
	a.mailbox.close()
	a.Begin()
}

// Done returns a channel that is closed when an actor that has begun and was closed has ended.
func (a *Actor) Done() <-chan struct{} { return a.mailbox.done }

// ask has the actor run f and returns its error.
func (a *Actor) ask(ctx context.Context, f func() error) error { return a.mailbox.do(ctx, f) }

func (a *Actor) tell(ctx context.Context, ev process.Event) error {
	return a.ask(ctx, func() error { return a.step(ev) })
}

// insist is tell for what others depend on. If the actor hangs on a file, it follows when that answers, and the caller goes on.
func (a *Actor) insist(ctx context.Context, ev process.Event) error {
	err := a.tell(WithPatience(ctx, 5*time.Second), ev)
	if errors.Is(err, ErrSilent) {
		a.post(ev)
		return nil
	}
	return err
}

// causeOf tells on whose behalf a context is, and why.
func causeOf(ctx context.Context) process.Cause {
	kind, why := caller.Reason(ctx)
	return process.Cause{By: caller.From(ctx), Why: why, Kind: kind}
}

// Start starts the process and returns when that has been tried: nil means that there is (or was) a child, or that the process is started as soon as it
// has stopped. A command line that cannot be run is a *CommandError and changes nothing, any other trouble with the spawn is a *SpawnError.
func (a *Actor) Start(ctx context.Context) error {
	_, err := a.StartWatched(ctx)
	return err
}

// StartWatched is Start with a view of the process from just before the start on.
func (a *Actor) StartWatched(ctx context.Context) (*Watch, error) {
	var steps *Watch
	err := a.ask(ctx, func() error {
		if !IsForCluster(ctx) {
			if err := a.refuseStart(); err != nil {
				return err
			}
		}
		steps = a.Watch()
		var cmd Command
		var err error
		spec, line := a.machine.Spec(), a.commandLine()
		if a.beside(func() { cmd, err = a.build(spec, line) }, func() {}) { // else the start itself looks it up
			if err != nil {
				return err
			}
			a.checked = &cmd
		}
		defer func() { a.checked = nil }()
		if err := a.step(process.DoStart{For: causeOf(ctx), Moved: caller.Moved(ctx)}); err != nil {
			return err
		}
		if info := a.machine.Info(); info.SpawnErr != "" && info.State != process.Stopping {
			return StartError(info)
		}
		return nil
	})
	if err != nil { // the start may still go on
		return nil, err
	}
	return steps, nil
}

// StartNeeded starts the process for another one that needs it. What goes wrong is told by its state. One that is being stopped is started after that.
func (a *Actor) StartNeeded(ctx context.Context) error {
	return a.insist(ctx, process.DoStart{For: causeOf(ctx), Needed: true})
}

// AutoStart starts a process that was never started, as the start of the daemon does. It returns when that has been tried;
// if it goes wrong the process is in BACKOFF, which is not an error here.
func (a *Actor) AutoStart(ctx context.Context) error { return a.insist(ctx, process.DoAutoStart{}) }

// Schedule has the process run by its schedule from now on, if it has one; see process.DoSchedule.
func (a *Actor) Schedule(ctx context.Context, due time.Time) error {
	return a.insist(ctx, process.DoSchedule{Due: due})
}

// PlanSchedule shows when the process runs next, until Schedule; see process.PlanSchedule.
func (a *Actor) PlanSchedule(ctx context.Context, due time.Time) error {
	return a.tell(ctx, process.PlanSchedule{Due: due})
}

// LookAtClock has a process with a schedule find out that the wall clock was set. It never waits.
func (a *Actor) LookAtClock() { a.post(process.TimerFired{}) }

// Stop sends the stop signal, and SIGKILL after stopwaitsecs; it returns when the first was sent. In BACKOFF it ends the
// attempts to start, and between two runs only the schedule. With hold, nothing is sent before UsersStopped.
func (a *Actor) Stop(ctx context.Context, hold bool) error {
	return a.ask(ctx, func() error {
		if a.machine.State() == process.Backoff {
			a.endSurvivors() // or it would be STOPPED with them
		}
		// The cluster stops a run to move it, for example. Only users end the schedule of a job under QUORUM.
		keepSchedule := IsForCluster(ctx) && a.ownership().Leased
		return a.signalling(process.DoStop{Hold: hold, For: causeOf(ctx), KeepSchedule: keepSchedule})
	})
}

// Restart stops the child as Stop does, and starts the process again when it has ended.
func (a *Actor) Restart(ctx context.Context, why string, hold bool) error {
	return a.ask(ctx, func() error {
		return a.signalling(process.DoRestart{Why: why, Hold: hold, By: caller.From(ctx)})
	})
}

// RestartSoon is Restart for callers that must not wait. The kind decides whether the restart counts towards flapping.
func (a *Actor) RestartSoon(kind caller.ReasonKind, why string) {
	a.post(process.DoRestart{Why: why, Kind: kind})
}

// StopRun stops the runs of a job, if it has any, and keeps its schedule. hold is as for Stop.
func (a *Actor) StopRun(ctx context.Context, why string, hold bool) error {
	return a.ask(ctx, func() error { return a.stopRun(caller.From(ctx), why, hold) })
}

// StopRunSoon is StopRun for callers that must not wait.
func (a *Actor) StopRunSoon(why string) {
	a.mailbox.post(func() error { return a.stopRun(caller.Caller{}, why, false) })
}

func (a *Actor) stopRun(by caller.Caller, why string, hold bool) error {
	if a.machine.PID() == 0 || a.machine.State() == process.Stopping {
		return nil
	}
	cause := process.Cause{By: by, Why: why, Kind: caller.ReasonOther}
	return a.signalling(process.DoStop{Hold: hold, For: cause, KeepSchedule: true})
}

// KillSoon sends SIGKILL to the child and to the commands around it, whatever time they have left. It never waits.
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
			a.killParallel(run, k)
		}
		return a.kill(k)
	})
}

// SignalSoon sends the child a signal for that reason, if it has one. It never waits.
func (a *Actor) SignalSoon(sig syscall.Signal, why string) {
	a.mailbox.post(func() error {
		if a.machine.PID() != 0 {
			a.cfg.Logger.Info("sending " + process.SignalName(sig) + " to " + a.machine.Spec().Name + ": " + why)
		}
		return a.step(process.DoSignal{Signal: sig})
	})
}

// UsersStopped reports that the dependents of the process have stopped. It never waits.
func (a *Actor) UsersStopped() { a.post(process.UsersStopped{}) }

// CheckNeeds has a process that waits for others look again. It never waits.
func (a *Actor) CheckNeeds() {
	if a.Info().Needy {
		a.mailbox.post(func() error { return a.step(a.needs()) })
	}
}

// checkNeeds checks the dependencies of a process that may have to wait. It publishes that the process waits and then checks again, because a dependency that
// has changed before does not notify it.
func (a *Actor) checkNeeds() process.NeedsChecked {
	checked := a.needs()
	if checked.Missing != "" {
		a.show(checked)
		checked = a.needs()
	}
	return checked
}

func (a *Actor) post(ev process.Event) { a.mailbox.post(func() error { return a.step(ev) }) }

// needs tells what the process has to wait for.
func (a *Actor) needs() process.NeedsChecked {
	if a.cfg.Needs == nil {
		return process.NeedsChecked{}
	}
	return a.cfg.Needs()
}

// Signal sends the child a signal that is not meant to stop it.
func (a *Actor) Signal(ctx context.Context, sig syscall.Signal) error {
	return a.ask(ctx, func() error { return a.signalling(process.DoSignal{Signal: sig}) })
}

// GiveUp turns BACKOFF into FATAL, when the daemon shuts down. In any other state it does nothing.
func (a *Actor) GiveUp(ctx context.Context) error { return a.tell(ctx, process.DoGiveUp{}) }

// Fail makes a process that is down FATAL, for a reason that keeps a start from being tried. In any other state it does nothing.
func (a *Actor) Fail(ctx context.Context, reason string) error {
	return a.tell(ctx, process.DoFail{Reason: reason})
}

// Hold forbids all starts, or allows them again, while the daemon shuts down.
func (a *Actor) Hold(ctx context.Context, on bool) error { return a.tell(ctx, process.SetHeld{On: on}) }

// HoldSoon is Hold for callers that must not wait.
func (a *Actor) HoldSoon(on bool) { a.post(process.SetHeld{On: on}) }

// SetDisabled forbids starts, or allows them again. A running child goes on.
func (a *Actor) SetDisabled(ctx context.Context, on bool) error {
	return a.tell(ctx, process.SetDisabled{On: on})
}

// SetExtraArgs sets what is added to the command line from the next start on, "" for nothing.
func (a *Actor) SetExtraArgs(ctx context.Context, args string) error {
	return a.tell(ctx, process.SetExtraArgs{Args: args})
}

// SetStartArgs is SetExtraArgs for a start that follows. A process that is up keeps what it has; the error is process.ErrAlreadyStarted then.
func (a *Actor) SetStartArgs(ctx context.Context, args string) error {
	return a.ask(ctx, func() error {
		if a.machine.State().IsRunning() { // Info may not show yet that it has ended
			return process.ErrAlreadyStarted
		}
		return a.step(process.SetExtraArgs{Args: args})
	})
}

// SetSpec replaces the configuration of the process, which must keep its group and name. What concerns the child and its logs
// is used from the next spawn on.
func (a *Actor) SetSpec(ctx context.Context, spec *process.Spec) error {
	return a.tell(ctx, process.SetSpec{Spec: spec})
}

// WriteStdin sends data to the child; what its pipe does not take at once is kept and follows in order. ErrNoStdin,
// ErrStdinFull or process.ErrNotRunning tell that nothing was sent.
func (a *Actor) WriteStdin(ctx context.Context, data []byte) error {
	return a.ask(ctx, func() error { return a.writeStdin(data) })
}
