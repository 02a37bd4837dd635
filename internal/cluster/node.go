package cluster

import (
	"maps"
	"slices"
	"time"

	"github.com/supvisors/supvisors/internal/cluster/sticky"
	"github.com/supvisors/supvisors/internal/process"
)

const (
	// handshakeTimeout is how long a peer may take to send its first Report after gossip has seen it. Large clusters
	// add twice the grace period, because all nodes may request that Report at the same time.
	handshakeTimeout = 10 * time.Second
	// nodesPerGraceTick is the number of nodes for which timeouts on peers are extended by one tick.
	nodesPerGraceTick = 20
)

// contactState is the outcome of the last attempt to get a peer's Report. It decides which event lets a STOPPED or
// ISOLATED peer begin its next handshake.
type contactState int

const (
	// contactNormal means that the last attempt succeeded or none has ended yet. If the peer is STOPPED, a handshake
	// begins as soon as gossip sees the peer.
	contactNormal contactState = iota
	// contactUnresponsive means that the local node has stopped waiting for the peer: its Report or its ticks timed
	// out, it is deaf, or another node has its nick. The peer stays STOPPED until a Report arrives, even if gossip
	// loses the peer and finds it again.
	contactUnresponsive
	// contactRejected means that the peer failed the handshake and is ISOLATED. The state ends when gossip loses the
	// peer, because its next run may be configured correctly.
	contactRejected
)

// node is one member of the cluster (a Supvisors instance) as the local node sees it. The local node has an
// entry too.
//
// The following invariants hold:
//
//   - Only setInstance changes state, so that the local Modes.Instances stays equal to it. Restore and
//     predictions are exceptions.
//   - A peer's published data changes through its Report and its deltas. Deltas apply only in the states
//     CHECKED and RUNNING, and only in sequence.
//   - When a peer becomes STOPPED or ISOLATED, its epoch, seq, modes, locks, forced states and availability are
//     reset.
//   - FAILED is temporary: the next reconciliation turns it into STOPPED or ISOLATED.
//   - seenRunning and seenUnstable summarize modes.Instances. load, processes, crashes and checksum summarize
//     the node's entries in proc.infos.
//   - The flags about the connection are independent of contact. For example, gossip may or may not see an
//     unresponsive peer, and a rejected peer may also be revoked.
type node struct {
	id Identity
	// rank gives the order of the nodes in Core.nodes. Forgotten nodes leave gaps in the numbers.
	rank  int
	state InstanceState

	// epoch identifies the run of the node that the following data came from, and seq is the number of its last
	// applied delta.
	epoch string
	seq   uint64
	modes Modes
	// ownsInstances is true if no View or event shares the map modes.Instances, so that it may be modified in
	// place.
	ownsInstances bool
	// topologyVersion points to nodeTable.topologyVersion.
	topologyVersion *uint64
	// seenRunning and seenUnstable count the entries of modes.Instances that are RUNNING or in a transitional
	// state.
	seenRunning, seenUnstable int
	// seesOnlyRunning is true if all RUNNING entries of modes.Instances are known to be in agreementCache.running.
	seesOnlyRunning bool
	tick            Tick
	// tickAt is the local time at which the node's last tick arrived.
	tickAt time.Time
	// clock is the reading of the node's monotonic clock at the local time clockAt.
	clock   float64
	clockAt time.Time
	// localTick is the local node's own tick at the time when the peer's last tick arrived. Supvisors exposes
	// it as local_sequence_counter and related fields.
	localTick Tick
	forced    []Forced
	// locks lists the applications that hold an update lock on the node.
	locks []string
	// coreIdentifiers is the node's core_identifiers option, or nil if it is not known.
	coreIdentifiers []string
	availability    Availability
	// shutdown is nil unless the node has announced its shutdown or restart.
	shutdown *NodeShutdown
	// keepsUnmovable is true if the node, while draining, keeps the processes that no other node can run.
	keepsUnmovable bool
	drain          *Drain
	settings       nodeSettings
	// ingress is nil if the node has never had a domain.
	ingress *IngressReport
	// dataMarks holds the marks of sticky apps, by app. It outlasts the loss of the node.
	dataMarks map[string]sticky.Mark
	// stopOfAllAt is when the local node learned of the "stop all" that holds on the node. It is zero if none holds.
	stopOfAllAt time.Time
	// hasReported is false until the node has sent a report.
	hasReported bool

	// isDiscovered is true if the node is not in supvisors_list. The nick then comes from the node's Report.
	isDiscovered bool
	// isStoredMember is true if the node is in Config.Members.
	isStoredMember bool
	// hasJoined is true if the node has been RUNNING since the local node joined the cluster.
	hasJoined bool
	// isInGossip is true while the gossip protocol sees the node as alive.
	isInGossip bool
	// version is the version that the node advertises in gossip. It is "" for the local node.
	version string
	// isSuspected is the value of the last PeerSuspected event since gossip saw the node join.
	isSuspected bool
	// deafDeadline is when the node counts as lost if it stays deaf, or zero. See deafnodes.go.
	deafDeadline time.Time
	// contact says whether the local node accepts the node, has stopped waiting for it, or has rejected it.
	contact contactState
	// silenceReason is the last known error from fetching the node's Report, or "".
	silenceReason string
	// rejectsUs is true if the node rejects the local node as unknown.
	rejectsUs bool
	// receivesUs is true if the node still receives the updates of the local node.
	receivesUs bool
	// silentEpoch is the epoch in which the node stopped sending updates while it was RUNNING, or "". While it
	// is set, the node's processes are assumed to be still running.
	silentEpoch string
	// hasAnnouncedExit is true if the node announced its exit through gossip.
	hasAnnouncedExit bool
	// lossReason says why contact with the node was last lost.
	lossReason string
	// downReason says why the node does not participate in the cluster.
	downReason DownReason
	// admittedAt is when the node last became RUNNING. It is zero after an upgrade.
	admittedAt time.Time
	// losses holds the times for InstanceView.Losses. Both slices share the same underlying array.
	losses []time.Time
	// upAtShutdown lists the processes that were up on the node when it began to shut down.
	upAtShutdown []process.Namespec
	// problem says why the node has no vote in elections. It is empty if the node votes or is simply stopped.
	problem string
	// configMismatch describes the tolerated differences between the node's configuration and the local one.
	configMismatch string
	// nickOwner is the other node that has the same nick and keeps it, or nil.
	nickOwner *node
	// hasIsolatedUs is true if the node has marked the local node as ISOLATED.
	hasIsolatedUs bool
	// isRevoked is true while the node's certificate is revoked, which keeps the node ISOLATED.
	isRevoked bool
	// load is the sum of the expected_loading of the processes that are up on the node, in percent.
	load int
	// processes counts the processes that are up on the node.
	processes int
	// crashes counts the node's processes that are FATAL or have exited unexpectedly.
	crashes int
	// checksum is the sum of ProcessInfo.checksum over the node's processes.
	checksum uint64
	// hasChecksumMismatch is true from a checksum mismatch until the requested full Report arrives.
	hasChecksumMismatch bool
	// view caches the InstanceView. It is nil if it must be rebuilt.
	view *InstanceView
	// handshakeDeadline is when the state CHECKING times out.
	handshakeDeadline time.Time
}

