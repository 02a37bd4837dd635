package cluster

import (
	"fmt"
	"slices"

	"github.com/supvisors/supvisors/internal/cluster/settings"
)

// When nodes with the settings of different clusters meet, the Master chooses one lineage and the other nodes follow.
// A node that changes its lineage drops its records, unless both lineages began in the same cluster.

// isStandalone reports whether the local node runs outside any cluster.
func (s *settingsStore) isStandalone() bool {
	return s.cfg.IsStandalone || !s.self.availability.isMember()
}

// ensureLineage creates a lineage if the node has none. A former member of a cluster that runs standalone gets a new
// one, so that the cluster does not take over its changes when it returns.
func (s *settingsStore) ensureLineage() {
	own := s.self.settings.lineage
	id := fmt.Sprintf("%s/%s/%d", s.cfg.Self, s.cfg.Epoch, s.core.lastSequence())
	switch {
	case s.isStandalone() && !own.IsStandalone:
		s.setLineage(settings.Lineage{ID: id, IsStandalone: true})
	case own.ID == "":
		s.setLineage(settings.Lineage{ID: id, Members: mapSlice(s.nodes, identifierOf)})
	}
}

// setLineage publishes the current settings under another lineage.
func (s *settingsStore) setLineage(lineage settings.Lineage) {
	s.self.settings = nodeSettings{isSupported: true, lineage: lineage}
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
		s.adoptLineage(s.bestLineage())
		if s.self.settings.lineage.ID == "" && s.replicas.hasPrograms() {
			s.ensureLineage()
		}
	case master.modes.State.hasActiveMaster() && master.seesRunning(s.self):
		s.adoptLineage(master)
	}
}

// hasActiveMaster reports whether an elected Master starts processes in this state.
func (s State) hasActiveMaster() bool { return s == Distribution || s.isOperating() }

// bestLineage returns a running node with the lineage that most of the known nodes have belonged to. A tie goes to
// the local node.
func (s *settingsStore) bestLineage() *node {
	best := s.self
	for _, n := range s.core.runningNodes() {
		lineage := n.settings.lineage
		if lineage.ID == "" || lineage.ID == best.settings.lineage.ID {
			continue
		}
		// The settings of a standalone daemon carry over only if it is the founder of an otherwise empty cluster.
		if lineage.IsStandalone && s.replicas.offersPrograms() {
			continue
		}
		if s.weighLineage(lineage) > s.weighLineage(best.settings.lineage) {
			best = n
		}
	}
	return best
}

// weighLineage ranks a lineage. No lineage is lowest, a standalone one is next, and the others count their nodes.
func (s *settingsStore) weighLineage(lineage settings.Lineage) int {
	if lineage.ID == "" {
		return -1
	}
	members := matching(s.nodes, func(n *node) bool {
		return lineage.Has(n.id.Identifier) || s.isConnected(n) && n.settings.lineage.ID == lineage.ID
	})
	if lineage.IsStandalone && len(members) < 2 {
		return 0
	}
	return len(members)
}

// adoptLineage gives the local node the lineage of another node, if that node has a different one.
func (s *settingsStore) adoptLineage(from *node) {
	own, next := s.self.settings.lineage, from.settings.lineage
	if next.ID == "" || next.ID == own.ID {
		return
	}
	// Both sides of a network partition may create a lineage. Each of the two then lists the nodes of the other.
	isSameCluster := next.Has(s.cfg.Self) && slices.ContainsFunc(s.nodes, func(n *node) bool {
		return n.settings.lineage.ID == next.ID && own.Has(n.id.Identifier)
	})
	if dropped := len(s.current.All()); dropped > 0 && !isSameCluster {
		s.core.log(Warn, "this node drops %d settings of replicas that were made outside the cluster of %s",
			dropped, from)
		s.current = settings.Set{}
	}
	next.IsStandalone = false
	s.setLineage(next)
}

// recordLineageMembers adds the running peers that share the local lineage to its members.
func (s *settingsStore) recordLineageMembers() {
	own := &s.self.settings.lineage
	if own.ID == "" {
		return
	}
	for _, n := range s.core.runningNodes() {
		if n != s.self && s.sharesLineage(n) && (!own.Has(n.id.Identifier) || !own.Has(s.cfg.Self)) {
			*own = own.With(s.cfg.Self).With(n.id.Identifier)
			own.IsStandalone = false
			s.needsSave = true
		}
	}
}
