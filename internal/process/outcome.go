package process

import (
	"cmp"
	"fmt"
	"log/slog"
	"strings"
	"time"

	"github.com/supvisors/supvisors/internal/lib/caller"
)

// Result says what became of a due run of a job.
type Result string

// The values of Result.
const (
	RunSucceeded Result = "succeeded"
	RunFailed    Result = "failed"
	RunSkipped   Result = "skipped" // The run was left out by design, for example because of the option overlap.
	RunMissed    Result = "missed"  // A fault has prevented the run.
	// RunDelayed means that a fault delays the run, but the run may still start. An Outcome records such a run as
	// RunMissed, because the Outcome is stored and may outlast the delay. Info.DelayedRun distinguishes the two cases.
	RunDelayed Result = "delayed"
)

// Outcome is the latest success, failure or miss of a job. A skipped run and a user's stop do not replace it.
type Outcome struct {
	// Result is empty if the job has no outcome.
	Result Result `json:"result,omitempty"`
	Reason string `json:"reason,omitempty"`
	// IsFatal is true if the run has failed without an exit from RUNNING.
	IsFatal bool `json:"fatal,omitempty"`
	// IsStalled is true if the run was missed because earlier runs do not finish.
	IsStalled bool `json:"stalled,omitempty"`
	// Node is the nick of the node that the outcome comes from. It is set only for a job under a lease.
	Node string `json:"node,omitempty"`
	// Time is when the run ended, or when the last missed run was due. Since is the first such time in the current
	// series of successes, or of failures and misses. Both are in Unix seconds.
	Time  int64 `json:"time,omitempty"`
	Since int64 `json:"since,omitempty"`
	// Token is the job's latest fencing token at the time, and Serial counts its outcomes.
	Token  int64 `json:"token,omitempty"`
	Serial int64 `json:"serial,omitempty"`
	// RunTimes passes from each outcome to the next.
	RunTimes RunTimes `json:"run_times,omitzero"`
}

// IsProblem reports whether the run has failed or was missed.
func (o Outcome) IsProblem() bool { return o.Result == RunFailed || o.Result == RunMissed }

// Supersedes reports whether o is a later outcome of a job than other, even if a clock was wrong. A run on the majority
// side of a partition supersedes the misses on the other side, because it has a greater token.
func (o Outcome) Supersedes(other Outcome) bool {
	return cmp.Or(cmp.Compare(o.Token, other.Token), cmp.Compare(o.Serial, other.Serial),
		cmp.Compare(o.Node, other.Node), cmp.Compare(o.Time, other.Time), cmp.Compare(o.Result, other.Result)) > 0
}

// Following returns o as the successor of before.
func (o Outcome) Following(before Outcome) Outcome {
	o.Token = max(o.Token, before.Token)
	o.Serial = before.Serial + 1
	o.Since = cmp.Or(o.Since, o.Time)
	if o.Result != "" {
		o.RunTimes = before.RunTimes
	}
	if o.Result == before.Result || o.IsProblem() && before.IsProblem() {
		o.Since = min(o.Since, before.Since)
	}
	return o
}

// AdoptOutcome takes over an outcome from an earlier daemon or another node, unless the machine has a later one.
func (m *Machine) AdoptOutcome(o Outcome) {
	if o.Supersedes(m.m.Outcome) {
		m.m.Outcome = o
	}
}

func (s *step) setOutcome(o Outcome) {
	if s.spec.RunsOnSchedule() {
		s.AdoptOutcome(s.ownership.Job.Outcome)
		o.Token = s.ownership.Job.Token
		s.m.Outcome = o.Following(s.m.Outcome)
	}
}

// recordRunEnd sets the outcome for a run that has reached a stopped state.
func (s *step) recordRunEnd(run Info) {
	s.endOverrun(run)
	o := Outcome{Result: RunFailed, Time: s.now.Unix()}
	switch {
	case run.State == Exited && run.Expected:
		o.Result = RunSucceeded
	case run.State != Stopped:
		o.Reason = run.DescribeExit()
		o.IsFatal = run.State != Exited
	case run.Cause.Kind == caller.ReasonNoLease, run.Cause.Kind == caller.ReasonNotAlive:
		o.Reason = "it was stopped, because " + run.Cause.Why
	default:
		return
	}
	s.setOutcome(o)
	if o.Result == RunSucceeded && s.spec.RunsOnSchedule() {
		s.m.Outcome.RunTimes.add(s.m.LastRun.Took, s.now)
	}
}

// DescribeExit returns a text that says why a process could not be started and how its last run ended.
func (i *Info) DescribeExit() string {
	if i.How != "" && i.SpawnErrKind == SpawnErrBadExit { // SpawnErr would repeat How.
		return i.How
	}
	return strings.Trim(i.SpawnErr+", "+i.How, ", ")
}

// Omission describes consecutive due times of a job that have no run of their own.
type Omission struct {
	// Result is RunSkipped, RunMissed or RunDelayed.
	Result Result
	Reason string
	First  time.Time
	// Count is at most maxCountedRuns.
	Count int
}

// maxCountedRuns bounds the time that it takes to count the due times of a long outage.
const maxCountedRuns = 10000

// Describe returns a sentence about the omitted runs of the named job.
func (o Omission) Describe(name string) string {
	first := o.First.Format(time.RFC3339)
	switch {
	case o.Count >= maxCountedRuns:
		return fmt.Sprintf("at least %d runs of %s since %s were %s: %s", o.Count, name, first, o.Result, o.Reason)
	case o.Count > 1:
		return fmt.Sprintf("%d runs of %s since %s were %s: %s", o.Count, name, first, o.Result, o.Reason)
	case o.Result == RunDelayed:
		return fmt.Sprintf("the run of %s at %s is delayed: %s", name, first, o.Reason)
	case o.Result == RunMissed:
		return fmt.Sprintf("the run of %s at %s was missed: %s", name, first, o.Reason)
	}
	return fmt.Sprintf("a run of %s is skipped: %s", name, o.Reason)
}

// omitRuns announces that the due times from first up to and including the Unix second last have no run.
func (s *step) omitRuns(result Result, reason string, first time.Time, last int64) {
	if s.plan == nil || !s.spec.RunsOnSchedule() {
		return
	}
	o := Omission{Result: result, Reason: reason, First: first}
	latest := last
	for due := first; !due.IsZero() && due.Unix() <= last && o.Count < maxCountedRuns; due = s.plan.Next(due) {
		o.Count++
		latest = due.Unix()
	}
	if o.Count == maxCountedRuns {
		latest = last
	}
	if o.Count == 0 {
		return
	}
	if result != RunSkipped {
		s.setOutcome(Outcome{Result: RunMissed, Reason: reason, Time: latest, Since: first.Unix()})
		s.log(slog.LevelWarn, "%s", o.Describe("'"+s.spec.Name+"'"))
	}
	s.emit(RunChanged{Info: s.Info(), Omitted: o})
}

// skipRun logs and announces that one run is left out.
func (s *step) skipRun(level slog.Level, reason string) {
	s.log(level, "a run of '%s' is skipped: %s", s.spec.Name, reason)
	s.omitRuns(RunSkipped, reason, s.now.Round(0), s.now.Unix())
}
