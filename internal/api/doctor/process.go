package doctor

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/lib/shellword"
	"github.com/supvisors/supvisors/internal/lib/timespec"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/rules"
)

// Failed reports whether a process is down because of a failure.
func Failed(s process.State, expected bool) bool {
	return s == process.Fatal || s == process.Unknown || s == process.Exited && !expected
}

// Process returns the problems of a process on one node, the most serious first. The doctor, why and status
// commands, the web pages and the notifications all use it.
func Process(i *process.Info, now time.Time) []Problem { return processProblems(i, localStart, now) }

// localStart is the command that starts a replica, or a process of the node that receives the command.
const localStart = "supervisorctl start"

// chooseStartCommand returns the command that starts a process. For a managed process, it also works on a node that
// does not have the process.
func chooseStartCommand(app *cluster.ApplicationView, p *cluster.ProcessView) string {
	if !app.Rules.Managed || p.IsReplica {
		return localStart
	}
	strategy := app.Rules.StartingStrategy
	if strategy == rules.Local {
		strategy = rules.Config
	}
	return "supervisorctl start_process " + strategy.String()
}

// processProblems is like Process. The start argument is the command that the hints suggest for starting the process.
func processProblems(i *process.Info, start string, now time.Time) (found []Problem) {
	name := i.Namespec().String()
	add := func(check Check, problem, hint string, args ...any) {
		found = append(found, Problem{
			Severity: Error,
			Name:     name,
			Check:    check,
			Problem:  problem,
			Hint:     fmt.Sprintf(hint, args...),
		})
	}
	switch {
	case i.State != process.Fatal && i.Flapping(now) && i.Cause.Kind.IsLostLease():
		add(Flapping, lostLeasesProblem, LostLeaseHint)
		found[0].Until = i.FlappingUntil
		found[0].IsLeaseLost = true
	case i.State != process.Fatal && i.Flapping(now):
		add(Flapping, "it is flapping: it keeps being restarted automatically",
			"supervisorctl why %s shows how it exits; set restart_delay to restart it less often", shellword.Quote(name))
		if i.Cause.Kind.IsAutomaticRestart() { // restart_delay does not apply to such a restart.
			found[0].Hint = "remove the reason for its restarts: " + i.Cause.Why
		}
		found[0].Until = i.FlappingUntil
		suggestRollback(&found[0], i)
	case i.IsStoppedAfterFailure:
	case Failed(i.State, i.Expected):
		check, problem := Fatal, "it is "+i.State.String()
		if i.State == process.Exited {
			check = Exited
		}
		if !i.NextRun.IsZero() {
			problem = "its last run has failed"
		}
		if how := DescribeExit(i); how != "" {
			problem += ": " + how
		}
		add(check, problem, "supervisorctl why %s shows more; %s %[1]s tries again", shellword.Quote(name), start)
		found[0].IsNodeLost = i.SpawnErrKind == process.SpawnErrNodeLost
		suggestRollback(&found[0], i)
	case i.Culprit == process.Majority:
		// A missing majority is reported once for the node, not for each process.
	case i.Culprit != "":
		add(Needs, "it waits for "+i.Culprit+", which will not start by itself", "supervisorctl why %s",
			shellword.Quote(i.Culprit))
	}
	if i.Unhealthy.IsAddress {
		add(Unhealthy, "it is unhealthy: "+i.Unhealthy.Reason,
			"repair the network of its host, or move %s to another node", name)
	} else if i.Gate.IsWithheld {
		add(Unhealthy, "it is unhealthy: "+i.Unhealthy.Reason,
			"supervisorctl logs %s may show why; if its host is at fault, repair or drain that node",
			shellword.Quote(name))
	} else if i.IsUnready {
		add(Unhealthy, "it is unhealthy: "+i.Unhealthy.Reason,
			"supervisorctl logs %s may show why; if it hangs, restart it, "+
				"or add an alive_check to restart it automatically", shellword.Quote(name))
	} else if i.Unhealthy.Reason != "" {
		add(Unhealthy, "it is unhealthy: "+i.Unhealthy.Reason,
			"supervisorctl restart %s; with alive_action=restart the daemon restarts it automatically",
			shellword.Quote(name))
	} else if i.Gate.FailsVisitors() {
		add(Unhealthy, "it is unhealthy: "+i.Gate.Reason, "supervisorctl logs %s may show why", shellword.Quote(name))
	}
	return found
}

// MayBeWarmingUp reports whether a problem comes from the page check that admits a replica to traffic (see
// process.Gate). Such a problem raises no immediate alert.
func MayBeWarmingUp(p Problem, i *process.Info) bool {
	return p.Check == Unhealthy && (i.Gate.IsWithheld || i.Gate.FailsVisitors() && i.Unhealthy.Reason == "")
}

