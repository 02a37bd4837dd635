package process

import (
	"fmt"
	"log/slog"
	"time"

	"github.com/supvisors/supvisors/internal/caller"
)

// A schedule wishes starts by the wall clock. What comes of such a wish, the event DoRun, is decided by the table as for all others.

// beginSchedule has the process run by its schedule from now on, if it has one.
func (s *step) beginSchedule() {
	s.m.Planned = false
	if s.plan != nil && s.m.NextRun.IsZero() {
		s.m.NextRun = s.plan.Next(s.now.Round(0))
	}
}

// resumeSchedule begins the schedule where a daemon before this one has left it: with catch_up, what came due since is done now.
func (s *step) resumeSchedule(due time.Time) {
	s.beginSchedule()
	missed := s.spec.CatchUp && s.due(due)
	sooner := s.spec.CatchUp && due.Before(s.m.NextRun) // an interval goes on
	if !due.IsZero() && (missed || sooner) && !s.m.NextRun.IsZero() {
		s.m.NextRun = due
	}
}

// keepSchedule does what the schedule wants by now. A daemon that ends leaves that to the next one.
func (s *step) keepSchedule() {
	if s.m.Held || s.m.Planned {
		return
	}
	s.followClusterJob()
	if s.due(s.m.NextRun) {
		due := s.m.NextRun
		s.m.NextRun = s.runAfter(due)
		s.tellMissed(due)
		if s.ownership.Leased {
			s.runClusterJob(due)
		} else {
			s.runNow(due.Unix())
		}
	}
	if s.m.RunWaits && s.m.State.IsStopped() {
		s.m.RunWaits = false
		s.runNow(0)
	}
}

// runNow has the table decide on a run. Nobody hears of a refusal.
func (s *step) runNow(due int64) {
	s.cause = causeOf(DoRun{})
	_ = table[s.m.State][onRun](s, DoRun{due})
}

// runAfter returns the time of the run after one that was due by now. Those that were missed in between are not made up for.
func (s *step) runAfter(due time.Time) time.Time {
	now := s.now.Round(0)
	if interval := s.plan.Interval(); interval > 0 {
		return due.Add(now.Sub(due)/interval*interval + interval)
	}
	return s.plan.Next(now)
}

// tellMissed says that a run which was due comes so late that others were missed: the machine is busy, it slept, or the daemon was down.
func (s *step) tellMissed(due time.Time) {
	late := s.now.Round(0).Sub(due)
	if late < time.Second { // there is no schedule with shorter pauses
		return
	}
	missed := late >= s.plan.Interval()
	if s.plan.Interval() == 0 {
		next := s.plan.Next(due)
		missed = !next.IsZero() && !next.After(s.now)
	}
	if missed {
		s.log(slog.LevelWarn, "a run of '%s' comes %v late; those that were due since are left out", s.spec.Name,
			late.Round(time.Millisecond))
	}
}

// clockSet goes on by a wall clock that was set. A time that it has jumped over is due. One that is further away then is replaced by that one which is
// nearest to when the run would have come, so that what was done already is not done again.
func (s *step) clockSet(by time.Duration) {
	planned := s.m.NextRun.Add(by)
	switch {
	case s.m.NextRun.IsZero():
	case s.plan.Interval() > 0:
		s.m.NextRun = planned
	case by < 0:
		s.m.NextRun = s.plan.Nearest(s.now.Round(0), planned)
	}
}

// overlap is a run whose time comes while the one before has not ended.
func overlap(s *step, ev Event) error {
	if due := ev.(DoRun).Due; s.ownership.Leased && due != 0 && due == s.m.Due {
		return nil // The timer and the catch-up have asked for the same run.
	}
	if s.spec.Overlap == OverlapAllow {
		s.runInParallel()
		return nil
	}
	if s.spec.Overlap == OverlapSkip || s.m.PID == 0 { // one that waits for its begin is as good
		s.log(slog.LevelInfo, "a run of '%s' is skipped: the one before has not ended", s.spec.Name)
		return nil
	}
	s.m.RunWaits = true
	if s.spec.Overlap == OverlapReplace && s.m.State != Stopping {
		s.log(slog.LevelInfo, "stopping %s for its next run", s.spec.Name)
		s.cause = Cause{Why: "its next run is due", Kind: caller.ReasonOther}
		return stop(s, DoStop{})
	}
	return nil
}

// endSchedule makes a stop by somebody that of the schedule, too. Between two runs, that is all there is to be stopped.
func endSchedule(stop action) action {
	return func(s *step, ev Event) error {
		if ev.(DoStop).KeepSchedule {
			s.m.RunWaits = false
			return stop(s, ev)
		}
		ended := !s.m.NextRun.IsZero() && !s.m.Held
		if ended {
			s.m.NextRun = time.Time{}
			s.m.RunWaits = false
		}
		if err := stop(s, ev); !ended || err != ErrNotRunning {
			return err
		}
		s.log(slog.LevelInfo, "the schedule of '%s' has ended until it is started", s.spec.Name)
		return nil
	}
}

func (m *Machine) timeLimitText() string {
	return fmt.Sprintf("time_limit: stopped after %v seconds", m.spec.TimeLimit.Seconds())
}

// runTimer looks at a run that takes its time.
func runTimer(s *step, ev Event) error {
	s.calmDown()
	switch limit := s.spec.TimeLimit; {
	case s.m.Overtime:
		return insist(s, ev)
	case limit > 0 && s.due(s.ends(limit)):
		s.log(slog.LevelWarn, "%s has run for %v seconds, and is stopped (time_limit)", s.spec.Name, limit.Seconds())
		s.endOvertime()
	}
	return nil
}