// setModes replaces the Modes of the node, and reports whether Modes.Instances has changed.
func (n *node) setModes(m Modes) bool {
	same := isSameMap(n.modes.Instances, m.Instances) || maps.Equal(n.modes.Instances, m.Instances)
	n.modes = m
	n.ownsInstances = false
	if !same {
		n.recountSeenStates()
	}
	return !same
}

// setSeenState updates one entry of a peer's Modes.Instances. The map is copied at most once between two Views.
func (n *node) setSeenState(seen SeenInstance) {
	old, known := n.modes.Instances[seen.Identifier]
	if n.ownsInstances {
		n.modes.Instances[seen.Identifier] = seen.State
	} else {
		n.modes = n.modes.with(seen.Identifier, seen.State)
		n.ownsInstances = true
	}
	if known {
		n.countState(old, -1)
	}
	n.countState(seen.State, 1)
	*n.topologyVersion++
}

// applyModesChange updates the Modes of a peer, and reports whether Modes.Instances has changed. The result ok is false
// if the change does not fit the known Modes.
func (n *node) applyModesChange(change *ModesChange) (topologyChanged, ok bool) {
	m, ok := change.applyExceptInstances(n.modes)
	if !ok {
		return false, false
	}
	n.modes = m
	for id, state := range change.Instances {
		n.setSeenState(SeenInstance{Identifier: id, State: state})
	}
	for _, id := range change.Forgotten {
		n.setModes(n.modes.without(id))
	}
	return len(change.Instances)+len(change.Forgotten) > 0, true
}

