package process

import (
	"log/slog"
	"time"
)

// action is the cell of the table: what an event does in a state.
type action func(*step, Event) error

// table decides every event in every state. The rules are those of Supervisor's documentation (subprocess); where it polls,
// a timer is set. A process is STARTING without a pid as long as it waits for what it needs, for its addresses, for its pre_start, or for its files.
var table = map[State][kinds]action{
	Stopped: {
		onStart:      begin,
		onAutoStart:  beginFirst,
		onStop:       endSchedule(notRunning),
		onGiveUp:     nothing,
		onFail:       failAtOnce,
		onSignal:     notRunning,
		onSpawned:    stray,
		onNotSpawned: stray,
		onExited:     stray,
		onRefused:    nothing,
		onTimer:      nothing,
		onSetting:    set,
		onAddresses:  nothing,
		onNeeds:      nothing,
		onUsers:      nothing,
		onHook:       hookEnded,
		onReady:      nothing,
		onNotAlive:   nothing,
		onAlive:      nothing,
		onRestart:    nothing,
		onRun:        begin,
	},
	Starting: {
		onStart:      alreadyStarted,
		onAutoStart:  nothing,
		onStop:       endSchedule(stop),
		onGiveUp:     nothing,
		onFail:       nothing,
		onSignal:     send,
		onSpawned:    spawned,
		onNotSpawned: notSpawned,
		onExited:     exitedEarly,
		onRefused:    refused,
		onTimer:      startTimer,
		onSetting:    set,
		onAddresses:  addressesClaimed,
		onNeeds:      needsChecked,
		onUsers:      nothing,
		onHook:       hookEnded,
		onReady:      readyChecked,
		onNotAlive:   nothing,
		onAlive:      nothing,
		onRestart:    stopAndStart,
		onRun:        overlap,
	},
	Running: {
		onStart:      alreadyStarted,
		onAutoStart:  nothing,
		onStop:       endSchedule(stop),
		onGiveUp:     nothing,
		onFail:       nothing,
		onSignal:     send,
		onSpawned:    stray,
		onNotSpawned: stray,
		onExited:     orPromote(exited),
		onRefused:    refused,
		onTimer:      runTimer,
		onSetting:    set,
		onAddresses:  nothing,
		onNeeds:      needsChecked,
		onUsers:      nothing,
		onHook:       hookEnded,
		onReady:      nothing,
		onNotAlive:   notAlive,
		onAlive:      alive,
		onRestart:    stopAndStart,
		onRun:        overlap,
	},
	Backoff: {
		onStart:      alreadyStarted,
		onAutoStart:  nothing,
		onStop:       endSchedule(stopRetrying),
		onGiveUp:     fail,
		onFail:       nothing,
		onSignal:     notRunning,
		onSpawned:    stray,
		onNotSpawned: stray,
		onExited:     stray,
		onRefused:    nothing,
		onTimer:      retry,
		onSetting:    set,
		onAddresses:  nothing,
		onNeeds:      nothing,
		onUsers:      nothing,
		onHook:       hookEnded,
		onReady:      nothing,
		onNotAlive:   nothing,
		onAlive:      nothing,
		onRestart:    nothing,
		onRun:        overlap,
	},
	Stopping: {
		onStart:      startAfterStop,
		onAutoStart:  nothing,
		onStop:       endSchedule(stayStopped),
		onGiveUp:     nothing,
		onFail:       nothing,
		onSignal:     send,
		onSpawned:    stray,
		onNotSpawned: stray,
		onExited:     orPromote(stopped),
		onRefused:    lost,
		onTimer:      insist,
		onSetting:    set,
		onAddresses:  nothing,
		onNeeds:      nothing,
		onUsers:      usersStopped,
		onHook:       hookEnded,
		onReady:      nothing,
		onNotAlive:   nothing,
		onAlive:      nothing,
		onRestart:    nothing,
		onRun:        overlap,
	},
	Exited: {
		onStart:      begin,
		onAutoStart:  nothing,
		onStop:       endSchedule(stayDown),
		onGiveUp:     nothing,
		onFail:       failAtOnce,
		onSignal:     notRunning,
		onSpawned:    stray,
		onNotSpawned: stray,
		onExited:     stray,
		onRefused:    nothing,
		onTimer:      restart,
		onSetting:    set,
		onAddresses:  nothing,
		onNeeds:      nothing,
		onUsers:      nothing,
		onHook:       hookEnded,
		onReady:      nothing,
		onNotAlive:   nothing,
		onAlive:      nothing,
		onRestart:    nothing,
		onRun:        begin,
	},
	Fatal: {
		onStart:      begin,
		onAutoStart:  nothing,
		onStop:       endSchedule(stayDown),
		onGiveUp:     nothing,
		onFail:       failAtOnce,
		onSignal:     notRunning,
		onSpawned:    stray,
		onNotSpawned: stray,
		onExited:     stray,
		onRefused:    nothing,
		onTimer:      retryFatal,
		onSetting:    set,
		onAddresses:  nothing,
		onNeeds:      nothing,
		onUsers:      nothing,
		onHook:       hookEnded,
		onReady:      nothing,
		onNotAlive:   nothing,
		onAlive:      nothing,
		onRestart:    nothing,
		onRun:        begin,
	},
	Unknown: {
		onStart:      unknown,
		onAutoStart:  nothing,
		onStop:       endSchedule(notRunning),
		onGiveUp:     nothing,
		onFail:       nothing,
		onSignal:     notRunning,
		onSpawned:    stray,
		onNotSpawned: stray,
		onExited:     orPromote(exitedUnknown),
		onRefused:    nothing,
		onTimer:      nothing,
		onSetting:    set,
		onAddresses:  nothing,
		onNeeds:      nothing,
		onUsers:      nothing,
		onHook:       hookEnded,
		onReady:      nothing,
		onNotAlive:   nothing,
		onAlive:      nothing,
		onRestart:    nothing,
		onRun:        nothing,
	},
}

