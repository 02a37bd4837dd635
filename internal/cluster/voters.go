package cluster

import (
	"cmp"
	"fmt"
	"slices"
	"time"
)

const (
	// disagreementTimeout is how long the nodes may disagree about the topology, without any change, before a
	// fully connected subset elects a Master on its own.
	disagreementTimeout = 10 * time.Second
	// knownFailureTimeout shortens the wait for a peer's Report once fetching it has failed with a known error.
	knownFailureTimeout = 3 * time.Second
	// minTicks is the minimum for Config.InactivityTicks. It equals Supvisors' default.
	minTicks = 2
)

// graceTicks returns by how many ticks a large cluster extends its timeouts. Dropping a slow node causes work
// on all nodes, which can make further nodes time out.
func (c *Core) graceTicks() int { return len(c.nodes) / nodesPerGraceTick }

func (c *Core) grace() time.Duration { return time.Duration(c.graceTicks()) * tickPeriod }

// Normally all RUNNING nodes vote in an election. The nodes may disagree for a long time about which of them
// are running, for example after a broken link, an expired certificate or with different supvisors_list values.
// The voters are then a subset in which all nodes reach each other. Each node publishes the subset that it
// chose, and only nodes with the same subset elect a Master. Other nodes follow that Master if they can reach
// it, and the election does not wait for them.
//
// A Master cannot start replicas on a node that it does not reach, nor send a new version to that node. A hub is a node
// that reaches all other nodes. If the cluster runs apps or its Master does not hear all nodes, only the hubs vote, if
// there are any. When the Master loses a link, a hub therefore becomes the new Master, and no replica has to move. The
// hub stays the Master when the link works again.

// electors returns the nodes that must agree on a Master.
func (c *Core) electors() []*node {
	if i := slices.IndexFunc(c.voters, func(n *node) bool { return n.state == InstanceRunning }); i < 0 {
		return c.runningNodes()
	}
	return slices.DeleteFunc(slices.Clone(c.voters), func(n *node) bool { return n.state != InstanceRunning })
}

// agreementCache caches the result of compareTopologies for one value of Core.topologyVersion.
type agreementCache struct {
	topologyVersion uint64
	isAgreed        bool
	// running lists the nodes to which node.seesOnlyRunning refers.
	running []*node
}

// isTopologyAgreed reports whether all running nodes see each other as RUNNING, and all other nodes in a stable
// state. It is called after every event, so the result is cached.
func (c *Core) isTopologyAgreed() bool {
	if c.agreement.topologyVersion != c.topologyVersion {
		c.agreement.topologyVersion = c.topologyVersion
		c.agreement.isAgreed = c.compareTopologies()
	}
	return c.agreement.isAgreed
}

func (c *Core) compareTopologies() bool {
	running := c.runningNodes()
	// Check the counters first. The full comparison below is too slow to run while many nodes are connecting.
	for _, n := range running {
		if n.seenUnstable > 0 || n.seenRunning != len(running) {
			return false
		}
	}
	for _, n := range c.nodesToCompare() {
		for id, s := range n.modes.Instances {
			if m := c.byID[id]; s == InstanceRunning && (m == nil || m.state != InstanceRunning) {
				return false
			}
		}
		n.seesOnlyRunning = true
	}
	return true
}

// nodesToCompare returns the running nodes for which no earlier comparison still holds. Every peer reports a new
// member, and comparing all nodes each time would cost the cube of their number.
func (c *Core) nodesToCompare() []*node {
	running := c.runningNodes()
	if !slices.Equal(running, c.agreement.running) {
		c.agreement.running = running
		for _, n := range running {
			n.seesOnlyRunning = false
		}
	}
	return matching(running, func(n *node) bool { return !n.seesOnlyRunning })
}

// isStable reports whether an election can proceed: the nodes agree on the topology, or all voters have
// published the same list of voters.
func (c *Core) isStable() bool {
	return c.isTopologyAgreed() || c.hasChosenVoters && len(c.voters) > 0 &&
		!slices.ContainsFunc(c.voters, func(n *node) bool {
			return !slices.Equal(n.modes.Voters, c.voters[0].modes.Voters)
		})
}

// noteTopologyChange records that some node's view of the other nodes has changed, which invalidates the chosen
// voters.
func (c *Core) noteTopologyChange() {
	c.topologyVersion++
	c.topologyChangedAt = c.now
	c.hasChosenVoters = false
	c.self.modes.Voters = nil
}

// updateVoters determines which nodes vote. It chooses a subset only after the nodes have disagreed for
// disagreementTimeout.
func (c *Core) updateVoters() {
	if c.isTopologyAgreed() {
		c.self.modes.Voters = nil
		c.setVoters(nil, nil)
		return
	}
	if c.now.Sub(c.topologyChangedAt) >= disagreementTimeout+c.grace() {
		// The Master that does not hear all nodes is replaced, but the preference lasts until the topology changes.
		keepsPreference := c.hasChosenVoters && c.prefersHubs
		prefersHubs := c.mustReachAll() || keepsPreference || c.isMasterPartlyDeaf()
		if !c.hasChosenVoters || prefersHubs != c.prefersHubs {
			c.hasChosenVoters = true
			c.prefersHubs = prefersHubs
			c.self.modes.Voters = identifiers(c.chooseVoters())
		}
	}
	if !c.hasChosenVoters {
		return
	}
	list := c.adoptVoters()
	listed := make(map[*node]bool, len(list))
	for _, id := range list {
		listed[c.byID[id]] = true
	}
	voters := []*node{}
	for _, n := range c.runningNodes() {
		if listed[n] {
			voters = append(voters, n)
		}
	}
	c.setVoters(voters, list)
}

