package notify

import (
	"context"
	"slices"
	"time"

	"github.com/supvisors/supvisors/internal/api/doctor"
	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/state/history"
)

const (
	// conflictDelay and problemDelay are how long a conflict and any other error must last before they are reported.
	// They leave the cluster the time to repair what it can.
	conflictDelay = 10 * time.Second
	problemDelay  = 30 * time.Second
)

// watchConflicts records the conflicts of the cluster in the history until ctx ends. It wakes only when the view of
// the cluster changes or a conflict is due. Nothing is due before the first view, which a standalone daemon never gets.
func (p *Part) watchConflicts(ctx context.Context) {
	t := newTracker(conflictDelay, p.progress.problems(config.NotifyConflict), time.Now())
	views, stop := p.topology.WatchViews(1)
	defer stop()
	var due <-chan time.Time
	for {
		select {
		case <-views:
		case <-due:
		case <-ctx.Done():
			return
		}
		view := p.topology.View()
		p.recordProblems(t, config.NotifyConflict, openConflicts(view), view)
		due = nil
		if deadline := t.nextDeadline(); !deadline.IsZero() {
			due = time.After(time.Until(deadline))
		}
	}
}

// openConflicts returns the conflicts that this node reports, without those that a stop is about to end.
func openConflicts(view *cluster.View) []doctor.Problem {
	if !speaksForCluster(view) {
		return nil
	}
	isOpen := map[string]bool{}
	for _, p := range view.Conflicts() {
		copies := len(p.Running)
		for _, at := range p.Infos {
			if at.Info.State == process.Stopping && slices.Contains(p.Running, at.Identifier) {
				copies--
			}
		}
		isOpen[p.Namespec.String()] = copies > 1 || p.Duplicates != nil
	}
	if len(isOpen) == 0 {
		return nil
	}
	return slices.DeleteFunc(doctor.Programs(view, time.Now()), func(p doctor.Problem) bool {
		return p.Check != doctor.Conflict || !isOpen[p.Name]
	})
}

// isSeriousProblem selects the errors without an event of their own, and the warnings of an expiry.
func isSeriousProblem(p doctor.Problem) bool {
	hasOwnEvent := p.Check == doctor.Conflict || p.Check == doctor.Degraded || p.Check == doctor.Certificate
	return !hasOwnEvent && (p.Severity == doctor.Error || p.Check == doctor.Expiry)
}

// isCertificateAlarm selects the problems of certificates, apart from a first order that is under way.
func isCertificateAlarm(p doctor.Problem) bool { return p.Check == doctor.Certificate && p.Urgent }

// watchList records the selected problems of the list in the history as an event, until ctx ends.
func (p *Part) watchList(ctx context.Context, event string, selects func(doctor.Problem) bool) {
	t := newTracker(problemDelay, p.progress.problems(event), time.Now())
	changed, stop := p.deps.ProblemList.Watch()
	defer stop()
	var due <-chan time.Time
	for {
		var list doctor.List
		select {
		case <-changed:
			list = p.deps.ProblemList.Latest()
		case <-due:
			list = p.deps.ProblemList.Refresh(ctx)
		case <-ctx.Done():
			return
		}
		view := p.topology.View()
		t.quiet.observe(list.Problems, time.Now())
		found := slices.DeleteFunc(slices.Clone(list.Problems), func(problem doctor.Problem) bool {
			return !selects(problem) || !reportsProblem(view, problem)
		})
		p.recordProblems(t, event, found, view)
		due = nil
		if deadline := t.nextDeadline(); !deadline.IsZero() {
			due = time.After(time.Until(deadline))
		}
	}
}

// reportsProblem reports whether this node is the one that sends a problem, which other nodes may see too.
// The view is nil on a standalone node.
func reportsProblem(view *cluster.View, p doctor.Problem) bool {
	if view == nil {
		return true
	}
	if p.Check == doctor.Behind && p.At != "" { // The node that is behind sends that itself.
		return p.At == view.Self.Identifier
	}
	if !doctor.IsClusterWide(p.Check) || p.Check == doctor.Rules { // Each node reads its own rules files.
		return p.Node == view.Self.Nick
	}
	if host := view.Instance(p.At); host != nil && host.State == cluster.InstanceRunning {
		return host == view.Self
	}
	return speaksForCluster(view)
}

// speaksForCluster reports whether this node sends the problems of the whole cluster. The Master does. While there is
// none, the running node with the smallest nick does.
func speaksForCluster(view *cluster.View) bool {
	if master := view.Master(); master != nil {
		return master == view.Self
	}
	return !slices.ContainsFunc(view.Instances, func(other *cluster.InstanceView) bool {
		return other.State == cluster.InstanceRunning && other.Nick < view.Self.Nick
	})
}

// recordProblems adds the problems that have lasted long enough to the history, from which the receivers are served.
func (p *Part) recordProblems(t *tracker, event string, found []doctor.Problem, view *cluster.View) {
	for _, problem := range t.observe(p.nodes().limitToKnown(found), time.Now()) {
		p.deps.History.Add(problemRecord(problem, event, view))
	}
	p.progress.keepProblems(event, t.reported())
}

// problemRecord returns the history record of a problem. The view is nil on a standalone node.
func problemRecord(p doctor.Problem, event string, view *cluster.View) history.Record {
	p = p.OfReplica() // Receivers select records by name, and recognize by it that they already got the replica's alarm.
	r := history.Record{Kind: history.Problem, Alarm: event, Text: p.Problem + "; " + p.Hint}
	if p.Name != "" && !p.Check.Traits().NamesNode {
		r.Name, r.Text = p.Name, p.Name+": "+r.Text
	}
	isLostNode := func(i *cluster.InstanceView) bool {
		return i.Nick == p.Name && i.DownReason.IsUnplanned() && !view.IsBehindCut(i)
	}
	switch {
	case p.Check.Traits().HasAlarm && (view == nil || p.At == view.Self.Identifier):
		r.Repeats = string(p.Check)
	case p.Check == doctor.Lost,
		p.Check == doctor.Ports && view != nil && slices.ContainsFunc(view.Instances, isLostNode):
		r.Repeats = config.NotifyNodeLost
	}
	return r
}
