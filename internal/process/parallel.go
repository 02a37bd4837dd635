package process

import (
	"fmt"
	"log/slog"
	"slices"
	"syscall"
	"time"

	"github.com/supvisors/supvisors/internal/lib/caller"
)

// With overlap=allow, a job can have several runs. The oldest run is the child of the process, and the others are its
// parallel runs. When the child ends, the oldest parallel run takes its place. So the process reaches a stopped state
// only after its last run, and every caller that waits for a stop waits for all runs.

// MaxParallelRuns is how many runs a job with overlap=allow can have at once, the oldest included.
const MaxParallelRuns = 16

// ParallelRun is a run of a job that started while an older run was still active.
type ParallelRun struct {
	PID   int       `json:"pid"`
	Start time.Time `json:"start"`
	// KillAt is the time of the next SIGKILL. It is zero until the stop signal was sent.
	KillAt   time.Time `json:"kill_at,omitzero"`
	Killing  bool      `json:"killing,omitempty"`  // Killing is true once SIGKILL was sent.
	Overtime bool      `json:"overtime,omitempty"` // The run is being stopped because of time_limit.
}

// These events report on the parallel runs of a job with overlap=allow.
type (
	// ParallelSpawned is the response to the SpawnParallel effect. If PID is 0, Failure says why the spawn
	// failed.
	ParallelSpawned struct {
		PID     int
		Failure string
	}
	// ParallelExited reports that the child of a parallel run was reaped.
	ParallelExited struct {
		PID    int
		Status syscall.WaitStatus
	}
)

func (ParallelSpawned) kind() kind { return onSetting }
func (ParallelExited) kind() kind  { return onSetting }

// These effects control the parallel runs of a job with overlap=allow.
type (
	// SpawnParallel requests a child process for a parallel run. The owner must respond before it reports any
	// exit.
	SpawnParallel struct{}
	// KillParallel sends a signal to a parallel run.
	KillParallel struct {
		PID int
		Kill
	}
	// PromoteParallel makes a parallel run the child of the process.
	PromoteParallel struct{ PID int }
	// RunChanged announces that a run started, ended, or was skipped or missed, while the state of the process
	// stayed the same.
	RunChanged struct {
		Info Info // Info is the status of the process as a whole.
		// Run describes the run as if it were a process. Its state is RUNNING when the run begins, EXITED or STOPPED
		// when it ends, and FATAL if it could not start. PID is also set after the end.
		Run Info
		// Omitted is set for due runs that do not take place. Run is then zero.
		Omitted Omission
		// ClockError is set if the schedule begins anew, because a clock was ahead by that much. Run is then zero.
		ClockError time.Duration
	}
)

func (SpawnParallel) effect()   {}
func (KillParallel) effect()    {}
func (PromoteParallel) effect() {}
func (RunChanged) effect()      {}

// IsStoppingParallel reports whether the parallel run with that pid has got the stop signal.
func (m *Machine) IsStoppingParallel(pid int) bool {
	return slices.ContainsFunc(m.m.Parallel, func(r ParallelRun) bool { return r.PID == pid && !r.KillAt.IsZero() })
}

// runInParallel handles a run that is due while the process is not stopped.
func (s *step) runInParallel() {
	switch {
	case s.ownership.Leased:
		s.skipRun(slog.LevelWarn,
			"overlap=allow does not work for an exclusive job, because a lease covers one run: use overlap=wait or skip")
	case s.m.State == Stopping:
		s.queueRun()
	case s.m.State != Running:
		s.skipRun(slog.LevelWarn, "the previous run has not started yet")
	case len(s.m.Parallel)+1 >= MaxParallelRuns:
		s.skipRun(slog.LevelWarn, fmt.Sprintf(
			"%d runs have not ended, which is the limit: set time_limit to end runs that hang", MaxParallelRuns))
	default:
		s.emit(SpawnParallel{})
	}
}

// describeRun returns the fields of RunChanged.Run that are the same for the start and the end of a run.
func (s *step) describeRun(state State, run ParallelRun) Info {
	return Info{
		Group:   s.spec.Group,
		Name:    s.spec.Name,
		Program: s.spec.Program,
		Index:   s.spec.Index,
		State:   state,
		PID:     run.PID,
		Start:   run.Start,
		NextRun: s.m.NextRun,
	}
}

func (s *step) parallelSpawned(ev ParallelSpawned) {
	run := ParallelRun{PID: ev.PID, Start: s.now}
	info := s.describeRun(Running, run)
	info.Cause = causeOf(DoRun{})
	if ev.PID == 0 {
		info.State = Fatal
		info.SpawnErr = ev.Failure
		info.SpawnErrKind = SpawnErrOther
		s.m.LastRun = Run{End: s.now.Round(0), Failed: true}
		s.recordRunEnd(info)
		s.log(slog.LevelWarn, "a run of '%s' could not start: %s", s.spec.Name, ev.Failure)
	} else {
		s.m.Parallel = append(s.m.Parallel, run)
		s.log(slog.LevelInfo, "spawned: '%s' with pid %d", s.spec.Name, ev.PID)
	}
	s.emit(RunChanged{Info: s.Info(), Run: info})
}