// adoptVoters returns the identifiers of the voters. If one of the chosen voters excludes the local node, the node
// adopts that voter's list and gives up its vote. Otherwise two Masters could be elected. Among several such lists,
// that of the hubs is the shortest.
func (c *Core) adoptVoters() []string {
	var adopted []string
	for _, id := range c.self.modes.Voters {
		theirs := c.byID[id].modes.Voters
		isBetter := adopted == nil || c.prefersHubs && len(theirs) < len(adopted)
		if len(theirs) > 0 && !slices.Contains(theirs, c.cfg.Self) && isBetter {
			adopted = theirs
		}
	}
	if adopted == nil {
		return c.self.modes.Voters
	}
	return adopted
}

// mustReachAll reports whether the Master should be a hub, which is a node that reaches all others. It returns false
// while any running node has an earlier release. Such a node would choose different voters, and the election would
// never end.
func (c *Core) mustReachAll() bool {
	hasHadReplicas := c.replicas.hasPrograms() || c.self.settings.lineage.ID != ""
	return (hasHadReplicas || len(c.cfg.Members) > 0) &&
		!slices.ContainsFunc(c.runningNodes(), func(n *node) bool { return !c.replicas.knowsCalls(n) })
}

// chooseVoters returns the voters that the local node proposes. Only a hub sees all links, so only a hub can list all
// hubs. Any other node proposes a group that contains a hub, and then takes over the hub's list in adoptVoters.
func (c *Core) chooseVoters() []*node {
	if hubs := c.findHubs(); c.prefersHubs && slices.Contains(hubs, c.self) {
		return hubs
	}
	return c.connectedGroup()
}

// findHubs returns the nodes that are connected in both directions with every node that any running node sees.
func (c *Core) findHubs() []*node {
	running := c.runningNodes()
	for _, n := range running {
		for id, state := range n.modes.Instances {
			if m := c.byID[id]; state == InstanceRunning && (m == nil || m.state != InstanceRunning) {
				return nil
			}
		}
	}
	return matching(running, func(n *node) bool {
		return !slices.ContainsFunc(running, func(m *node) bool { return !n.seesRunning(m) || !m.seesRunning(n) })
	})
}

// identifiers returns the sorted identifiers of some nodes.
func identifiers(nodes []*node) (list []string) {
	for _, n := range nodes {
		list = append(list, n.id.Identifier)
	}
	slices.Sort(list)
	return list
}

// connectedGroup returns a set of nodes that all see each other as RUNNING. It prefers the nodes that most
// peers can see, and then those with the highest election term.
func (c *Core) connectedGroup() []*node {
	running := slices.Clone(c.runningNodes())
	seenBy := map[*node]int{}
	for _, n := range running {
		for _, m := range running {
			if m.seesRunning(n) {
				seenBy[n]++
			}
		}
	}
	slices.SortFunc(running, func(a, b *node) int {
		return cmp.Or(seenBy[b]-seenBy[a], cmp.Compare(b.modes.Term, a.modes.Term), cmp.Compare(a.id.Nick, b.id.Nick),
			cmp.Compare(a.id.Identifier, b.id.Identifier))
	})
	voters := []*node{}
	for _, n := range running {
		if !slices.ContainsFunc(voters, func(v *node) bool { return !v.seesRunning(n) || !n.seesRunning(v) }) {
			voters = append(voters, n)
		}
	}
	return voters
}

func (n *node) seesRunning(m *node) bool {
	return n.modes.Instances[m.id.Identifier] == InstanceRunning
}

// setVoters stores the voters, where nil means all running nodes, and records why each other node has no vote.
// The parameter list holds the identifiers of all voters, including those that the local node cannot reach.
func (c *Core) setVoters(voters []*node, list []string) {
	if c.voters == nil && voters == nil {
		return
	}
	c.voters = voters
	for _, n := range c.runningNodes() {
		reason := ""
		if voters != nil && !slices.Contains(voters, n) {
			reason = c.explainNoVote(n, list)
		}
		c.setProblem(n, reason)
	}
}