func nothing(*step, Event) error    { return nil }
func notRunning(*step, Event) error { return ErrNotRunning }
func unknown(*step, Event) error    { return ErrUnknownState }

// alreadyStarted refuses a start. The schedule of the process may have ended before another one needed it: then it begins again.
func alreadyStarted(s *step, ev Event) error {
	if !ev.(DoStart).Needed {
		s.beginSchedule()
	}
	return ErrAlreadyStarted
}

// stray is the cell of news about a child that cannot be. The owner has broken the contract; the process is left alone.
func stray(s *step, ev Event) error {
	s.log(LevelCritical, "stray event %#v for '%s' in state %s", ev, s.spec.Name, s.m.State)
	return nil
}

func send(s *step, ev Event) error {
	if s.m.PID == 0 {
		return ErrNotRunning
	}
	sig := ev.(DoSignal).Signal
	s.log(slog.LevelDebug, "sending %s (pid %d) sig %s", s.spec.Name, s.m.PID, SignalName(sig))
	s.do(Kill{Signal: sig})
	for _, run := range s.m.Parallel {
		s.do(KillParallel{PID: run.PID, Kill: Kill{Signal: sig}})
	}
	return nil
}

// refused leaves a running process alone whose child may not be signalled; Supervisor loses it from sight (UNKNOWN).
func refused(s *step, ev Event) error {
	s.log(LevelCritical, "unknown problem sending a signal to %s (%d): %s", s.spec.Name, s.m.PID,
		ev.(SignalRefused).Reason)
	return nil
}

func set(s *step, ev Event) error {
	switch ev := ev.(type) {
	case SetDisabled:
		was := s.m.Disabled
		s.m.Disabled = ev.On
		if ev.On {
			s.m.NextRun = time.Time{}
			s.m.RunWaits = false
		} else if was {
			s.beginSchedule()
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
	case EndedUnwatched:
		s.catchUpPostStop()
	case ClockSet:
		s.clockSet(ev.By)
	case ExpectStart:
		s.startExpected = ev.On
	case SetHeld:
		s.m.Held = ev.On
	case SetExtraArgs:
		s.m.ExtraArgs = ev.Args
	case SetStatus:
		s.m.Status = ev.Text
	case ExtendTime:
		s.extend(s.now.Add(ev.By))
	case SetSpec:
		before := s.plan
		s.use(ev.Spec)
		if s.plan != before && !s.m.NextRun.IsZero() {
			s.m.NextRun = time.Time{}
			s.beginSchedule()
		}
		if s.m.State == Exited && !s.spec.Restarts(s.m.ExitStatus) {
			_ = stayDown(s, ev)
		}
	}
	return nil
}
