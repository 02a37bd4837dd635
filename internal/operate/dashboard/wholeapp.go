package dashboard

import (
	"slices"

	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/process"
)

// This file applies the rules of an application with a start sequence to the forecast of its start or restart.

// keptForUsersText says why the start of a whole application leaves a process alone.
const keptForUsersText = "it has no start_sequence"

// isKeptForUsers reports whether the process of a place starts only if a user names it. See
// cluster.ApplicationView.KeepsForUsers.
func isKeptForUsers(v *cluster.View, place Place) bool {
	name := process.ParseNamespec(place.Process)
	p := v.Process(name)
	return p != nil && v.Application(name.Group).KeepsForUsers(p)
}

// leavingKeptProcesses moves the processes that the rules keep for users from f.Starts to f.Leaves, unless they have
// autostart.
func (s scenario) leavingKeptProcesses(f Forecast) Forecast {
	for _, place := range slices.Clone(f.Starts) {
		if isKeptForUsers(s.view, place) && !s.view.Process(process.ParseNamespec(place.Process)).HasAutostart() {
			f.leave(place, keptForUsersText)
		}
	}
	return f
}

// followingRules completes the forecast for the start or restart of a group on one node. If the rules forbid a process
// on that node, they choose another node. followingRules also adds the missing members of the start sequence.
func (s scenario) followingRules(f Forecast) Forecast {
	node := s.view.Instance(s.targetNode())
	if node == nil || !s.app.HasStartSequence() {
		return f
	}
	isOrdered := s.view.OrdersStartOf(s.app.Name)
	for _, place := range slices.Clone(f.Starts) {
		p := s.view.Process(process.ParseNamespec(place.Process))
		switch {
		case !p.FollowsSequence() || s.view.TargetOn(p, node).Node != "":
		case isOrdered:
			f.Starts[slices.Index(f.Starts, place)].Node = ""
		default:
			f.leave(place, "the rules forbid this node, and the cluster has no Master that could choose another")
		}
	}
	if !isOrdered {
		return f
	}
	for _, target := range s.view.MissingTargets(s.app, node) {
		place := Place{Process: s.app.Process(target.Process).Namespec.String()}
		if target.Node != "" {
			place.Node = node.Identifier
		}
		if !slices.ContainsFunc(f.Starts, func(other Place) bool { return other.Process == place.Process }) {
			f.Starts = append(f.Starts, place)
		}
	}
	return f
}

// canStart reports whether the start of a whole application has anything to do.
func (s renderer) canStart(a *cluster.ApplicationView) bool {
	isPartlyUp := slices.ContainsFunc(a.Processes, func(p *cluster.ProcessView) bool {
		return len(p.Running) > 0 && !p.RunsOnSchedule()
	})
	return slices.ContainsFunc(a.Processes, func(p *cluster.ProcessView) bool {
		isDown := func(at cluster.ProcessAt) bool {
			n := s.view.Instance(at.Identifier)
			return at.Info.State.IsStopped() && !at.Info.Disabled && n != nil && n.State == cluster.InstanceRunning
		}
		switch {
		case p.RunsOnSchedule():
			return len(s.view.PausedNodes(p)) > 0
		case len(p.Running) > 0 && !p.IsReplica, p.IsStep() && p.HasFinished() && isPartlyUp:
			return false
		}
		return slices.ContainsFunc(p.Infos, isDown) && !a.KeepsForUsers(p) && !s.view.SkipsTask(p.Namespec)
	})
}

// withoutForbiddenNodes returns a copy of places. If a process is outside the start sequence, and the rules forbid it
// on the node of its place, the copy has no node, so that the rules choose one.
func withoutForbiddenNodes(v *cluster.View, places []Place) []Place {
	places = slices.Clone(places)
	for i, place := range places {
		node := v.Instance(place.Node)
		if node == nil || !isKeptForUsers(v, place) {
			continue
		}
		if v.ExplainMisplacement(v.Process(process.ParseNamespec(place.Process)), node) != "" {
			places[i].Node = ""
		}
	}
	return places
}
