package cluster

import (
	"slices"

	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/rules"
)

// OrdersStartOf reports whether front ends must start an application with RunSequence. That is the case if the
// application has a start sequence and the cluster has a Master.
func (v *View) OrdersStartOf(application string) bool {
	app := v.Application(application)
	return app != nil && app.HasStartSequence() && v.CheckRequest(RunSequence{}) == nil
}

// HasStartSequence reports whether the rules select and order the processes that start with the application.
func (a *ApplicationView) HasStartSequence() bool {
	isSequenced := func(p *ProcessView) bool { return p.Rules.StartSequence > 0 }
	return a.Rules.Managed && slices.ContainsFunc(a.Processes, isSequenced)
}

// FollowsSequence reports whether a front end may name the process in a RunSequence request. Replicas and scheduled
// jobs have their own schedulers. The receiver may be nil.
func (p *ProcessView) FollowsSequence() bool { return p != nil && !p.IsReplica && !p.RunsOnSchedule() }

// Completion decides which targets SequenceComplete leaves out. The request and its forecast share it.
type Completion struct {
	isPartlyRunning bool
	// failed is the first required process that has failed and is not a target, or nil.
	failed *ProcessView
}

// Completion returns the decisions for a request that completes the application with the given targets.
func (a *ApplicationView) Completion(targets []process.Namespec) (c Completion) {
	for _, p := range a.Processes {
		if p.FollowsSequence() && p.State.IsRunning() {
			c.isPartlyRunning = true
		}
		hasCrashed := p.Shown == process.Exited && !p.Expected
		hasFailed := hasCrashed || p.Shown == process.Fatal
		isFirst := c.failed == nil || p.Rules.StartSequence < c.failed.Rules.StartSequence
		if p.blocks && hasFailed && isFirst && !slices.Contains(targets, p.Namespec) {
			c.failed = p
		}
	}
	return c
}

// StillCounts reports whether p is a finished step that is not repeated. A stopped application repeats all its steps.
func (c Completion) StillCounts(p *ProcessView) bool {
	return c.isPartlyRunning && p.isDone && p.Rules.StartSequence > 0
}

// BlockerOf returns the failed required process that keeps p from starting, or nil.
func (c Completion) BlockerOf(p *ProcessView) *ProcessView {
	if c.failed != nil && c.failed.Rules.StartSequence < p.Rules.StartSequence {
		return c.failed
	}
	return nil
}

// NeedsPlacement reports whether the cluster has to choose the node for a process that has no last node. The local node
// would be a wrong default if the rules exclude it, or if its host may have lost the effect of a step.
func (v *View) NeedsPlacement(p *ProcessView) bool {
	app := v.Application(p.Namespec.Group)
	names, staysTogether := p.Identifiers, app.Rules.Distribution != rules.AllInstances
	if staysTogether {
		names = app.Identifiers
	}
	allowsAll := slices.Contains(names, "*")
	namesSelf := func(name string) bool { return slices.Contains(v.Resolve(name), v.Self) }
	if !allowsAll && !slices.ContainsFunc(names, namesSelf) {
		return true
	}
	mayBeTied := staysTogether || !allowsAll || len(p.Infos) == 1
	isEarlierStep := func(q *ProcessView) bool { return q.isDone && q.Rules.StartSequence < p.Rules.StartSequence }
	return mayBeTied && slices.ContainsFunc(app.Processes, isEarlierStep)
}