// recountSeenStates recomputes seenRunning and seenUnstable after modes.Instances was replaced.
func (n *node) recountSeenStates() {
	*n.topologyVersion++
	n.seenRunning = 0
	n.seenUnstable = 0
	for _, s := range n.modes.Instances {
		n.countState(s, 1)
	}
}

func (n *node) countState(s InstanceState, by int) {
	switch {
	case s == InstanceRunning:
		n.seenRunning += by
		n.seesOnlyRunning = false
	case !s.isStable():
		n.seenUnstable += by
	}
}

func (n *node) String() string {
	if n.id.Nick == n.id.Identifier {
		return n.id.Nick
	}
	return "<" + n.id.Nick + ">" + n.id.Identifier
}

// sharesMachine reports whether two nodes are known to run on the same host.
func (n *node) sharesMachine(m *node) bool {
	return m == n || n.id.sameMachine(m.id)
}

// sameMachine reports whether two nodes name the same machine.
func (id Identity) sameMachine(other Identity) bool {
	return id.Machine != "" && id.Machine == other.Machine
}

func (c *Core) addNode(id Identity) *node {
	c.topologyVersion++
	n := &node{id: id, rank: c.nextRank(), topologyVersion: &c.topologyVersion}
	c.nodes = append(c.nodes, n)
	c.byID[id.Identifier] = n
	c.touchNode(n)
	return n
}

// addDiscoveredNode adds a node that is not in supvisors_list, as STOPPED.
func (c *Core) addDiscoveredNode(id Identity) *node {
	n := c.addNode(id)
	n.isDiscovered = true
	n.isStoredMember = c.cfg.isStoredMember(id.Identifier)
	c.self.setModes(c.self.modes.with(id.Identifier, InstanceStopped))
	return n
}

// nextRank returns a rank above that of every current node. The node count would not do, because forgotten
// nodes leave gaps.
func (c *Core) nextRank() int {
	if len(c.nodes) == 0 {
		return 0
	}
	return c.nodes[len(c.nodes)-1].rank + 1
}

// setInstance changes the state in which the local node sees n, and resets the data that the new state
// invalidates.
func (c *Core) setInstance(n *node, s InstanceState) {
	if n.state == s {
		return
	}
	n.state = s
	n.problem = ""
	c.running = nil
	c.election.noteTopologyChange()
	c.self.setModes(c.self.modes.with(n.id.Identifier, s))
	c.postponeObservations()
	isDisconnected := s == InstanceStopped || s == InstanceIsolated
	if n != c.self && isDisconnected {
		n.setModes(Modes{})
		n.epoch = ""
		n.seq = 0
		n.locks = nil
		n.availability = Serving // The next full Report brings the real availability.
		if n.forced != nil {
			n.forced = nil
			c.refreshForced(n)
		}
	}
	if s == InstanceRunning {
		c.setLeft(n, false)
		n.hasJoined = true
		n.admittedAt = c.now
		c.markDueOn(n)
		c.recordFact(c.participationFact(n))
	}
	if s == InstanceChecked {
		n.downReason = DownReason{}
	}
	if s == InstanceChecking {
		n.handshakeDeadline = c.now.Add(handshakeTimeout + 2*c.grace())
		n.hasAnnouncedExit = false
		n.shutdown = nil
	}
	if s != InstanceRunning && c.self.modes.Master == n.id.Identifier {
		c.election.setMaster("")
	}
	if !s.isActive() {
		c.releaseNick(n)
	}
	level := Warn
	if n == c.self {
		level = Info
	}
	c.log(level, "instance %s is %s", n, s)
	c.touchNode(n)
}

func (c *Core) handlePeerJoined(ev PeerJoined) {
	n := c.byID[ev.Identity.Identifier]
	if n == nil {
		if !c.cfg.Discovery {
			return
		}
		ev.Identity.Nick = ev.Identity.Identifier
		n = c.addDiscoveredNode(ev.Identity)
		c.log(Info, "instance %s was discovered", n)
	}
	if n == c.self {
		return
	}
	n.isInGossip = true
	n.version = ev.Version
	n.isSuspected = false
	if n.state == InstanceStopped {
		if n.contact != contactUnresponsive && !n.isOlder() {
			c.setInstance(n, InstanceChecking)
		}
	} else if ev.Run != "" && n.epoch != "" && ev.Run != n.epoch {
		c.loseContact(n, "it was restarted")
	}
}

