package doctor

import (
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/lib/shellword"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/rules"
)

// The state of a job's process is lost in a move or a restart, and changes with each run. The problem of a job
// therefore comes from its outcome. The state counts only if there is no outcome.

// DescribeOutcome returns a clause about a failed, delayed or missed run, or "" for any other outcome. delayedRun is the
// job's latest process.Info.DelayedRun.
func DescribeOutcome(o process.Outcome, delayedRun int64) string {
	switch o.Result {
	case process.RunFailed:
		return "its last run has failed: " + o.Reason
	case process.RunMissed:
		switch {
		case o.IsStalled:
			return "it seems to hang, and has missed runs: " + o.Reason
		case delayedRun == o.Time && delayedRun != 0:
			return "its last run is delayed: " + o.Reason
		case delayedRun > o.Time:
			return "its last run is delayed, and the one before was missed: " + o.Reason
		}
		return "its last run was missed: " + o.Reason
	}
	return ""
}

// outcomeProblem describes the failed, delayed or missed run in the outcome of a job. The start argument is the command
// that the hint suggests for running the job.
func outcomeProblem(i *process.Info, start string) Problem {
	name, o := i.Namespec().String(), i.Outcome
	p := Problem{
		Severity: Error,
		Name:     name,
		App:      i.Group,
		Check:    Exited,
		Problem:  DescribeOutcome(o, i.DelayedRun),
		Hint:     fmt.Sprintf("supervisorctl why %s shows more; %s %[1]s tries again", shellword.Quote(name), start),
		Impact:   "the job's work is not done until a run succeeds",
		Evidence: []string{name + ": " + o.Reason},
		Command:  "supervisorctl logs " + shellword.Quote(name),
		Since:    time.Unix(o.Since, 0),
		Instance: jobPrefix,
		Urgent:   true,
	}
	if o.IsFatal {
		p.Check = Fatal
	}
	suggestRollback(&p, i)
	switch {
	case o.IsStalled:
		p.Check = Missed
		p.Hint = "find out what the run waits for; supervisorctl restart " + shellword.Quote(name) +
			" replaces it, and the option time_limit ends such runs automatically"
		p.Evidence = []string{"no successful run is known"}
		if o.RunTimes.Since != 0 {
			p.Evidence[0] = fmt.Sprint("its longest recent success took ", o.RunTimes.Longest().Round(time.Millisecond))
		}
	case o.Result == process.RunMissed && i.DelayedRun != 0 && i.DelayedRun >= o.Time:
		p.Check = Missed
		p.IsDelayed = true
		p.Command = WhyCommand(name)
		p.Hint = "remove the cause if it lasts; " + delayedHint
		p.Evidence = []string{"the delayed run was due at " + time.Unix(i.DelayedRun, 0).UTC().Format(time.RFC3339)}
	case o.Result == process.RunMissed:
		p.Check = Missed
		p.Command = start + " " + shellword.Quote(name)
		p.Hint = "remove the cause; then " + p.Command + " runs it at once"
		p.Evidence = []string{"the last missed run was due at " + time.Unix(o.Time, 0).UTC().Format(time.RFC3339)}
	}
	return p
}

// delayedHint ends the advice for a delayed run. A start by hand would run the job twice.
const delayedHint = "the delayed run then starts by itself"

// adviseMajorityFirst replaces the advice to start a missed cluster-wide job while the node self has no majority,
// without which the job cannot start.
func adviseMajorityFirst(self string, found []Problem) {
	lacksMajority := func(p Problem) bool { return p.Node == self && p.Check == Majority && p.Severity == Error }
	if !slices.ContainsFunc(found, lacksMajority) {
		return
	}
	absent := slices.IndexFunc(found, func(p Problem) bool { return p.Instance == AbsentInstance })
	for i := range found {
		p := &found[i]
		if p.Check != Missed || p.At != "" {
			continue
		}
		p.Hint = "bring a majority of the voters back; then supervisorctl start " + shellword.Quote(p.Name) +
			" runs it at once"
		if p.IsDelayed {
			p.Hint = "bring a majority of the voters back; " + delayedHint
		}
		p.Command = WhyCommand(p.Name)
		if absent >= 0 {
			p.Command = found[absent].Command
		}
	}
}

func isFailedState(p Problem) bool { return p.Check == Fatal || p.Check == Exited }
func isFlapping(p Problem) bool    { return p.Check == Flapping }

// StandaloneProcess returns the problems of a process of a standalone daemon.
func StandaloneProcess(i *process.Info, now time.Time) []Problem {
	found := Process(i, now)
	isStopped := i.PlannedRun().IsZero()
	if i.Outcome.Result == "" || isStopped && i.Version == 0 || slices.ContainsFunc(found, isFlapping) {
		return found
	}
	found = slices.DeleteFunc(found, isFailedState)
	if i.Outcome.IsProblem() && !isStopped {
		found = append(found, outcomeProblem(i, localStart))
	}
	return found
}

