package cluster

import (
	"cmp"
	"time"
)

// A peer is unresponsive if gossip still sees it, but its Report or its ticks do not arrive.

const (
	// knownFailureTimeout shortens the wait for a peer's Report once fetching it has failed with a known error.
	knownFailureTimeout = 3 * time.Second
	// minTicks is the minimum for Config.InactivityTicks. It equals Supvisors' default.
	minTicks = 2
)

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
	c.freezer.freezeProcessesOf(n)
	c.loseWaitingCopies(n)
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