// explainNoVote returns why n has no vote, naming a node with which n lacks a connection in either direction. It
// prefers a voter.
func (c *Core) explainNoVote(n *node, voters []string) string {
	var others []*node
	if len(c.voters) > 0 && c.prefersHubs {
		others = matching(c.nodes, c.voters[0].seesRunning)
	}
	for _, id := range slices.Concat(voters, identifiers(others)) {
		switch v := c.byID[id]; {
		case v == nil:
			return fmt.Sprintf("it does not know %s", id)
		case v.state == InstanceRunning && v.modes.Instances[n.id.Identifier] == InstanceChecked:
			return fmt.Sprintf("%s has not admitted it yet", v)
		case v.state == InstanceRunning && !v.seesRunning(n):
			return fmt.Sprintf("%s receives no messages from it", v)
		case n.modes.Instances[id] == InstanceChecked:
			return fmt.Sprintf("it has not admitted %s yet", v)
		case !n.seesRunning(v):
			return fmt.Sprintf("it receives no messages from %s", v)
		}
	}
	return "other nodes are connected to more of the cluster"
}

// setProblem stores and logs why a node has no vote. An empty reason clears the problem.
func (c *Core) setProblem(n *node, reason string) {
	if n.problem == reason {
		return
	}
	n.problem = reason
	if reason != "" {
		c.log(Warn, "instance %s has no vote: %s", n, reason)
	}
	c.touchNode(n)
}

// handlePeerUnresponsive stores why the Report of a peer cannot be fetched, and shortens a handshake in
// progress.
func (c *Core) handlePeerUnresponsive(ev PeerUnresponsive) {
	n := c.byID[ev.Identifier]
	if n == nil || n == c.self || !n.isInGossip {
		return
	}
	c.forgetDeafness(n)
	n.silenceReason = ev.Reason
	n.rejectsUs = ev.RejectsUs
	n.receivesUs = ev.ReceivesUs
	if n.contact == contactUnresponsive {
		c.setProblem(n, n.silenceReason)
	} else if by := c.now.Add(knownFailureTimeout + c.grace()); n.state == InstanceChecking &&
		by.Before(n.handshakeDeadline) {
		n.handshakeDeadline = by
	}
}

// clearSilence forgets the last connection error after data from the node has arrived.
func (n *node) clearSilence() {
	n.silenceReason = ""
	n.rejectsUs = false
	n.receivesUs = false
}

// markUnresponsive stops waiting for the Report of a node. The node stays STOPPED until a Report arrives.
func (c *Core) markUnresponsive(n *node) {
	c.setInstance(n, InstanceStopped)
	n.contact = contactUnresponsive
	c.setProblem(n, cmp.Or(n.silenceReason, "it has not sent its state"))
	if a := (DownReason{Kind: IsUnresponsive, Reason: n.problem, WasRunning: c.processesUpOn(n)}); n.isInGossip {
		c.setDownReason(n, a)
	} else {
		c.recordDeparture(n, a)
	}
	c.emit(Resync{Identifier: n.id.Identifier})
}

// expireSilentPeers marks RUNNING peers as unresponsive if their ticks have stopped although gossip still sees
// them. Their processes are assumed to keep running, and are not started elsewhere until gossip loses the peer.
func (c *Core) expireSilentPeers() {
	for _, n := range c.nodes {
		limit := max(c.cfg.InactivityTicks, minTicks) + c.graceTicks()
		if n.silenceReason == "" {
			limit++ // Without a known error, the peer may just be slow.
		}
		if n != c.self && n.state == InstanceRunning && c.self.tick.Counter-n.localTick.Counter > limit {
			c.markSilent(n)
		}
	}
}

// handlePeerLinkCut marks the peer as unresponsive at once, because its ticks cannot arrive. It does nothing if the
// user has raised InactivityTicks to tolerate network faults.
func (c *Core) handlePeerLinkCut(ev PeerLinkCut) {
	n := c.byID[ev.Identifier]
	if n == nil || n == c.self || n.state != InstanceRunning || c.cfg.InactivityTicks > minTicks {
		return
	}
	n.silenceReason = cmp.Or(n.silenceReason, "only other nodes can connect to it")
	c.markSilent(n)
}

// markSilent marks a RUNNING peer as unresponsive, and assumes that its processes keep running.
func (c *Core) markSilent(n *node) {
	run := n.epoch
	for _, ns := range n.modes.PendingStarts {
		c.recordPendingStart(ns)
	}
	c.markUnresponsive(n)
	c.emit(CancelRequests{Identifier: n.id.Identifier})
	n.silentEpoch = run
	c.freezeProcessesOf(n)
	c.loseWaitingCopies(n)
}

// mustDeferElection reports whether the local node must leave the election to unresponsive peers that gossip
// still sees. That is the case if at least as many peers reject the local node as there are running nodes. It
// is also the case if the local node is alone, and a peer with a smaller nick does not receive its updates
// either.
func (c *Core) mustDeferElection() bool {
	rejecting, first := 0, true
	for _, n := range c.nodes {
		if n.contact != contactUnresponsive || !n.isInGossip || c.isDeaf(n) {
			continue
		}
		if n.rejectsUs {
			rejecting++
		}
		precedesPeer := n.receivesUs || c.self.id.Nick < n.id.Nick
		first = first && precedesPeer
	}
	reachable := len(c.runningNodes())
	yieldsToPeer := reachable == 1 && !first
	return rejecting >= reachable || yieldsToPeer
}
