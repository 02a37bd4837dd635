package process

import (
	"fmt"
	"log/slog"
	"time"

	"github.com/supvisors/supvisors/internal/lib/caller"
)

// A schedule generates DoRun events by the wall clock. The transition table handles them like all other events.

// startSchedule activates the schedule of the process, if it has one.
func (s *step) startSchedule() {
	s.m.Planned = false
	if s.plan != nil && s.m.NextRun.IsZero() {
		s.m.NextRun = s.plan.Next(s.now.Round(0))
		if s.inheritedRun.After(s.now) {
			s.m.NextRun = earlier(s.inheritedRun, s.m.NextRun)
		}
		s.inheritedRun = time.Time{}
		if s.pastRuns.knownSince.IsZero() { // A job that was paused has no stored due time, but may have run.
			s.assumeRunsBefore(s.m.NextRun)
		}
	}
}

// resumeSchedule activates the schedule after a daemon restart. due is the next run that the previous daemon
// had planned. With catch_up, a run that was missed in the meantime becomes due immediately.
func (s *step) resumeSchedule(due time.Time) {
	s.assumeRunsBefore(due)
	if s.plan != nil && s.m.NextRun.IsZero() && s.isDue(due) && !s.spec.CatchUp {
		s.openRuns(due, s.latestDue(due).Unix(), reasonDown)
	}
	s.startSchedule()
	missed := s.spec.CatchUp && s.isDue(due)
	// With catch_up, an interval continues across the restart instead of starting over.
	sooner := s.spec.CatchUp && due.Before(s.m.NextRun)
	if !due.IsZero() && (missed || sooner) && !s.m.NextRun.IsZero() {
		s.m.NextRun = due
	}
}

// runDueSchedule starts any scheduled run that is due. During shutdown, it leaves the run to the next daemon.
func (s *step) runDueSchedule() {
	if s.m.Held || s.m.Planned {
		return
	}
	s.followClusterJob()
	s.settleOpenRuns()
	if s.ownership.Paused {
		s.skipPausedRuns()
		return
	}
	if s.isDue(s.nextRunDeadline()) {
		due := s.m.NextRun
		s.m.NextRun = s.runAfter(due)
		s.logMissedRuns(due)
		s.checkOverrun(due)
		if s.ownership.Leased {
			s.runClusterJob(due)
		} else {
			s.omitOvertakenRuns(due)
			s.recordDueRun(s.latestDue(due).Unix())
			s.runNow(due.Unix())
		}
	}
	if s.m.RunQueued && s.m.State.IsStopped() {
		s.m.RunQueued = false
		s.runNow(0)
	}
}

// runNow applies a DoRun event through the transition table. Errors are dropped, because no caller waits for
// the result.
func (s *step) runNow(due int64) {
	s.cause = causeOf(DoRun{})
	_ = table[s.m.State][onRun](s, DoRun{Due: due})
}

// runAfter returns the time of the next run after the run that was due. It skips runs that were missed in
// between.
func (s *step) runAfter(due time.Time) time.Time { return s.dueAfter(due, s.now.Round(0)) }

// dueAfter returns the first scheduled time after t. An interval counts from due.
func (s *step) dueAfter(due, t time.Time) time.Time {
	if interval := s.plan.Interval(); interval > 0 {
		return due.Add(t.Sub(due)/interval*interval + interval)
	}
	return s.plan.Next(t)
}

// maxHarmlessDelay is how late a run may be without a fault, for example because of an upgrade in place.
const maxHarmlessDelay = time.Minute

// delayFault returns the fault that has made a run late, or "" if there is none.
func (s *step) delayFault(due time.Time) string {
	switch {
	case s.clockJump > 0:
		return fmt.Sprintf("the clock jumped ahead by %v", s.clockJump.Round(time.Second))
	case s.now.Round(0).Sub(due) > maxHarmlessDelay:
		return reasonDown
	}
	return ""
}

// omitOvertakenRuns reports the due times from due on, except for the latest, which gets the run.
func (s *step) omitOvertakenRuns(due time.Time) {
	last := s.latestDue(due).Unix() - 1
	switch fault := s.delayFault(due); {
	case s.NextRunSpec().CatchUp:
		s.omitRuns(RunSkipped, reasonCatchUp, due, last)
	case fault != "":
		s.omitRuns(RunMissed, fault, due, last)
	default:
		s.omitRuns(RunSkipped, "the daemon was busy until a later run was due", due, last)
	}
}

// logMissedRuns logs a warning if a run is so late that later runs were missed. This happens if the host was
// overloaded or suspended, or if the daemon was down.
func (s *step) logMissedRuns(due time.Time) {
	late := s.now.Round(0).Sub(due)
	if late < time.Second { // No schedule runs more often than once per second.
		return
	}
	missed := late >= s.plan.Interval()
	if s.plan.Interval() == 0 {
		next := s.plan.Next(due)
		missed = !next.IsZero() && !next.After(s.now)
	}
	if missed {
		s.log(slog.LevelWarn, "a run of '%s' is %v late; the runs that were due since then are skipped", s.spec.Name,
			late.Round(time.Millisecond))
	}
}

