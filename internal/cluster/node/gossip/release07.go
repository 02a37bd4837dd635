package gossip

import (
	"errors"
	"time"
)

// This file has what only release 0.7 needs. The next release deletes it.

// headerHeartbeat confirms that a stream has heartbeats. Without it, release 0.7 ignores node_timeout for the node.
const headerHeartbeat = "X-Supvisors-Heartbeat"

// compactParam is the query parameter without which release 0.7 translates its stream into the form of release 0.4.
const compactParam = "compact"

// release07Meta is the form in which a Meta is sent.
type release07Meta struct {
	Meta
	// Orders makes release 0.7 send its orders as JSON lists. Without it, that release sends them by XML-RPC.
	Orders int `json:"o,omitempty"`
}

func (m Meta) forRelease07() release07Meta {
	const listsOfOrders = 2
	return release07Meta{Meta: m, Orders: listsOfOrders}
}

// errRelease07 is the result of a question about a name to a node of release 0.7, which gives no verdict.
var errRelease07 = errors.New("the node runs release 0.7")

// handleAnswerOfRelease07 applies the rule of release 0.7 if a peer or the other host has that release: when gossip
// reports a conflict, the host that started later yields. That host keeps gossiping, to learn when the conflict ends.
func (g *nameGuard) handleAnswerOfRelease07(isFromPeer bool) {
	here := g.m.CurrentAddr().String()
	isPredecessor := isFromPeer && g.conflict.addr == here
	switch {
	case g.isTaken() && isFromPeer:
		g.noteAcceptance()
	case g.isTaken():
		g.acceptedAt = time.Time{}
	case g.hasRecentConflict() && g.startedAfterConflict() && !isPredecessor:
		g.yield(NameTaken{Here: here, There: g.conflict.addr})
	}
}

func (g *nameGuard) startedAfterConflict() bool {
	return isLaterEpoch(g.m.cfg.Log.Epoch, g.conflict.meta.Epoch)
}

// renewConflictOfRelease07 lets the conflict that gossip has just reported count as a refusal.
func (g *nameGuard) renewConflictOfRelease07() {
	if g.startedAfterConflict() {
		g.acceptedAt = time.Time{}
	}
}

// refreshGossipOfRelease07 makes the peers report a conflict again that nothing else has confirmed.
func (g *nameGuard) refreshGossipOfRelease07() {
	if g.isTaken() && !g.hasYielded() {
		g.m.exchangeState()
	}
}
