package doctor

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/lib/shellword"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/rules"
)

// missingProblems returns a problem for a managed process that should be running but is not, unless the cluster
// is still trying to start it.
func missingProblems(v *cluster.View, app *cluster.ApplicationView, p *cluster.ProcessView) []Problem {
	m, isMissing := v.MissingProcess(app, p)
	// Each node reports the lack of a majority once, and not for each process.
	if !isMissing || m.Repairing || p.Status().BlockedBy == process.Majority {
		return nil
	}
	// The Master may have started the process on a node that this one does not see.
	if slices.ContainsFunc(v.Instances, func(n *cluster.InstanceView) bool {
		return v.IsHidden(n) && p.At(n.Identifier) != nil
	}) {
		return nil
	}
	name := p.Namespec.String()
	stepAdvice := AdviseOnSteps(v, app, p)
	hint := cmp.Or(stepAdvice, fmt.Sprintf("%s %s starts it; stop_process %[2]s records that it should stay down",
		chooseStartCommand(app, p), name))
	switch m.Kind {
	case cluster.MissingBlocked:
		hint = cmp.Or(stepAdvice, "get the required process running first; if this one does not follow, "+hint)
	case cluster.MissingFrozen:
		hint = "bring the lost node back; if it is gone for good, " + hint
	case cluster.MissingFailedEverywhere:
		hint = "remove the cause on one of these nodes; then " + hint
	case cluster.MissingWaiting:
		hint = "supervisorctl why " + shellword.Quote(name) + " tells more"
	}
	return []Problem{{
		Severity: Error,
		Name:     name,
		Check:    Missing,
		Problem:  "it should run, but " + m.Reason,
		Hint:     hint,

		IsBehindStep: stepAdvice != "",
	}}
}

// requiredProblems reports an application that runs without a required process, which the cluster will not start. The
// problem is only a warning, because a user has chosen to leave the process stopped.
func requiredProblems(v *cluster.View, app *cluster.ApplicationView, p *cluster.ProcessView) []Problem {
	if !v.LacksRequired(app, p) {
		return nil
	}
	name := p.Namespec.String()
	stepAdvice := AdviseOnSteps(v, app, p)
	hint := cmp.Or(stepAdvice, chooseStartCommand(app, p)+" "+name+" starts it") +
		"; stop_application " + shellword.Quote(app.Name) + " stops the other processes"
	if !slices.ContainsFunc(p.Infos, func(at cluster.ProcessAt) bool {
		return !at.Info.Disabled && isNodeRunning(v, at.Identifier)
	}) {
		hint = "bring back a node that has the program, or enable the program on a running node; then " + hint
	}
	return []Problem{{
		Severity: Warning,
		Name:     name,
		Check:    Missing,
		Problem:  "this required process is stopped, so the application " + app.Name + " has a major failure",
		Hint:     hint,

		IsBehindStep: stepAdvice != "",
	}}
}

// quorumProblems reports that no node can run a process with the partition policy QUORUM. The process states on
// the individual nodes do not show this problem.
func quorumProblems(v *cluster.View, app *cluster.ApplicationView, p *cluster.ProcessView) []Problem {
	if p.Rules.Partition != rules.Quorum {
		return nil
	}
	if v.IsUnplacedJob(p) {
		return []Problem{{
			Severity: Error,
			Name:     p.Namespec.String(),
			Check:    Missing,
			Problem: "no node can run the job: those that its rules allow are down or drained, " +
				"or do not have its schedule",
			Hint: "bring one of these nodes back, or change the identifiers of the job",
		}}
	}
	if m, _ := v.MissingProcess(app, p); m.Kind == cluster.MissingFailedEverywhere {
		return missingProblems(v, app, p)
	}
	return nil
}

// ParallelRuns warns about an exclusive job with overlap=allow. Its lease makes it skip overlapping runs.
func ParallelRuns(spec *process.Spec, isExclusive bool) []Problem {
	if spec.Overlap != process.OverlapAllow || !isExclusive {
		return nil
	}
	return []Problem{{
		Severity: Warning,
		Name:     spec.Namespec().String(),
		Check:    Rules,
		Problem:  "overlap=allow does not work for an exclusive job, so runs that overlap are skipped",
		Hint:     "use overlap=wait or skip",
	}}
}

// TakeoverCheck warns about a takeover_check option that is ignored because the process is not exclusive.
func TakeoverCheck(spec *process.Spec, isExclusive bool) []Problem {
	if spec.TakeoverCheck == "" || isExclusive {
		return nil
	}
	remedy := "give it the partition_policy QUORUM in the rules"
	if spec.Replica != nil {
		remedy = "run it with exclusive=true in a cluster"
	}
	return []Problem{{
		Severity: Warning,
		Name:     spec.Namespec().String(),
		Check:    Rules,
		Problem:  "its takeover_check is ignored, because it is not exclusive",
		Hint:     remedy + ", or use pre_start",
	}}
}
