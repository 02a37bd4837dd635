package cluster

import (
	"cmp"
	"slices"
	"time"
)

// election decides which nodes vote and which of them is the Master. Its results are the fields Master, Term and Voters
// of the local Modes. The state machine in fsm.go decides when an election takes place.
type election struct {
	*nodeTable
	cfg      *Config
	core     electionCore
	replicas replicaSupport

	// topologyChangedAt is when any node last changed the state in which it sees another node. Each such change must
	// call noteTopologyChange.
	topologyChangedAt time.Time
	agreement         agreementCache
	// hasChosenVoters is true if the local node has chosen its voters since the last topology change. While it is
	// false, the local Modes.Voters is empty.
	hasChosenVoters bool
	// voters lists the nodes that elect the Master while the nodes disagree about which of them are running. It is nil
	// while they agree. It outlasts a topology change, so it may have nodes that no longer run, but never a forgotten
	// node. See updateVoters and electors.
	voters []*node
	// prefersHubs is true if the local node preferred hubs when it last chose its voters. A hub is a node that is
	// connected to all other nodes; see findHubs.
	prefersHubs bool
}

// isMasterAgreed reports whether the local node and all electors have declared the same running Master. If
// the Master should reach all nodes, it must also be an elector.
func (e *election) isMasterAgreed() bool {
	m := e.masterNode()
	return m != nil && m.state == InstanceRunning && (!e.prefersHubs || slices.Contains(e.electors(), m)) &&
		!slices.ContainsFunc(e.electors(), func(n *node) bool { return n.modes.Master != m.id.Identifier })
}

// setMaster declares which node the local node regards as the Master. An empty identifier means that there is
// none.
func (e *election) setMaster(identifier string) {
	m := &e.self.modes
	if m.Master == identifier {
		return
	}
	if e.isMaster() {
		e.core.handOverJobs(false)
	}
	m.Master = identifier
	if n := e.masterNode(); n != nil {
		e.core.log(Warn, "Master is %s", n)
	} else {
		e.core.log(Warn, "there is no Master")
	}
}

// startNewTerm increments the election term when the local node becomes Master, so that other nodes can reject
// orders from earlier terms.
func (e *election) startNewTerm() {
	e.self.modes.Term = e.latestTerm() + 1
	e.core.emit(SaveTerm{Term: e.self.modes.Term})
}

// latestTerm returns the highest election term that any connected node has published.
func (e *election) latestTerm() uint64 {
	var latest uint64
	for _, n := range e.nodes {
		latest = max(latest, n.modes.Term)
	}
	return latest
}

// adoptTerm raises the local election term to that of the Master.
func (e *election) adoptTerm() {
	if m := e.masterNode(); m != nil && m != e.self && m.modes.Term > e.self.modes.Term {
		e.self.modes.Term = m.modes.Term
		e.core.emit(SaveTerm{Term: m.modes.Term})
	}
}

// selectMaster chooses a Master as Supvisors does. It prefers a running node that is already declared as
// Master, then nodes in core_identifiers, then the smallest nick.
func (e *election) selectMaster() {
	var candidates []*node
	electors := e.electors()
	for _, n := range electors {
		if m := e.byID[n.modes.Master]; m != nil && slices.Contains(electors, m) {
			candidates = appendNew(candidates, m)
		}
	}
	if len(candidates) == 0 {
		if !slices.Contains(electors, e.self) {
			e.setMaster("") // The local node has no vote, so it waits for the electors.
			return
		}
		candidates = electors
	}
	core := e.resolve(effectiveCoreIdentifiers(electors))
	isOutsideCore := func(n *node) bool { return !slices.Contains(core, n) }
	if among := slices.DeleteFunc(slices.Clone(candidates), isOutsideCore); len(among) > 0 {
		candidates = among
	}
	if len(candidates) == 0 {
		return
	}
	best := slices.MinFunc(candidates, func(a, b *node) int {
		return cmp.Or(cmp.Compare(a.id.Nick, b.id.Nick), cmp.Compare(a.id.Identifier, b.id.Identifier))
	})
	e.setMaster(best.id.Identifier)
}

// effectiveCoreIdentifiers returns the core_identifiers that apply to an election. If the electors are
// configured differently, the list of the elector with the smallest nick applies.
func effectiveCoreIdentifiers(electors []*node) (core []string) {
	var first *node
	for _, n := range electors {
		if n.coreIdentifiers != nil && (first == nil || n.id.Nick < first.id.Nick) {
			first = n
			core = n.coreIdentifiers
		}
	}
	return core
}

// acceptMaster adopts the Master that a user has chosen on another node, for the synchro option USER.
func (e *election) acceptMaster() {
	for _, n := range e.runningNodes() {
		if m := e.byID[n.modes.Master]; m != nil && m.state == InstanceRunning {
			e.setMaster(n.modes.Master)
			return
		}
	}
}

// mustDefer reports whether the local node must leave the election to unresponsive peers that gossip
// still sees. That is the case if at least as many peers reject the local node as there are running nodes. It
// is also the case if the local node is alone, and a peer with a smaller nick does not receive its updates
// either.
func (e *election) mustDefer() bool {
	rejecting, first := 0, true
	for _, n := range e.nodes {
		if n.contact != contactUnresponsive || !n.isInGossip || e.isDeaf(n) {
			continue
		}
		if n.rejectsUs {
			rejecting++
		}
		precedesPeer := n.receivesUs || e.self.id.Nick < n.id.Nick
		first = first && precedesPeer
	}
	reachable := len(e.runningNodes())
	yieldsToPeer := reachable == 1 && !first
	return rejecting >= reachable || yieldsToPeer
}

// extendTimeout keeps a pause of the local node from counting towards disagreementTimeout.
func (e *election) extendTimeout(pause time.Duration) {
	e.topologyChangedAt = e.topologyChangedAt.Add(pause)
}

// forgetNode removes all references to a node that is permanently gone.
func (e *election) forgetNode(n *node) { e.voters = without(e.voters, n) }

func (e *election) save(s *Saved, since func(time.Time) relativeTime) {
	s.TopologyChangedAt = since(e.topologyChangedAt)
	s.HasChosenVoters = e.hasChosenVoters
	s.Voters = mapSlice(e.voters, identifierOf)
	s.PrefersHubs = e.prefersHubs
}

// restore continues the saved election, once the nodes have been restored. restorePreference completes it.
func (e *election) restore(s *Saved, at func(relativeTime) time.Time) {
	e.topologyChangedAt = at(s.TopologyChangedAt)
	e.hasChosenVoters = s.HasChosenVoters
	e.voters = mapSlice(s.Voters, func(identifier string) *node { return e.byID[identifier] })
}

// restorePreference restores prefersHubs, once the replicas and the members have been restored.
func (e *election) restorePreference(s *Saved) { e.prefersHubs = s.PrefersHubs || e.mustReachAll() }