func (c *Core) handlePeerSuspected(ev PeerSuspected) {
	if n := c.byID[ev.Identifier]; n != nil {
		n.isSuspected = ev.IsSuspected
		c.touchNode(n)
	}
}

func (c *Core) handlePeerLeft(ev PeerLeft) {
	n := c.byID[ev.Identifier]
	if n == nil || n == c.self {
		return
	}
	if n.isOlder() && !n.isRevoked {
		c.setDownReason(n, DownReason{Kind: WasLost, Reason: ev.Reason, WasRunning: n.downReason.WasRunning})
	}
	n.isInGossip = false
	c.forgetDeafness(n)
	n.hasAnnouncedExit = ev.Ended
	if n.state == InstanceChecking && !ev.Ended {
		// Gossip may repeatedly announce a node that no peer can reach. From here on, only a Report from the
		// node admits it.
		c.markUnresponsive(n)
	}
	c.loseContact(n, ev.Reason)
	n.hasIsolatedUs = false
	if n.contact == contactRejected {
		n.contact = contactNormal
		if !n.isRevoked {
			c.setInstance(n, InstanceStopped)
		}
	}
	if ev.Ended && n.state != InstanceFailed && n.downReason.IsUnplanned() {
		n.losses = n.losses[:max(0, len(n.losses)-1)]
		c.setDownReason(n, DownReason{Kind: WasShutDown, WasRunning: n.downReason.WasRunning})
	}
}

// loseContact marks a connected or silent node as FAILED. retireFailedNodes later makes it STOPPED or ISOLATED
// and handles the loss of its processes.
func (c *Core) loseContact(n *node, reason string) {
	if (n.state.isActive() || n.silentEpoch != "") && n.state != InstanceFailed {
		c.log(Warn, "instance %s is lost: %s", n, reason)
		n.lossReason = reason
		c.setInstance(n, InstanceFailed)
	}
}

// hasJoiningNodes reports whether any node has passed the handshake and is waiting to be admitted.
func (c *Core) hasJoiningNodes() bool {
	return slices.ContainsFunc(c.nodes, func(n *node) bool { return n.state == InstanceChecked })
}

// admitCheckedNodes makes the nodes that have passed the handshake RUNNING.
func (c *Core) admitCheckedNodes() {
	for _, n := range c.nodes {
		if n.state == InstanceChecked {
			c.setInstance(n, InstanceRunning)
		}
	}
}

// retireFailedNodes moves the FAILED nodes to STOPPED or ISOLATED and returns them. It records their lost
// processes for the Master. It also ends the handshakes that have timed out.
func (c *Core) retireFailedNodes() []*node {
	var gone []*node
	for _, n := range c.nodes {
		switch {
		case n.state == InstanceChecking && !n.handshakeDeadline.After(c.now) && n != c.self:
			c.log(Warn, "instance %s did not report in time", n)
			c.markUnresponsive(n)
		case n.state == InstanceFailed:
			gone = append(gone, n)
		}
	}
	for _, n := range gone {
		// A node that announced its withdrawal has left on purpose.
		if !n.availability.IsMember() {
			c.setLeft(n, true)
		}
		forget := n.availability == Gone && n.isDiscovered && !n.isRevoked
		// auto_fence depends on the local cluster state. Supvisors uses the Master's state, which is unknown if
		// the lost node was the Master.
		isAutoFenced := c.cfg.AutoFence && c.state().isWorking() && !c.hasLeft(n) && n.nickOwner == nil
		hasIsolatedUs := n.modes.Instances[c.cfg.Self] == InstanceIsolated
		fence := n.isRevoked || hasIsolatedUs || isAutoFenced
		state := InstanceStopped
		if fence {
			state = InstanceIsolated
		}
		n.hasIsolatedUs = n.modes.Instances[c.cfg.Self] == InstanceIsolated
		absence := c.deriveDownReason(n, fence)
		if absence.IsUnplanned() {
			c.freezer.freezeProcessesOf(n)
		}
		c.loseProcesses(n)
		c.setInstance(n, state)
		c.recordDeparture(n, absence)
		c.relayRecords(n)
		switch {
		case forget:
			c.forgetNode(n)
		case n.isRevoked:
			n.problem = reasonRevoked
		case c.isDeaf(n):
			n.contact = contactUnresponsive
		case state == InstanceStopped:
			c.startHandshake(n)
		}
	}
	c.forgetFormerMembers()
	return gone
}