// MaxClockStep is the greatest backward step of a clock that a job simply waits out. After a greater step, the clock
// counts as having been wrong, and the job follows the corrected time, apart from its pastRuns.
const MaxClockStep = time.Minute

// IsAhead reports whether a past event was recorded with a clock that was ahead. Both times are in Unix seconds.
func IsAhead(recorded, now int64) bool { return recorded > now+int64(MaxClockStep/time.Second) }

// reportClockError announces that the job follows a clock that was corrected by the given amount.
func (s *step) reportClockError(by time.Duration) {
	by = by.Round(time.Second)
	s.log(slog.LevelWarn, "a clock was %v ahead; the schedule of '%s' follows the present time", by, s.spec.Name)
	s.emit(RunChanged{Info: s.Info(), ClockError: by})
}

// handleClockJump adjusts the next run after the wall clock was set. After a forward jump, a skipped run is due
// immediately. After a great backward jump, the remaining wait stays about the same, so that the last run is not
// repeated: NextRun is shifted by the jump, and then rounded to the nearest future time in the schedule. A job
// that runs at a fixed interval keeps its remaining wait exactly.
func (s *step) handleClockJump(by time.Duration) {
	if s.m.NextRun.IsZero() {
		return
	}
	s.clockJump = by
	planned := s.m.NextRun.Add(by)
	wasAhead := by < -MaxClockStep
	switch {
	case s.plan.Interval() > 0:
		s.m.NextRun = planned
	case wasAhead:
		s.m.NextRun = s.plan.Nearest(s.now.Round(0), planned)
	}
	if wasAhead {
		// The due times of the wrong clock have not come yet.
		if s.m.Open.Last > s.now.Unix() {
			s.m.Open = OpenRuns{}
		}
		if s.m.PendingRun > s.now.Unix() {
			s.m.PendingRun = 0
		}
		s.reportClockError(-by)
	}
}

// handleOverlap applies the overlap option to a run that is due while the previous run is still active.
func handleOverlap(s *step, ev Event) error {
	if due := ev.(DoRun).Due; s.ownership.Leased && due != 0 && due == s.m.Due {
		return nil // The timer and the catch-up have asked for the same run.
	}
	if s.overlap() == OverlapAllow {
		s.runInParallel()
		return nil
	}
	// A run that has not spawned its child yet also serves as the new run.
	if s.overlap() == OverlapSkip || s.m.PID == 0 {
		s.skipRun(slog.LevelInfo, "the previous run has not ended")
		return nil
	}
	s.queueRun()
	if s.overlap() == OverlapReplace && s.m.State != Stopping {
		s.log(slog.LevelInfo, "stopping %s for its next run", s.spec.Name)
		s.cause = Cause{Why: "its next run is due", Kind: caller.ReasonOther}
		return stop(s, DoStop{})
	}
	return nil
}

// queueRun makes a run start when the current one has ended. At most one run waits.
func (s *step) queueRun() {
	if s.m.RunQueued {
		s.skipRun(slog.LevelInfo, "another run already waits for the previous run")
	}
	s.m.RunQueued = true
}

// dropQueuedRun skips the run that waits, if there is one.
func (s *step) dropQueuedRun() {
	if s.m.RunQueued {
		s.m.RunQueued = false
		s.skipRun(slog.LevelInfo, reasonStopped)
	}
}

// endSchedule wraps a stop action so that it also deactivates the schedule. Between two runs, deactivating the
// schedule counts as a successful stop.
func endSchedule(stop action) action {
	return func(s *step, ev Event) error {
		if ev.(DoStop).KeepSchedule {
			s.dropQueuedRun()
			return stop(s, ev)
		}
		ended := !s.m.NextRun.IsZero() && !s.m.Held
		if ended {
			s.m.NextRun = time.Time{}
			s.dropQueuedRun()
		}
		if err := stop(s, ev); !ended || err != ErrNotRunning {
			return err
		}
		s.log(slog.LevelInfo, "the schedule of '%s' is stopped until the job is started", s.spec.Name)
		return nil
	}
}

func (m *Machine) timeLimitText() string {
	return fmt.Sprintf("time_limit: stopped after %v seconds", m.spec.TimeLimit.Seconds())
}

// handleRunningTimer handles the timer in RUNNING: it clears the flapping status and enforces time_limit.
func handleRunningTimer(s *step, ev Event) error {
	s.clearFlapping()
	switch limit := s.spec.TimeLimit; {
	case s.m.Overtime:
		return escalateStop(s, ev)
	case limit > 0 && s.isDue(s.extendedDeadline(limit)):
		s.log(slog.LevelWarn, "%s has run for %v seconds, and is stopped (time_limit)", s.spec.Name, limit.Seconds())
		s.stopForTimeout()
	}
	return nil
}
