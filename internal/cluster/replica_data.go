package cluster

import (
	"slices"

	"github.com/supvisors/supvisors/internal/cluster/sticky"
)

// The replicas of a sticky app are scheduled like all others, but on a single node.

// rejectByData returns the reason why the named node may not run an app, or "" if the placement admits the node.
func rejectByData(p sticky.Placement, nick string) string {
	switch {
	case p.Admits(nick):
		return ""
	case p.State == sticky.Moving:
		return "the app's data is being moved or restored"
	case p.State == sticky.Lost:
		return "the app waits for its data node " + p.Node + ", which is unreachable or has lost the data"
	}
	return "the app's data is on " + p.Node
}

// isDataElsewhere reports whether the app has a data node other than n.
func (l *layout) isDataElsewhere(n *node) bool { return l.data.IsSticky() && l.data.Node != n.id.Nick }

// availabilityOf returns the availability of a node for the program. A user's drain does not apply to a sticky app.
func (l *layout) availabilityOf(n *node) Availability {
	if l.data.IsSticky() && n.availability == Draining && n.keepsUnmovable && n.shutdown == nil {
		return Serving
	}
	return n.availability
}

// removeMisplaced removes the copies of replicas from nodes that the placement does not admit, regardless of the
// budget. Each node removes its own copies. The Master also removes those of other nodes, which may not know the
// placement yet. The Master skips the data node, because it may learn of a claim from a third node first.
func (s *replicaScheduler) removeMisplaced(l *layout) {
	if !l.data.IsSticky() {
		return
	}
	copies := slices.Clone(l.surplus)
	for _, r := range l.replicas {
		copies = append(copies, r.copies...)
	}
	for _, h := range copies {
		isMisplacedHere := h.node == s.self && !l.data.Admits(s.self.id.Nick)
		isRemovedByMaster := s.master == s.self && l.isDataElsewhere(h.node)
		if isMisplacedHere || isRemovedByMaster {
			s.removeCopy(l, h, Cause{Kind: ByScale})
		}
	}
}

// runsAwayFromData reports whether any program of a sticky app has yet to stop on another reachable node.
func (s *replicaScheduler) runsAwayFromData(l *layout) bool {
	if !l.data.IsSticky() {
		return false
	}
	for _, p := range s.ofApplication(l.name.Group) {
		for _, q := range p.procs {
			for n, info := range q.infos {
				if l.isDataElsewhere(n) && s.isConnected(n) && !info.isDown() {
					return true
				}
			}
		}
	}
	return false
}