// withOutcomes replaces the failures that the states of a job's processes show by the problems of its outcomes.
func withOutcomes(v *cluster.View, job *cluster.ProcessView, start string, found []Problem) []Problem {
	if !job.RunsOnSchedule() || slices.ContainsFunc(found, isFlapping) {
		return found
	}
	isClusterWide := job.Rules.Partition == rules.Quorum
	copies := slices.DeleteFunc(slices.Clone(job.Infos), func(at cluster.ProcessAt) bool {
		return at.Info.Outcome.Result == "" || !isNodeRunning(v, at.Identifier) || at.Info.NextRun == 0 && !job.IsReplica
	})
	if isClusterWide {
		copies = latestOutcome(copies)
	}
	for _, at := range copies {
		found = slices.DeleteFunc(found, func(p Problem) bool {
			return isFailedState(p) && (isClusterWide || p.At == at.Identifier)
		})
		if !at.Info.Outcome.IsProblem() || job.IsReplica && isStoppedReplica(v, at.Info) {
			continue
		}
		info := toProcessInfo(at.Info)
		info.DelayedRun = delayedRun(v, job)
		p := outcomeProblem(info, start)
		switch {
		case !isClusterWide:
			p.At = at.Identifier
		case p.Check == Missed:
		case at.Info.Outcome.Node == "": // An outcome gets the name of its node only when that node shares it.
			p.At = at.Identifier
		default:
			p.At = findIdentifier(v, at.Info.Outcome.Node)
		}
		if !isClusterWide && !job.IsReplica {
			p.Instance += at.Identifier
		}
		found = append(found, p)
	}
	return found
}

// delayedRun returns the latest delayed run of a job on the running nodes, or 0.
func delayedRun(v *cluster.View, job *cluster.ProcessView) (due int64) {
	for _, at := range job.Infos {
		if isNodeRunning(v, at.Identifier) {
			due = max(due, at.Info.DelayedRun)
		}
	}
	return due
}

// latestOutcome reduces the copies of a cluster-wide job to the one with the latest outcome.
func latestOutcome(copies []cluster.ProcessAt) []cluster.ProcessAt {
	if len(copies) == 0 {
		return nil
	}
	latest := copies[0]
	for _, at := range copies {
		if at.Info.Outcome.Supersedes(latest.Info.Outcome) {
			latest = at
		}
	}
	return []cluster.ProcessAt{latest}
}

// findIdentifier returns the identifier of the node with a nick, or "".
func findIdentifier(v *cluster.View, nick string) string {
	if nodes := v.InstancesWithNick(nick); len(nodes) > 0 {
		return nodes[0].Identifier
	}
	return ""
}

// OutcomeAt returns the outcome of a job as one node reports it. info may be nil.
func OutcomeAt(info *cluster.ProcessInfo) process.Outcome {
	if info == nil {
		return process.Outcome{}
	}
	if info.Outcome.Result == "" && Failed(info.State, info.Expected) {
		return process.Outcome{Result: process.RunFailed, Reason: DescribeExit(toProcessInfo(info))}
	}
	return info.Outcome
}

// clockWarningPeriod is how long a corrected clock is reported.
const clockWarningPeriod = time.Hour

// JobClocks remembers the last wrong clock that a job of this node has met. It is safe for concurrent use.
type JobClocks struct {
	mu      sync.Mutex
	problem Problem
}

// Observe records a change if it reports a wrong clock.
func (c *JobClocks) Observe(change *process.RunChanged, now time.Time) {
	if change.ClockError == 0 {
		return
	}
	name := change.Info.Namespec().String()
	c.mu.Lock()
	defer c.mu.Unlock()
	c.problem = Problem{
		Severity: Warning,
		Check:    Clock,
		Instance: "jobs",
		Problem: fmt.Sprintf("a clock was %v ahead, so jobs such as %s may have run early or twice",
			change.ClockError, name),
		Hint:    "check their results, and synchronize the clocks of all hosts, for example with NTP",
		Command: "supervisorctl history " + shellword.Quote(name),
		Since:   now,
		Until:   now.Add(clockWarningPeriod),
	}
}

// Problems returns a warning if a job has recently met a wrong clock.
func (c *JobClocks) Problems(now time.Time) []Problem {
	c.mu.Lock()
	defer c.mu.Unlock()
	if !now.Before(c.problem.Until) {
		return nil
	}
	return []Problem{c.problem}
}