func (s *step) parallelExited(ev ParallelExited) {
	i := slices.IndexFunc(s.m.Parallel, func(r ParallelRun) bool { return r.PID == ev.PID })
	if i < 0 {
		_ = logUnexpectedEvent(s, ev)
		return
	}
	run := s.m.Parallel[i]
	s.m.Parallel = slices.Delete(s.m.Parallel, i, i+1)
	s.reportRunEnd(run, ev.Status)
}

// orPromote returns an action for the exit of the child. If there are parallel runs, the action makes the
// oldest run the new child and keeps the state. Otherwise it calls last.
func orPromote(last action) action {
	return func(s *step, ev Event) error {
		if len(s.m.Parallel) == 0 {
			return last(s, ev)
		}
		ended := ParallelRun{PID: s.m.PID, Start: s.m.Start, Overtime: s.m.Overtime}
		next := s.m.Parallel[0]
		s.m.Parallel = slices.Delete(s.m.Parallel, 0, 1)
		s.m.PID = next.PID
		s.m.AwaitsTree = false
		s.m.Start = next.Start
		s.m.KillAt = next.KillAt
		s.m.Killing = next.Killing
		if s.m.State == Running {
			s.m.Overtime, s.m.ReportAt = next.Overtime, s.now.Add(reportPeriod)
		}
		s.emit(PromoteParallel{PID: next.PID})
		s.reportRunEnd(ended, ev.(ChildExited).Status)
		if s.deployed != nil && !next.Start.Before(s.deployedAt) {
			s.setSpec(s.deployed)
		}
		return nil
	}
}

// reportRunEnd logs and announces the end of a run that was not the last one.
func (s *step) reportRunEnd(run ParallelRun, status syscall.WaitStatus) {
	info := s.describeRun(Exited, run)
	info.Stop, info.ShellStatus = s.now, shellStatus(status)
	info.ExitStatus, info.How = ExitText(status)
	info.Expected = s.spec.Expects(info.ExitStatus) && !run.Overtime
	switch {
	case s.m.State != Running && !run.Overtime:
		info.State = Stopped
		info.Cause = s.m.Cause
		s.log(slog.LevelInfo, "stopped: a run of %s with pid %d (%s)", s.spec.Name, run.PID, info.How)
	case info.Expected:
		s.log(slog.LevelInfo, "exited: a run of %s with pid %d (%s; expected)", s.spec.Name, run.PID, info.How)
	default:
		if run.Overtime {
			info.SpawnErr = s.timeLimitText()
			info.SpawnErrKind = SpawnErrTimeLimit
		}
		s.log(slog.LevelWarn, "exited: a run of %s with pid %d (%s; not expected)", s.spec.Name, run.PID, info.How)
	}
	s.m.LastRun = Run{End: s.now.Round(0), Took: s.now.Sub(run.Start), Failed: info.State != Exited || !info.Expected}
	s.recordRunEnd(info)
	s.emit(RunChanged{Info: s.Info(), Run: info})
	if info.State == Exited && !info.Expected {
		s.emit(Crashed{Info: info, PID: run.PID, Status: status})
	}
}

// superviseParallel applies time_limit and the stop of the process to the parallel runs. It follows every event.
func (s *step) superviseParallel() {
	// The cluster rules may have started to require a lease while several runs were active. A lease covers only
	// one run.
	if len(s.m.Parallel) > 0 && s.ownership.Leased && s.m.State == Running {
		s.cause = Cause{Why: "it has several runs, and a lease covers only one", Kind: caller.ReasonOther}
		s.log(slog.LevelWarn, "stopping %s: %s", s.spec.Name, s.cause.Why)
		s.stopChild(false, false)
	}
	isStopping := s.m.State != Running && s.m.Phase == NoPhase
	stopWait := Seconds(s.spec.StopWaitSecs)
	for i := range s.m.Parallel {
		run := &s.m.Parallel[i]
		switch {
		case s.isDue(run.KillAt):
			run.Killing, run.KillAt = true, s.now.Add(max(stopWait, minKillInterval))
			s.log(slog.LevelWarn, "killing '%s' (%d) with SIGKILL", s.spec.Name, run.PID)
			s.emit(KillParallel{PID: run.PID, Kill: Kill{Signal: syscall.SIGKILL, Group: s.spec.KillAsGroup}})
		case run.KillAt.IsZero() && (isStopping || s.isDue(s.parallelDeadline(*run))):
			run.KillAt = s.now.Add(stopWait)
			run.Overtime = !isStopping
			if run.Overtime {
				s.log(slog.LevelWarn, "%s (%d) has run for %v seconds, and is stopped (time_limit)",
					s.spec.Name, run.PID, s.spec.TimeLimit.Seconds())
			}
			stop := Kill{Signal: s.spec.StopSignal, Group: s.spec.StopAsGroup, Wake: true}
			s.emit(KillParallel{PID: run.PID, Kill: stop})
		}
	}
}

// parallelDeadline returns when a run gets its next signal, or the zero time.
func (m *Machine) parallelDeadline(run ParallelRun) time.Time {
	if run.KillAt.IsZero() && m.spec.TimeLimit > 0 {
		return run.Start.Add(m.spec.TimeLimit)
	}
	return run.KillAt
}

// withParallelDeadlines returns the earliest of a deadline, which may be zero, and those of the parallel runs.
func (m *Machine) withParallelDeadlines(at time.Time) time.Time {
	for _, run := range m.m.Parallel {
		if next := m.parallelDeadline(run); !next.IsZero() {
			at = earlier(at, next)
		}
	}
	return at
}