// suggestRollback replaces the hint of a problem with rollback instructions if the failure began with a
// roll-out.
func suggestRollback(problem *Problem, i *process.Info) {
	if i.Rollout.Rollback == "" {
		return
	}
	problem.Rollback = "supervisorctl " + i.Rollout.Rollback
	problem.Hint = fmt.Sprintf("this began with %s: supervisorctl why %s shows more; supervisorctl %s rolls back",
		i.Rollout.Name, shellword.Quote(i.Namespec().String()), i.Rollout.Rollback)
}

// DescribeExit returns a text that says why a process could not be started and how its last run ended.
func DescribeExit(i *process.Info) string {
	if i.SpawnErrKind == process.SpawnErrNodeLost {
		// Neither field helps here: SpawnErr has the generic text of Supvisors, and How describes an earlier
		// run.
		return "its node is lost"
	}
	return i.DescribeExit()
}

// Programs returns the problems of all processes in the cluster. The texts are the same on every node.
func Programs(v *cluster.View, now time.Time) (found []Problem) {
	v = WithNeededVerdicts(v)
	for _, app := range v.Applications {
		for _, p := range app.Processes {
			for _, problem := range ClusterProcess(v, app, p, now) {
				if len(v.Instances) > 1 && problem.At != "" {
					problem.Problem = "on " + nick(v, problem.At) + " " + problem.Problem
				}
				found = append(found, problem)
			}
		}
	}
	return found
}

// ClusterProcess returns the problems of one process across the cluster, including conflicts between nodes. For
// a managed application, it checks the nodes where the process is running, or else the node where it ran last.
// For an application without rules, it checks every running node, because their processes are independent.
// A caller that loops over processes must pass a view from [WithNeededVerdicts].
func ClusterProcess(
	v *cluster.View, app *cluster.ApplicationView, p *cluster.ProcessView, now time.Time,
) []Problem {
	found := withOutcomes(v, p, chooseStartCommand(app, p), stateProblems(v, app, p, now))
	markPlannedWork(v, p.Namespec, found)
	return found
}

// stateProblems returns the problems that the states of a process on its nodes show.
func stateProblems(
	v *cluster.View, app *cluster.ApplicationView, p *cluster.ProcessView, now time.Time,
) (found []Problem) {
	if p.IsReplica {
		return replicaProblems(v, p, now)
	}
	name := p.Namespec.String()
	switch {
	case p.Duplicates != nil:
		found = append(found, duplicatesProblem(v, p))
	case app.InConflict(p):
		found = append(found, Problem{
			Severity: Error,
			Name:     name,
			Check:    Conflict,
			Problem:  "it runs more than once: on " + strings.Join(nicks(v, p.Running), ", "),
			Hint:     "supervisorctl conciliate SENICIDE keeps the newest process, INFANTICIDE the oldest",
		})
	}
	last := LatestCopy(p)
	// A node that was cut off brings back its failure to place the process, until it learns that the process runs.
	hasFoundNode := p.LacksNode() && p.State == process.Running
	if p.HasOutdatedFailure() {
		last = nil
	} else if p.Reason != "" && Failed(p.Shown, p.Expected) && !hasFoundNode {
		problem := fmt.Sprintf("it is %s: %s", p.Shown, p.Reason)
		if p.Detail != "" {
			problem += "; " + p.Detail
		}
		found = append(found, Problem{
			Severity: Error,
			Name:     name,
			Check:    Fatal,
			Problem:  problem,
			Hint:     fmt.Sprintf("%s tells more; %s %s tries again", WhyCommand(name), chooseStartCommand(app, p), name),
			Since:    timespec.FromUnix(p.Forced),

			LacksNode:  p.LacksNode(),
			IsNodeLost: v.HasRegainedNode(p),
		})
		last = nil
	}
	for i := range p.Infos {
		at := &p.Infos[i]
		isIndependent := !app.Rules.Managed && isNodeRunning(v, at.Identifier)
		isRelevant := at == last || isIndependent || slices.Contains(p.Running, at.Identifier)
		if !isRelevant || isPlannedShutdown(v, at.Identifier) {
			continue
		}
		for _, problem := range processProblems(toProcessInfo(at.Info), chooseStartCommand(app, p), now) {
			problem.At = at.Identifier
			found = append(found, problem)
		}
	}
	found = append(found, quorumProblems(v, app, p)...)
	if len(found) == 0 { // Any other problem already says why the process does not run.
		return append(missingProblems(v, app, p), requiredProblems(v, app, p)...)
	}
	correctRetryHints(v, app, p, found)
	return found
}

