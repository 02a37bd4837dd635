package cluster

import (
	"fmt"
	"slices"

	"github.com/supvisors/supvisors/internal/lib/build"
)

// An older node is one whose release is older than build.Previous. Gossip sees it, but the local node cannot read its
// state, so it never becomes RUNNING. Neither side may conclude that it is alone and start what the other side runs:
//
//   - A starting node waits in SYNCHRONIZATION until the older nodes are gone, because they may be running the cluster.
//     It withholds its log from them, so they go on without it.
//   - An operating node isolates an older node, and lets it read that in its log. Every release stays in SYNCHRONIZATION
//     while a live peer has isolated it.

// PeerVersion reports the version that a peer advertises now. It changes when the peer is upgraded in place.
type PeerVersion struct{ Identifier, Version string }

func (PeerVersion) event() {}

func (n *node) isOlder() bool { return n.isInGossip && build.IsTooOld(n.version) }

// handlePeerVersion begins the handshake with an older node that has been upgraded.
func (c *Core) handlePeerVersion(ev PeerVersion) {
	n := c.byID[ev.Identifier]
	if n == nil || n.version == ev.Version {
		return
	}
	wasOlder := n.isOlder()
	n.version = ev.Version
	c.touchNode(n)
	if !wasOlder || n.isOlder() || n.isRevoked {
		return
	}
	n.downReason = DownReason{}
	if n.contact == contactRejected {
		n.contact = contactNormal
		c.setInstance(n, InstanceChecking)
	}
	c.emit(Resync{Identifier: n.id.Identifier})
}

// refuseOlderNodes keeps the older nodes out of the cluster, and records why.
func (c *Core) refuseOlderNodes() {
	for _, n := range c.nodes {
		if !n.isOlder() || n.isRevoked {
			continue
		}
		if n.state == InstanceRunning {
			c.markSilent(n) // It was downgraded in place, so its processes run on.
		}
		remedy := "stop its daemon, and install this release there"
		switch {
		case n.silentEpoch != "":
			remedy = "upgrade it to " + build.Previous + " again"
		case n.state == InstanceIsolated:
		case c.state() > Synchronization:
			c.setInstance(n, InstanceIsolated)
			n.contact = contactRejected
		default:
			remedy = "install " + build.Previous + " here, or stop all older nodes"
			c.setInstance(n, InstanceStopped)
			n.contact = contactUnresponsive
		}
		reason := build.Refusal(n.id.Nick, n.version) + ": " + remedy
		if n.downReason.Reason != reason {
			c.log(Error, "%s", reason)
			c.setDownReason(n, DownReason{Kind: WasRefused, Reason: reason, WasRunning: n.downReason.WasRunning})
		}
	}
}

// awaitedOlderNode returns an older node that keeps a starting node in SYNCHRONIZATION, or nil. One that a running
// node has isolated does not count, because that node belongs to an operating cluster.
func (c *Core) awaitedOlderNode() *node {
	for _, n := range c.nodes {
		hasIsolated := func(m *node) bool { return m.modes.Instances[n.id.Identifier] == InstanceIsolated }
		if n.isOlder() && !slices.ContainsFunc(c.runningNodes(), hasIsolated) {
			return n
		}
	}
	return nil
}

// IsOlder reports whether the Modes come from an older node.
func (m *Modes) IsOlder() bool { return m.Protocol < PreviousProtocol }

// CheckReleases returns an error if the previous release hands over a cluster in which an older node runs. After the
// upgrade, the local node would not see the processes of that node.
func (s *Saved) CheckReleases() error {
	for _, n := range s.Nodes {
		isConnected := n.State == InstanceChecked || n.State == InstanceRunning
		if isConnected && n.Modes.IsOlder() {
			return fmt.Errorf("%s runs a release before %s, and this release works only with %[2]s: upgrade it first",
				n.Identity.Nick, build.Previous)
		}
	}
	return nil
}
