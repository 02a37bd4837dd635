package deploy

import (
	"fmt"
	"slices"
	"strings"

	"github.com/supvisors/supvisors/internal/api/doctor"
	"github.com/supvisors/supvisors/internal/api/ops/progress"
	"github.com/supvisors/supvisors/internal/apps/rollout"
	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/supervisor"
)

// maxListed is how many names or lines one node reports for one purpose. All nodes store and send these reports.
const maxListed = 10

// describeTrial returns the progress notes that list the processes which this node restarted and checked for a
// new version.
func (d *driver) describeTrial(k subjectKind, r *rollout.Rollout, result supervisor.TrialResult,
	templates []string) []progress.Note {
	subject := r.Subject
	summary := progress.Summarize(
		newAction(progress.Wrote, templates),
		newAction(progress.Restarted, process.Names(result.Restarted)),
		newAction(progress.Started, process.Names(result.Started)),
		newAction(progress.Checked, process.Names(result.Checked)),
	)
	if spares := r.SparesOn(d.deps.NodeName); len(spares) > 0 && len(result.Started) > 0 {
		summary = summary.DisplayedAs(describeWithSpares(result, templates, spares))
	}
	if len(summary.Actions) == 0 && subject.Kind() == rollout.Release && len(d.affectedSpecs(k, subject)) == 0 {
		summary = progress.Message(fmt.Sprintf("warning: no process belongs to the release, so nothing was restarted "+
			"or checked: check programs in [release:%s]", subject.Name()))
	}
	var skipped []string
	for _, l := range result.Left {
		if l.Reason != supervisor.LeftStopped || !d.isActivated(r, l.Namespec) {
			skipped = append(skipped, describeSkipped(l, d.view()))
		}
	}
	lines := slices.Concat(limitLines(result.Notes), limitLines(skipped))
	return append([]progress.Note{summary}, progress.Messages(lines...)...)
}

// describeWithSpares returns the summary of a trial for a terminal. It marks the spares, which the user has not
// configured.
func describeWithSpares(result supervisor.TrialResult, templates []string, spares []cluster.ReplicaChange) string {
	started := process.Names(result.Started)
	for _, change := range spares {
		if i := slices.Index(result.Started, change.SpareName()); i >= 0 {
			started[i] += " as a temporary spare"
		}
	}
	return progress.Summarize(
		newAction(progress.Wrote, templates),
		newAction(progress.Restarted, process.Names(result.Restarted)),
		newAction(progress.Started, started),
	).Text
}

// isActivated reports whether a roll-out activates the program of a local process. The supervisor takes such a replica
// for stopped until the Master starts it.
func (d *driver) isActivated(r *rollout.Rollout, name process.Namespec) bool {
	p, err := d.deps.Supervisor.Process(name)
	if err != nil {
		return false
	}
	change := r.ChangeOf(p.Spec)
	return change != nil && change.Activates()
}

// newAction returns an action that has the first maxListed names, and counts the others.
func newAction(verb progress.Verb, names []string) progress.Action {
	listed := min(len(names), maxListed)
	return progress.Action{Verb: verb, Names: slices.Clone(names[:listed]), Omitted: len(names) - listed}
}

// describeUnmatched returns a warning for each entry in the programs of a release that matches no process of any node.
func (r *releases) describeUnmatched(name string) (warnings []string) {
	cfg := r.local.Supervisor.Loaded()
	section, _ := r.section(name)
	for _, p := range cfg.UnmatchedInRelease(section, doctor.KnownNames(cfg, r.scheduler.View())) {
		warnings = append(warnings, p.String())
	}
	return warnings
}

// describeRuns returns the notes about the running jobs that a trial has met.
func describeRuns(result supervisor.TrialResult) []progress.Note {
	var lines []string
	for _, l := range result.Left {
		switch l.Reason {
		case supervisor.LeftRunningJob:
			lines = append(lines, l.Namespec.String()+" is a running job, and gets the restored version at its next run")
		case supervisor.LeftRetiredJob, supervisor.LeftRetiredTask, supervisor.LeftEndedRun:
			lines = append(lines, l.String())
		}
	}
	return limitNotes(progress.Messages(lines...))
}

