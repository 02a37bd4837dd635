package doctor

import (
	"fmt"
	"slices"

	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/cluster/plan"
	"github.com/supvisors/supvisors/internal/lib/shellword"
	"github.com/supvisors/supvisors/internal/process"
)

// The start of a single process does not wait for the steps before it. This file therefore replaces the advice to start
// a process that follows an unfinished step. An application with a start_sequence has steps that are safe to repeat, so
// the advice is to start that application. For any other application, the advice is to run only the step.

// AdviseOnSteps returns what a user can do about a process that is down behind a step. It returns "" if no step is in
// the way, so that the process may be started alone.
func AdviseOnSteps(v *cluster.View, app *cluster.ApplicationView, p *cluster.ProcessView) string {
	if !app.Rules.Managed || !p.FollowsSequence() {
		return ""
	}
	if !p.Desired && !slices.ContainsFunc(app.Processes, (*cluster.ProcessView).IsStep) { // This case is worth no decision.
		return ""
	}
	v = v.WithVerdicts()
	verdict, step := v.Verdict(p), findUnfinishedStep(v, app, p.Rules.StartSequence)
	hasSequence := app.Rules.StartSequence > 0
	if remedy := verdict.Remedy(); remedy != "" {
		// If the step has succeeded elsewhere, a start of the application would not run it on the host that lacks it.
		isRunByApplication := hasSequence && step != nil && step.Namespec == verdict.Blocker.Name
		if !isRunByApplication {
			return remedy
		}
	}
	switch {
	case awaitsStep(v, verdict), step != nil && startsByItself(verdict):
		return "no command is needed: the cluster starts it when the steps before it have ended"
	case step == nil:
		return ""
	}
	isUnderWay := len(step.Running) > 0 || startsByItself(v.Verdict(step))
	switch {
	case isUnderWay && hasSequence:
		return fmt.Sprintf("let the step %s end; then %s", step.Namespec, adviseApplicationStart(app))
	case isUnderWay:
		return fmt.Sprintf("let the step %s end before you start this process", step.Namespec)
	case hasSequence:
		return "once the cause is removed, " + adviseApplicationStart(app)
	}
	return fmt.Sprintf("the step %s must succeed first; if it is safe to run, %s %[1]s runs it",
		step.Namespec, chooseStartCommand(app, step))
}

func adviseApplicationStart(app *cluster.ApplicationView) string {
	return "supervisorctl start " + shellword.Quote(app.Name) +
		" starts the rest of the application in order, but can repeat finished steps"
}

// startsByItself reports whether a process will start without a user. A deferred start may wait for a failed process.
func startsByItself(verdict plan.Verdict) bool {
	return IsStartPending(verdict) && verdict.Reason != plan.Halted
}

// awaitsStep reports whether a start waits for a step, or for an earlier application that has yet to finish one.
func awaitsStep(v *cluster.View, verdict plan.Verdict) bool {
	blocker := verdict.Blocker
	if !startsByItself(verdict) || blocker == nil {
		return false
	}
	return blocker.IsStep || verdict.Reason == plan.AwaitsApplication &&
		findUnfinishedStep(v, v.Application(blocker.Name.Group), plan.LastPosition) != nil
}

// findUnfinishedStep returns the first step of an application that comes before a start_sequence and has yet to
// succeed, or nil.
func findUnfinishedStep(v *cluster.View, app *cluster.ApplicationView, before int) (first *cluster.ProcessView) {
	for _, p := range app.Processes {
		if p.IsStep() && p.Rules.StartSequence < before && isUnfinished(v.Verdict(p)) {
			first, before = p, p.Rules.StartSequence
		}
	}
	return first
}

// isUnfinished reports whether the later programs still need the step that a verdict is about. They need no step that
// has never been asked for, and no optional step that has failed or was stopped.
func isUnfinished(verdict plan.Verdict) bool {
	step := verdict.Process
	switch {
	case step == nil:
		return false
	case len(step.UpOn) > 0, IsStartPending(verdict):
		return true
	case step.HasDoneItsWork(), step.IsDisabled:
		return false
	case step.Phase == plan.PhaseFailed, verdict.Reason == plan.StoppedByUser:
		return step.HoldsUp
	}
	return step.Want != plan.WantNothing
}

// correctRetryHints changes the problems of a failed process, whose usual advice is another start of that process. That
// start is wrong behind a step, and is not enough for a step that has left later programs down. If the cluster's own
// start waits for another process or is halted by it, the problem names that process.
func correctRetryHints(v *cluster.View, app *cluster.ApplicationView, p *cluster.ProcessView, found []Problem) {
	if !slices.ContainsFunc(found, isFailedState) {
		return
	}
	advice := AdviseOnSteps(v, app, p)
	m, _ := v.MissingProcess(app, p)
	for i := range found {
		problem := &found[i]
		if isFailedState(*problem) && (isQueuedBehindProcess(m) || isHaltedByProcess(m)) {
			problem.Problem += "; " + m.Verdict.String()
		}
		switch {
		case !isFailedState(*problem):
		case advice != "":
			problem.Hint, problem.IsBehindStep = advice, true
			if m.Kind == cluster.MissingStep && p.Detail == "" { // The detail of a refused start already names the step.
				problem.Problem += "; " + m.Reason
			}
		case isQueuedBehindProcess(m):
			problem.Hint = Advise(m.Verdict)
		case problem.Rollback == "" && !startsByItself(m.Verdict) && leavesSequenceUnfinished(app, p):
			problem.Hint = WhyCommand(problem.Name) + " shows more; once the cause is removed, " + adviseApplicationStart(app)
		}
	}
}

// isQueuedBehindProcess reports whether the cluster starts a missing process as soon as another one is ready.
func isQueuedBehindProcess(m cluster.Missing) bool {
	return m.Kind == cluster.MissingQueued && m.Verdict.Blocker != nil
}

// isHaltedByProcess reports whether a required earlier process keeps down a missing process that has not failed itself.
func isHaltedByProcess(m cluster.Missing) bool {
	return m.Verdict.Reason == plan.Halted && m.Kind != cluster.MissingFailed
}

// leavesSequenceUnfinished reports whether p is a step of an application with a start_sequence, and a later process
// that should run is down.
func leavesSequenceUnfinished(app *cluster.ApplicationView, p *cluster.ProcessView) bool {
	isLeftDown := func(later *cluster.ProcessView) bool {
		return later.Rules.StartSequence > p.Rules.StartSequence && later.Desired && later.State != process.Running
	}
	return app.Rules.StartSequence > 0 && p.IsStep() && slices.ContainsFunc(app.Processes, isLeftDown)
}
