package cluster

import (
	"fmt"
	"slices"

	"github.com/supvisors/supvisors/internal/cluster/settings"
)

// When nodes with the settings of different clusters meet, the Master chooses one lineage and the other nodes follow.
// A node that changes its lineage takes along the records of the apps that the cluster adopts, and sets the others aside;
// see settings_adoption.go. So the choice of the lineage decides nothing about apps.

// isStandalone reports whether the local node runs outside any cluster.
func (s *settingsStore) isStandalone() bool {
	return s.cfg.IsStandalone || !s.self.availability.IsMember()
}

// ensureLineage creates a lineage if the node has none. A former member of a cluster that runs standalone gets a new
// one, so that the cluster does not take over its changes when it returns.
func (s *settingsStore) ensureLineage() {
	own := s.self.settings.lineage
	id := fmt.Sprintf("%s/%s/%d", s.cfg.Self, s.cfg.Epoch, s.core.lastSequence())
	switch {
	case s.isStandalone() && !own.IsStandalone:
		s.setLineage(settings.Lineage{ID: id, IsStandalone: true, Parent: own.ID})
	case own.ID == "":
		s.setLineage(settings.Lineage{ID: id, Members: mapSlice(s.nodes, identifierOf)})
	}
}

// setLineage publishes the current settings under another lineage.
func (s *settingsStore) setLineage(lineage settings.Lineage) {
	s.self.settings = nodeSettings{lineage: lineage, appSummary: s.self.settings.appSummary}
	s.needsSave = true
	s.fetchAt = s.core.currentTime()
	s.replicas.touchAll()
	s.core.share(Delta{Replicas: &ReplicaReport{Lineage: &lineage, Settings: s.current.All()}})
}

// reviewLineage brings the lineage of the local node in line with the cluster. A new Master calls it before it
// publishes the state DISTRIBUTION, so a follower never adopts a lineage that the Master is about to give up.
func (s *settingsStore) reviewLineage() {
	master := s.masterNode()
	switch {
	case master == nil || !s.state().hasActiveMaster():
		return
	case master == s.self:
		best := s.bestLineage()
		if s.self.settings.lineage.ID == "" && s.rankOf(best) == displacedRank {
			// The settings of an app that was set aside must not apply to the cluster's app of that name.
			s.ensureLineage()
			return
		}
		s.adoptLineage(best)
		if s.self.settings.lineage.ID == "" && s.replicas.hasPrograms() {
			s.ensureLineage()
		}
	case master.modes.State.hasActiveMaster() && master.seesRunning(s.self):
		// A Master that has published its apps is about to leave a displaced lineage.
		if !s.sharesLineage(master) && (master.settings.appSummary == nil || s.rankOf(master) != displacedRank ||
			s.rankOf(s.self) <= displacedRank) {
			s.adoptLineage(master)
		}
	}
}

// hasActiveMaster reports whether an elected Master starts processes in this state.
func (s State) hasActiveMaster() bool { return s == Distribution || s.isOperating() }

// bestLineage returns a running node with the lineage that most of the known nodes have belonged to. A tie goes to
// the local node.
func (s *settingsStore) bestLineage() *node {
	best := s.self
	for _, n := range s.runningNodes() {
		lineage := n.settings.lineage
		if lineage.ID == "" || lineage.ID == best.settings.lineage.ID || s.isContested(n) {
			continue
		}
		// The settings of a standalone daemon must not apply to programs that the Master has of its own. But the
		// fate of its secrets is unknown until it has published its apps.
		wouldLoseSecrets := n.settings.appSummary == nil &&
			slices.ContainsFunc(n.settings.stored.All(), settings.Record.HasSecret)
		if lineage.IsStandalone && s.replicas.offersPrograms() && !wouldLoseSecrets && s.rankOf(best) == noLineageRank {
			continue
		}
		if s.rankOf(n) > s.rankOf(best) {
			best = n
		}
	}
	return best
}

// These are the lowest ranks of lineages. Any other lineage ranks by the number of its nodes.
const (
	noLineageRank          = -3
	displacedRank          = -2
	standaloneRank         = -1
	standaloneWithAppsRank = 0
)

// rankOf returns the rank of a node's lineage.
func (s *settingsStore) rankOf(holder *node) int {
	lineage := holder.settings.lineage
	switch {
	case lineage.ID == "":
		return noLineageRank
	case s.sideOf(holder).isDisplaced():
		return displacedRank
	}
	members := matching(s.nodes, func(n *node) bool {
		return lineage.Has(n.id.Identifier) || (s.isConnected(n) && n.settings.lineage.ID == lineage.ID)
	})
	if lineage.IsStandalone && len(members) < 2 {
		if slices.ContainsFunc(appSummaryOf(holder).Apps, s.sideOf(holder).hasApp) {
			return standaloneWithAppsRank
		}
		return standaloneRank
	}
	return len(members)
}

// adoptLineage gives the local node the lineage of another node, if that node has a different one.
func (s *settingsStore) adoptLineage(from *node) {
	own, next := s.self.settings.lineage, from.settings.lineage
	if next.ID == "" || next.ID == own.ID || s.isContested(from) {
		return
	}
	// Both sides of a network partition may create a lineage. Each of the two then lists the nodes of the other.
	isSameCluster := next.Has(s.cfg.Self) && slices.ContainsFunc(s.nodes, func(n *node) bool {
		return n.settings.lineage.ID == next.ID && own.Has(n.id.Identifier)
	})
	if !isSameCluster || s.rankOf(s.self) == displacedRank {
		s.moveRecords(from)
	}
	for _, n := range s.sideOf(from) {
		n.settings.foreign = settings.Set{}
	}
	s.finishMove()
	next.IsStandalone = false
	s.setLineage(next)
}

// recordLineageMembers adds the running peers that share the local lineage to its members.
func (s *settingsStore) recordLineageMembers() {
	own := &s.self.settings.lineage
	if own.ID == "" {
		return
	}
	for _, n := range s.runningNodes() {
		if n != s.self && s.sharesLineage(n) && (!own.Has(n.id.Identifier) || !own.Has(s.cfg.Self)) {
			*own = own.With(s.cfg.Self).With(n.id.Identifier)
			own.IsStandalone = false
			s.needsSave = true
		}
	}
}
