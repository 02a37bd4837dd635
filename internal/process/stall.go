package process

import (
	"fmt"
	"log/slog"
	"time"
)

// A job has stalled if it was still running at stallDueTimes consecutive scheduled times, and no run has ended for
// stallFactor times the duration of the longest recent successful run. If no run has succeeded, that time limit is
// defaultStallTime.
const (
	stallDueTimes    = 3
	stallFactor      = 3
	defaultStallTime = time.Hour
)

// successPeriod is the least time for which a success counts as recent. It covers a job's busiest hour of the day.
const successPeriod = 24 * time.Hour

// RunTimes holds the durations of a job's longest successes in the last two periods that had a success.
type RunTimes struct {
	Current  time.Duration `json:"current,omitempty"`
	Previous time.Duration `json:"previous,omitempty"`
	// Since is the beginning of the current period in Unix seconds. It is 0 if the job has never succeeded.
	Since int64 `json:"since,omitempty"`
}

func (r *RunTimes) add(took time.Duration, now time.Time) {
	if now.Sub(time.Unix(r.Since, 0)).Abs() >= successPeriod {
		*r = RunTimes{Previous: r.Current, Since: now.Unix()}
	}
	r.Current = max(r.Current, took)
}

// Longest returns the duration of the longest recent success.
func (r RunTimes) Longest() time.Duration { return max(r.Current, r.Previous) }

func (r RunTimes) stallTime() time.Duration {
	if r.Since == 0 {
		return defaultStallTime
	}
	return stallFactor * r.Longest()
}

// Overrun describes the consecutive scheduled times at which the job was still running.
type Overrun struct {
	DueTimes int `json:"due_times,omitempty"`
	// Since is the time from which a run is known to have been open, while none has ended.
	Since time.Time `json:"since,omitzero"`
	// Token is the fencing token of an open run on another node, and 0 for a local run.
	Token int64 `json:"token,omitempty"`
}

// checkOverrun counts a scheduled time at which the job is still running. If the job has stalled, checkOverrun records
// that as the job's outcome.
func (s *step) checkOverrun(due time.Time) {
	first, job := Overrun{Since: s.now}, s.ownership.Job
	switch {
	case !s.spec.RunsOnSchedule():
		return
	case s.m.PID != 0:
		first.Since = s.m.Start
		if s.overlap() == OverlapAllow && s.m.LastRun.End.After(first.Since) {
			first.Since = s.m.LastRun.End
		}
	case job.RunningOn != "" && s.ownership.RunsOn == "": // The other node may no longer follow the schedule.
		first.Token = job.Token
	case s.m.State.IsStopped(), s.m.Phase == AwaitLease, s.m.BlockedBy != "": // These waits have their own problems.
		s.m.Overrun = Overrun{}
		return
	}
	overrun := &s.m.Overrun
	if overrun.DueTimes == 0 || overrun.Token != first.Token {
		*overrun = first
	}
	overrun.DueTimes++
	lasted := s.now.Sub(overrun.Since)
	if overrun.DueTimes < stallDueTimes || lasted < s.m.Outcome.RunTimes.stallTime() {
		return
	}
	reason := fmt.Sprintf("no run has finished in %v, while %d more were due", lasted.Round(time.Second), overrun.DueTimes)
	if !s.m.Outcome.IsStalled {
		s.log(slog.LevelWarn, "'%s' seems to hang: %s", s.spec.Name, reason)
	}
	s.setOutcome(Outcome{Result: RunMissed, IsStalled: true, Reason: reason, Time: due.Unix()})
}

// endOverrun notes the end of a run. The count continues if overlap=replace has stopped the run, or if its start was
// refused because of the open run on another node.
func (s *step) endOverrun(run Info) {
	isReplaced := s.m.RunQueued && s.overlap() == OverlapReplace
	if run.State != Stopped || !isReplaced && s.m.Overrun.Token == 0 {
		s.m.Overrun = Overrun{}
	}
}
