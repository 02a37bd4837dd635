package cluster

import "slices"

// OrdersStartOf reports whether front ends must start an application with RunSequence. That is the case if the
// application has a start sequence and the cluster has a Master.
func (v *View) OrdersStartOf(application string) bool {
	app := v.Application(application)
	return app != nil && app.HasStartSequence() && v.CheckRequest(RunSequence{}) == nil
}

// HoldsUpSequence reports whether the later programs of the start sequence need the process.
func (p *ProcessView) HoldsUpSequence() bool { return p.description != nil && p.description.HoldsUp }

// HasStartSequence reports whether the rules select and order the processes that start with the application.
func (a *ApplicationView) HasStartSequence() bool {
	isSequenced := func(p *ProcessView) bool { return p.Rules.StartSequence > 0 }
	return a.Rules.Managed && slices.ContainsFunc(a.Processes, isSequenced)
}

// KeepsForUsers reports whether a process is outside the start sequence of its application, and therefore starts only
// if a user names it. A start of the whole application skips such a process, and a restart starts the process again
// only if it was running.
func (a *ApplicationView) KeepsForUsers(p *ProcessView) bool {
	return p.Rules.StartSequence <= 0 && p.FollowsSequence() && a.HasStartSequence()
}

// FollowsSequence reports whether a front end may name the process in a RunSequence request. Replicas and scheduled
// jobs have their own schedulers. The receiver may be nil.
func (p *ProcessView) FollowsSequence() bool { return p != nil && !p.IsReplica && !p.RunsOnSchedule() }