// describeSkipped explains why a roll-out did not restart a process. The supervisor cannot distinguish a user's
// stop from a stop by the cluster, such as a drain, so this function consults the cluster's desired state.
func describeSkipped(l supervisor.LeftAlone, v *cluster.View) string {
	if l.Reason == supervisor.LeftStopped && v != nil {
		_, replicas := v.FindReplicas(l.Namespec)
		for _, r := range replicas {
			if r.IsMeantFor(v.Self.Nick) && !r.IsStopped {
				return l.Namespec.String() + " was being restarted by another command"
			}
		}
		if p := v.Process(l.Namespec); p != nil && p.Desired {
			return l.Namespec.String() + " was stopped on this node by the cluster"
		}
	}
	return l.String()
}

// describeFailing lists the affected processes of this node that should be running but are not, each with the
// reason.
func (d *driver) describeFailing(k subjectKind, subject rollout.Subject, result supervisor.TrialResult) []string {
	var lines []string
	isListed := map[process.Namespec]bool{}
	add := func(failure *supervisor.UnhealthyError) {
		if ns := failure.Info.Namespec(); !isListed[ns] {
			isListed[ns] = true
			reason := failure.Error()
			if exit := doctor.DescribeExit(&failure.Info); failure.Reason == "" && exit != "" {
				reason += ": " + exit
			}
			if len(lines) == 0 { // One quotation for each node keeps the report small.
				quoted, _ := d.quoteFailure(failure)
				reason += quoted
			}
			lines = append(lines, d.deps.NodeName+": "+reason)
		}
	}
	for _, failure := range result.Failing {
		add(failure)
	}
	// The trial's result omits processes that failed while the daemon was restarting, so look for them here.
	affects := k.affects(subject.Name())
	for _, p := range d.deps.Supervisor.Processes() {
		shouldRun := d.deps.Supervisor.Autostarts(p.Spec) && p.Spec.Schedule == "" && !p.Info.Disabled
		if p.Info.State == process.Fatal && shouldRun && affects(p.Spec) && !d.isManaged(p.Info.Namespec()) {
			add(&supervisor.UnhealthyError{Info: p.Info})
		}
		// The trial does not monitor processes that a set leaves unchanged, so check their health here. The
		// ready_check of a process that an app leaves running says nothing about the new version.
		isExcused := p.Info.IsUnready || p.Info.Gate.IsWithheld
		if reason := p.Info.Unhealthy.Reason; reason != "" && !isExcused && affects(p.Spec) {
			add(&supervisor.UnhealthyError{Info: p.Info, Reason: "it is unhealthy: " + reason})
		}
	}
	return limitLines(lines)
}

func listProcesses(processes []process.Namespec) string { return listNames(process.Names(processes)) }

// listNames joins the first maxListed names, and counts the others.
func listNames(names []string) string {
	if len(names) <= maxListed {
		return strings.Join(names, ", ")
	}
	return fmt.Sprintf("%s and %d more", strings.Join(names[:maxListed], ", "), len(names)-maxListed)
}

// limitNotes keeps the first maxListed notes, and counts the others in a last note.
func limitNotes(notes []progress.Note) []progress.Note {
	if len(notes) <= maxListed {
		return notes
	}
	return append(slices.Clip(notes[:maxListed]), progress.Message(fmt.Sprintf("and %d more", len(notes)-maxListed)))
}

// limitLines keeps the first maxListed lines, and counts the others in a last line.
func limitLines(lines []string) []string { return limitLinesTo(maxListed, lines) }

func limitLinesTo(limit int, lines []string) []string {
	if len(lines) <= limit {
		return lines
	}
	return append(slices.Clip(lines[:limit]), fmt.Sprintf("and %d more", len(lines)-limit))
}
