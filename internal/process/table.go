package process

import (
	"log/slog"
	"time"
)

// action is an entry of the transition table. It handles one kind of event in one state.
type action func(*step, Event) error

// table is the transition table, with an action for every state and kind of event. It implements the rules in
// the "Subprocesses" chapter of Supervisor's documentation, but uses a timer where Supervisor polls. A process
// is STARTING without a pid while it waits for dependencies, a lease, IP addresses, pre_start or file I/O.
var table = map[State][kindCount]action{
	Stopped: {
		onStart:        startProcess,
		onAutoStart:    autostart,
		onStop:         endSchedule(notRunning),
		onGiveUp:       ignore,
		onFail:         failImmediately,
		onSignal:       notRunning,
		onSpawned:      logUnexpectedEvent,
		onNotSpawned:   logUnexpectedEvent,
		onExited:       logUnexpectedEvent,
		onRefused:      ignore,
		onTimer:        ignore,
		onSetting:      applySetting,
		onAddresses:    ignore,
		onDependencies: ignore,
		onDependents:   ignore,
		onHook:         handleHookEnded,
		onReady:        ignore,
		onNotAlive:     ignore,
		onAlive:        ignore,
		onRestart:      ignore,
		onRun:          startProcess,
	},
	Starting: {
		onStart:        alreadyStarted,
		onAutoStart:    ignore,
		onStop:         endSchedule(stop),
		onGiveUp:       ignore,
		onFail:         ignore,
		onSignal:       sendSignal,
		onSpawned:      handleSpawned,
		onNotSpawned:   handleSpawnFailure,
		onExited:       handleEarlyExit,
		onRefused:      logRefusedSignal,
		onTimer:        handleStartingTimer,
		onSetting:      applySetting,
		onAddresses:    handleAddressesClaimed,
		onDependencies: handleDependenciesChecked,
		onDependents:   ignore,
		onHook:         handleHookEnded,
		onReady:        handleReadyChecked,
		onNotAlive:     ignore,
		onAlive:        ignore,
		onRestart:      stopAndStart,
		onRun:          handleOverlap,
	},
	Running: {
		onStart:        alreadyStarted,
		onAutoStart:    ignore,
		onStop:         endSchedule(stop),
		onGiveUp:       ignore,
		onFail:         ignore,
		onSignal:       sendSignal,
		onSpawned:      logUnexpectedEvent,
		onNotSpawned:   logUnexpectedEvent,
		onExited:       orPromote(handleExit),
		onRefused:      logRefusedSignal,
		onTimer:        handleRunningTimer,
		onSetting:      applySetting,
		onAddresses:    ignore,
		onDependencies: handleDependenciesChecked,
		onDependents:   ignore,
		onHook:         handleHookEnded,
		onReady:        handlePageRechecked,
		onNotAlive:     handleNotAlive,
		onAlive:        handleAlive,
		onRestart:      stopAndStart,
		onRun:          handleOverlap,
	},
	Backoff: {
		onStart:        alreadyStarted,
		onAutoStart:    ignore,
		onStop:         endSchedule(stopRetrying),
		onGiveUp:       enterFatal,
		onFail:         ignore,
		onSignal:       notRunning,
		onSpawned:      logUnexpectedEvent,
		onNotSpawned:   logUnexpectedEvent,
		onExited:       logUnexpectedEvent,
		onRefused:      ignore,
		onTimer:        retryIfDue,
		onSetting:      applySetting,
		onAddresses:    ignore,
		onDependencies: ignore,
		onDependents:   ignore,
		onHook:         handleHookEnded,
		onReady:        ignore,
		onNotAlive:     ignore,
		onAlive:        ignore,
		onRestart:      ignore,
		onRun:          handleOverlap,
	},
	Stopping: {
		onStart:        startAfterStop,
		onAutoStart:    ignore,
		onStop:         endSchedule(cancelStartAfterStop),
		onGiveUp:       ignore,
		onFail:         ignore,
		onSignal:       sendSignal,
		onSpawned:      logUnexpectedEvent,
		onNotSpawned:   logUnexpectedEvent,
		onExited:       orPromote(enterStopped),
		onRefused:      enterUnknown,
		onTimer:        escalateStop,
		onSetting:      applySetting,
		onAddresses:    ignore,
		onDependencies: handleLeaseWhileStopping,
		onDependents:   handleDependentsStopped,
		onHook:         handleHookEnded,
		onReady:        ignore,
		onNotAlive:     handleNotAliveWhileStopping,
		onAlive:        ignore,
		onRestart:      ignore,
		onRun:          handleOverlap,
	},
	Exited: {
		onStart:        startProcess,
		onAutoStart:    ignore,
		onStop:         endSchedule(cancelRestart),
		onGiveUp:       ignore,
		onFail:         failImmediately,
		onSignal:       notRunning,
		onSpawned:      logUnexpectedEvent,
		onNotSpawned:   logUnexpectedEvent,
		onExited:       logUnexpectedEvent,
		onRefused:      ignore,
		onTimer:        restartIfDue,
		onSetting:      applySetting,
		onAddresses:    ignore,
		onDependencies: ignore,
		onDependents:   ignore,
		onHook:         handleHookEnded,
		onReady:        ignore,
		onNotAlive:     ignore,
		onAlive:        ignore,
		onRestart:      ignore,
		onRun:          startProcess,
	},
	Fatal: {
		onStart:        startProcess,
		onAutoStart:    ignore,
		onStop:         endSchedule(cancelRestart),
		onGiveUp:       ignore,
		onFail:         failImmediately,
		onSignal:       notRunning,
		onSpawned:      logUnexpectedEvent,
		onNotSpawned:   logUnexpectedEvent,
		onExited:       logUnexpectedEvent,
		onRefused:      ignore,
		onTimer:        retryFatal,
		onSetting:      applySetting,
		onAddresses:    ignore,
		onDependencies: ignore,
		onDependents:   ignore,
		onHook:         handleHookEnded,
		onReady:        ignore,
		onNotAlive:     ignore,
		onAlive:        ignore,
		onRestart:      ignore,
		onRun:          startProcess,
	},
	Unknown: {
		onStart:        rejectUnknownState,
		onAutoStart:    ignore,
		onStop:         endSchedule(notRunning),
		onGiveUp:       ignore,
		onFail:         ignore,
		onSignal:       notRunning,
		onSpawned:      logUnexpectedEvent,
		onNotSpawned:   logUnexpectedEvent,
		onExited:       orPromote(handleExitInUnknown),
		onRefused:      ignore,
		onTimer:        ignore,
		onSetting:      applySetting,
		onAddresses:    ignore,
		onDependencies: ignore,
		onDependents:   ignore,
		onHook:         handleHookEnded,
		onReady:        ignore,
		onNotAlive:     ignore,
		onAlive:        ignore,
		onRestart:      ignore,
		onRun:          ignore,
	},
}

