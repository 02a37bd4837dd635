package cluster

import "slices"

// A front end may start or restart a whole application on one node. This file decides which processes of an application
// with a start sequence such a request adds, and where they start.

// HasAutostart reports whether the program has autostart=true on any node. Such a program is not reserved for users,
// whatever ApplicationView.KeepsForUsers says.
func (p *ProcessView) HasAutostart() bool {
	return slices.ContainsFunc(p.Infos, func(at ProcessAt) bool {
		return at.Info.RunPolicy == RunAlways && !at.Info.LacksAutostart
	})
}

// TargetOn returns the target for starting a process. The target names the node n if the process runs on n, or if the
// rules allow n. Otherwise the target lets the rules choose the node. For a restart, v must be a view from before the
// stop.
func (v *View) TargetOn(p *ProcessView, n *InstanceView) SequenceTarget {
	target := SequenceTarget{Process: p.Namespec.Process}
	if slices.Contains(p.Running, n.Identifier) || v.AllowsStartOn(p, n) {
		target.Node = n.Nick
	}
	return target
}

// MissingTargets returns the members of the start sequence that are down, for a start or restart of the whole
// application on the node n. It includes those that have succeeded, such as steps, only if nothing of the application
// runs on another node. It omits disabled and frozen processes. For a restart, v must be a view from before the stop.
func (v *View) MissingTargets(app *ApplicationView, n *InstanceView) (targets []SequenceTarget) {
	runsElsewhere := v.RunsApartFrom(app, n)
	isUpThere := func(p *ProcessView) bool { return slices.Contains(p.Running, n.Identifier) }
	isSpread := runsElsewhere && slices.ContainsFunc(app.Processes, isUpThere)
	for _, p := range app.Processes {
		if !v.isMissingMember(p, n) || (p.hasSucceeded() && runsElsewhere) {
			continue
		}
		target := v.TargetOn(p, n)
		if isSpread { // All nodes of the application may get the request at once, and must not start a copy each.
			target.Node = ""
		}
		targets = append(targets, target)
	}
	return targets
}

// RunsApartFrom reports whether a node other than n runs a process of the application, or is about to start one. Jobs
// do not count.
func (v *View) RunsApartFrom(app *ApplicationView, n *InstanceView) bool {
	return slices.ContainsFunc(v.Instances, func(other *InstanceView) bool {
		return other.Identifier != n.Identifier && slices.ContainsFunc(app.Processes, func(p *ProcessView) bool {
			return !p.RunsOnSchedule() && (slices.Contains(p.Running, other.Identifier) || other.isAboutToStart(p))
		})
	})
}

// isMissingMember reports whether a process of the start sequence is down, and a request to the node n may start it.
func (v *View) isMissingMember(p *ProcessView, n *InstanceView) bool {
	isPending := slices.ContainsFunc(v.Instances, func(other *InstanceView) bool { return other.isAboutToStart(p) })
	if p.Rules.StartSequence <= 0 || !p.FollowsSequence() || len(p.Running) > 0 || isPending {
		return false
	}
	if p.description != nil && (p.description.IsFrozen || p.description.IsDisabled) {
		return false
	}
	info := p.At(n.Identifier)
	return info == nil || !info.Disabled
}

// isAboutToStart reports whether the node runs, and is restarting the process or has a ticket for it.
func (n *InstanceView) isAboutToStart(p *ProcessView) bool {
	info := p.At(n.Identifier)
	hasTicket := slices.ContainsFunc(n.Modes.Tickets, func(t SharedTicket) bool { return t.Start.Process == p.Namespec })
	willRestart := info != nil && info.WillRestart
	return n.State == InstanceRunning && (hasTicket || willRestart)
}
