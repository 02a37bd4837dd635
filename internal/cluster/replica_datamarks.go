package cluster

import (
	"maps"
	"slices"

	"github.com/supvisors/supvisors/internal/cluster/sticky"
	"github.com/supvisors/supvisors/internal/process"
)

// This file shares the marks of sticky apps between the nodes, and derives the placements from them.

// LocalDataMark reports the mark that the local node has stored for an app. The zero Mark removes it.
type LocalDataMark struct {
	App  string
	Mark sticky.Mark
}

func (LocalDataMark) event() {}

// appData is what the local node knows about the data of one app.
type appData struct {
	placement sticky.Placement
	// marks holds the marks of the reachable nodes, by nick.
	marks map[string]sticky.Mark
	// isWaived is true while a roll-out runs the app without its data. The placement is then zero.
	isWaived bool
}

func (s *replicaScheduler) handleLocalDataMark(ev LocalDataMark) {
	if s.self.dataMarks[ev.App] == ev.Mark {
		return
	}
	changed := map[string]sticky.Mark{ev.App: ev.Mark}
	s.mergeDataMarks(s.self, changed)
	s.core.share(Delta{Replicas: &ReplicaReport{DataMarks: changed}})
}

// mergeDataMarks applies the marks that a node has published.
func (s *replicaScheduler) mergeDataMarks(n *node, changed map[string]sticky.Mark) {
	if len(changed) == 0 {
		return
	}
	marks := map[string]sticky.Mark{}
	maps.Copy(marks, n.dataMarks)
	maps.Copy(marks, changed)
	maps.DeleteFunc(marks, func(_ string, m sticky.Mark) bool { return m == sticky.Mark{} })
	n.dataMarks = marks
	s.staleData = append(s.staleData, sortedKeys(changed)...)
	s.core.touchNode(n)
}

func (s *replicaScheduler) clearDataMarks(n *node) {
	s.staleData = append(s.staleData, sortedKeys(n.dataMarks)...)
	n.dataMarks = nil
	s.core.touchNode(n)
}

func (s *replicaScheduler) isSticky(app string) bool { return s.data[app].placement.IsSticky() }

// dataViews returns what the local node knows about the data of each app. The caller must not modify the map.
func (s *replicaScheduler) dataViews() map[string]appData { return s.data }

// reviewData recomputes the placements of the apps in staleData. If a placement has changed, reviewData marks the app's
// programs for reconciliation.
func (s *replicaScheduler) reviewData() {
	if len(s.staleData) == 0 {
		return
	}
	data := map[string]appData{}
	maps.Copy(data, s.data)
	slices.Sort(s.staleData)
	for _, app := range slices.Compact(s.staleData) {
		delete(data, app)
		if slices.ContainsFunc(s.nodes, func(n *node) bool { return n.dataMarks[app] != sticky.Mark{} }) {
			data[app] = s.decideData(app)
		}
		if data[app].placement != s.data[app].placement {
			s.touchApplications([]string{app})
		}
	}
	s.data = data
	s.staleData = nil
}

// decideData derives the placement of an app. The last claim of a lost node still counts, because no other node may
// have stored it yet.
func (s *replicaScheduler) decideData(app string) appData {
	marks := map[string]sticky.Mark{}
	var heard sticky.Claim
	if !s.hasForeignApp(s.self, app) {
		heard = s.self.dataMarks[app].Known
	}
	for _, n := range s.nodes {
		switch mark := n.dataMarks[app]; {
		case s.hasForeignApp(n, app):
		case s.isConnected(n):
			marks[n.id.Nick] = mark
		case mark.Known.Beats(heard):
			heard = mark.Known
		}
	}
	placement := sticky.Decide(marks, heard)
	if placement.IsSticky() && placement.Generation == findWaivedGeneration(s.plans, app) {
		return appData{marks: marks, isWaived: true}
	}
	return appData{placement: placement, marks: marks}
}

// findWaivedGeneration returns the ReplicaPlan.WaivedGeneration that all programs of an app share.
func findWaivedGeneration(plans map[process.Namespec]ReplicaPlan, app string) int64 {
	for program, plan := range plans {
		if program.Group == app && plan.WaivedGeneration > 0 {
			return plan.WaivedGeneration
		}
	}
	return 0
}

// hasForeignApp reports whether the mark of n may belong to another cluster's app of the same name, whose generations
// cannot be compared with those of the local one.
func (s *replicaScheduler) hasForeignApp(n *node, app string) bool {
	if slices.Contains(appSummaryOf(n).ForeignData, app) {
		return true
	}
	theirs := appSummaryOf(n).Cluster
	return theirs != appSummaryOf(s.self).Cluster && slices.ContainsFunc(s.nodes, func(m *node) bool {
		return appSummaryOf(m).Cluster != theirs && slices.Contains(appSummaryOf(m).Apps, app)
	})
}