func ignore(*step, Event) error             { return nil }
func notRunning(*step, Event) error         { return ErrNotRunning }
func rejectUnknownState(*step, Event) error { return ErrUnknownState }

// alreadyStarted rejects a start request, but reactivates the schedule. The schedule may be inactive if the
// process was stopped and then started only as a dependency.
func alreadyStarted(s *step, ev Event) error {
	if !ev.(DoStart).Needed {
		s.startSchedule()
	}
	return ErrAlreadyStarted
}

// logUnexpectedEvent logs an event about a child that is impossible in the current state. Such an event is a
// bug in the owner of the machine, and does not change the state.
func logUnexpectedEvent(s *step, ev Event) error {
	s.log(LevelCritical, "stray event %#v for '%s' in state %s", ev, s.spec.Name, s.m.State)
	return nil
}

func sendSignal(s *step, ev Event) error {
	if s.m.PID == 0 {
		return ErrNotRunning
	}
	sig := ev.(DoSignal).Signal
	s.log(slog.LevelDebug, "sending %s (pid %d) sig %s", s.spec.Name, s.m.PID, SignalName(sig))
	s.emit(Kill{Signal: sig})
	for _, run := range s.m.Parallel {
		s.emit(KillParallel{PID: run.PID, Kill: Kill{Signal: sig}})
	}
	return nil
}

// logRefusedSignal logs that the child could not be signalled, and keeps the state. Supervisor would enter
// UNKNOWN instead.
func logRefusedSignal(s *step, ev Event) error {
	s.log(LevelCritical, "unknown problem sending a signal to %s (%d): %s", s.spec.Name, s.m.PID,
		ev.(SignalRefused).Reason)
	return nil
}

func applySetting(s *step, ev Event) error {
	switch ev := ev.(type) {
	case SetDisabled:
		was := s.m.Disabled
		s.m.Disabled = ev.On
		if ev.On {
			s.m.NextRun = time.Time{}
			s.dropQueuedRun()
		} else if was && s.spec.Replica == nil { // Only the Master begins the schedule of a replica.
			s.startSchedule()
		}
	case DoSchedule:
		if !s.m.Disabled {
			s.resumeSchedule(ev.Due)
		}
	case PlanSchedule:
		if !s.m.Disabled {
			s.resumeSchedule(ev.Due)
			s.m.Planned = true
		}
	case ParallelSpawned:
		s.parallelSpawned(ev)
	case ParallelExited:
		s.parallelExited(ev)
	case TreeStopping:
		s.m.AwaitsTree = s.m.PID != 0
	case RequestsEnded:
		s.endDrain()
	case EndedUnwatched:
		s.catchUpPostStop()
	case ClockSet:
		s.handleClockJump(ev.By)
	case ExpectStart:
		s.startExpected = ev.On
	case SetHeld:
		s.m.Held = ev.On
	case SetExtraArgs:
		s.m.ExtraArgs = ev.Args
	case SetOptOuts:
		s.setOptOuts(ev.OptOuts)
	case SetStatus:
		s.m.Status = ev.Text
	case ExtendTime:
		s.extend(s.now.Add(ev.By))
	case SetSpec:
		before := s.plan
		s.setSpec(ev.Spec)
		if s.plan != before && !s.m.NextRun.IsZero() {
			s.m.NextRun = time.Time{}
			s.startSchedule()
		}
		if s.m.State == Exited && !s.spec.Restarts(s.m.ExitStatus) {
			_ = cancelRestart(s, ev)
		}
	}
	return nil
}