// NewFailure returns the problem that has begun with a change of a process on a running node, if there is one. v is
// the view that has the fact.
func NewFailure(v *cluster.View, f cluster.Fact) (p Problem, isFailure bool) {
	if f.Was == nil || f.Is == nil || f.State != cluster.InstanceRunning || f.Is.SpawnErrKind == process.SpawnErrNodeLost {
		return p, false
	}
	info := toProcessInfo(f.Is)
	before, after := Process(toProcessInfo(f.Was), f.At), Process(info, f.At)
	if len(after) == 0 || MayBeWarmingUp(after[0], info) || len(before) > 0 && before[0].Check == after[0].Check {
		return p, false
	}
	if failed := v.Process(info.Namespec()); failed != nil {
		correctRetryHints(v, v.Application(info.Group), failed, after)
	}
	p = after[0]
	p.At, p.App, p.Since, p.Command = f.Node.Identifier, f.Is.Group, f.At, WhyCommand(p.Name)
	p.Problem = "on " + f.Node.Nick + " " + p.Problem
	if f.Is.IsReplica {
		p.Processes = []string{p.Name}
		p.Name = process.Namespec{Group: f.Is.Group, Process: f.Is.Program}.String()
		p.attributeTo(info.Namespec())
	}
	return p, true
}

// duplicatesProblem reports a process that runs on several nodes although its policy QUORUM forbids that.
func duplicatesProblem(v *cluster.View, p *cluster.ProcessView) Problem {
	name := p.Namespec.String()
	return Problem{
		Severity: Error,
		Name:     name,
		Check:    Conflict,
		Problem:  "it is exclusive, but runs more than once: on " + strings.Join(nicks(v, p.Duplicates), ", "),
		Hint: "stop all copies but one with supervisorctl stop --nodes NODE " + shellword.Quote(name) +
			", check its data, and give all nodes the same rules and voters",
		Urgent: true,
	}
}

// LatestCopy returns the copy of a process on a node where it is running, or else on the node where it last ran
// or failed to start. It returns nil if no start was ever attempted.
func LatestCopy(p *cluster.ProcessView) *cluster.ProcessAt {
	var last *cluster.ProcessAt
	for i := range p.Infos {
		at := &p.Infos[i]
		switch {
		case slices.Contains(p.Running, at.Identifier):
			return at
		case (at.Info.Start > 0 || Failed(at.Info.State, at.Info.Expected)) &&
			(last == nil || at.Info.Now > last.Info.Now):
			last = at
		}
	}
	return last
}

// DescribeExitAt is like DescribeExit for the copy of a process on one node of the cluster.
func DescribeExitAt(at *cluster.ProcessAt) string { return DescribeExit(toProcessInfo(at.Info)) }

// toProcessInfo converts the process state that a node reported to the cluster into a process.Info.
func toProcessInfo(c *cluster.ProcessInfo) *process.Info {
	i := &process.Info{
		Group:         c.Group,
		Name:          c.Name,
		State:         c.State,
		Expected:      c.Expected,
		SpawnErr:      c.SpawnErr,
		How:           c.How,
		Restarts:      c.Restarts,
		Culprit:       c.BlockedBy,
		SpawnErrKind:  c.SpawnErrKind,
		FlappingUntil: timespec.FromUnix(c.FlappingUntil),
		NextRun:       timespec.FromUnix(c.NextRun),
	}
	i.Unhealthy.IsAddress = c.AddressLost
	i.Unhealthy.Reason = c.Unhealthy
	i.IsUnready = c.IsUnready
	i.IsStoppedAfterFailure = c.IsStoppedAfterFailure
	i.Gate = c.Gate
	i.Outcome = c.Outcome
	i.Rollout = c.Rollout
	return i
}

func isNodeRunning(v *cluster.View, identifier string) bool {
	i := v.Instance(identifier)
	return i != nil && i.State == cluster.InstanceRunning
}

// isPlannedShutdown reports whether a node is shutting down or has shut down at a user's request. Its stopped
// programs are then no problem.
func isPlannedShutdown(v *cluster.View, identifier string) bool {
	i := v.Instance(identifier)
	return i != nil && (i.DownReason.IsPlanned() || i.ShutdownText() != "")
}

func nick(v *cluster.View, identifier string) string {
	if i := v.Instance(identifier); i != nil && i.Nick != "" {
		return i.Nick
	}
	return identifier
}

// nicks returns the nicknames of the nodes. It sorts them, so that every node produces the same text.
func nicks(v *cluster.View, identifiers []string) (names []string) {
	for _, identifier := range identifiers {
		names = append(names, nick(v, identifier))
	}
	slices.Sort(names)
	return names
}
