package cluster

import (
	"maps"
	"slices"

	"github.com/supvisors/supvisors/internal/cluster/identity"
)

// This file shares the identity.Standing of each node. A standing lists all apps, but a deploy changes only one
// installed version, so a node publishes only that if all its peers understand it.

// storeStanding replaces the standing of a node, and schedules the review of the programs that it concerns.
func (s *settingsStore) storeStanding(n *node, standing *identity.Standing) {
	changed, isComplete := standing.InstalledSince(n.settings.standing)
	n.settings.standing = standing
	if isComplete {
		s.replicas.touchApplications(slices.Sorted(maps.Keys(changed)))
	} else {
		s.replicas.touchAll()
	}
}

// applyPeerStanding applies the standing, or the changes to it, that a node has published.
func (s *settingsStore) applyPeerStanding(n *node, r *ReplicaReport) {
	switch {
	case r.Standing != nil:
		s.storeStanding(n, r.Standing)
		if !r.Standing.KnowsChanges {
			s.repeatStanding()
		}
	case r.Installed != nil && n.settings.standing != nil:
		s.storeStanding(n, n.settings.standing.WithInstalled(r.Installed))
	}
}

// repeatStanding makes the node publish its whole standing, for a peer that may have ignored the changes.
func (s *settingsStore) repeatStanding() {
	if s.adoption.hasPublishedChanges {
		s.adoption.published = nil
	}
}

// shareStanding publishes what the peers do not know of the local standing.
func (s *settingsStore) shareStanding() {
	standing := s.self.settings.standing
	if standing == s.adoption.published {
		return
	}
	changed, isComplete := standing.InstalledSince(s.adoption.published)
	s.adoption.published = standing
	needsWhole := func(n *node) bool { return n.settings.standing != nil && !n.settings.standing.KnowsChanges }
	switch {
	case !isComplete || slices.ContainsFunc(s.nodes, needsWhole):
		s.adoption.hasPublishedChanges = false
		s.core.share(Delta{Replicas: &ReplicaReport{Standing: standing}})
	case len(changed) > 0:
		s.adoption.hasPublishedChanges = true
		s.core.share(Delta{Replicas: &ReplicaReport{Installed: changed}})
	}
}
