package gossip

import (
	"context"
	"net"
	"net/netip"
	"sync/atomic"
	"time"

	"github.com/supvisors/supvisors/internal/wakeup"
)

// Contact decides whether to believe memberlist when it declares a peer dead. The declaration may be a rumor: a
// node that was partitioned has declared all other nodes dead, and spreads that when it reconnects. Therefore
// this node probes the peer directly, and removes it only if it does not respond.
type Contact struct {
	// IsJoined is true from the peer's Joined event until its Left event.
	IsJoined bool
	// isDeclaredDead is true while memberlist considers the peer dead.
	isDeclaredDead bool
	// isProbing is true while a direct probe of the peer is in progress.
	isProbing bool
}

// ContactAction is the action that the caller of a [Contact] method must take for the peer.
type ContactAction int

// These are the values of ContactAction.
const (
	KeepPeer   ContactAction = iota // KeepPeer requires no action.
	ProbePeer                       // ProbePeer means: ping the peer directly, then call ProbeFinished.
	RemovePeer                      // RemovePeer means: report the peer as Left and delete its state.
)

// DeclaredAlive records that memberlist considers the peer alive again, because the peer has refuted its death.
// It reports whether the peer stayed joined the whole time.
func (c *Contact) DeclaredAlive() bool {
	c.isDeclaredDead = false
	return c.IsJoined
}

// DeclaredDead records that memberlist has declared the peer dead, and returns the action to take.
func (c *Contact) DeclaredDead() ContactAction {
	c.isDeclaredDead = true
	switch {
	case !c.IsJoined:
		return RemovePeer
	case c.isProbing:
		return KeepPeer
	}
	c.isProbing = true
	return ProbePeer
}

// ProbeFinished records the result of a direct probe. A responsive peer is probed repeatedly until memberlist
// declares it alive and thus monitors it again.
func (c *Contact) ProbeFinished(isResponsive bool) ContactAction {
	c.isProbing = c.isDeclaredDead && isResponsive
	switch {
	case c.isProbing:
		return ProbePeer
	case c.isDeclaredDead:
		return RemovePeer
	}
	return KeepPeer
}

// probePeer waits for pause, probes a peer that memberlist has declared dead, and sends the result to the event
// loop.
func (m *Membership) probePeer(p *peer, at member, pause time.Duration) {
	wakeup.Sleep(m.ctx, pause)
	isResponsive := m.isResponsive(m.ctx, at, &p.lastDataAt)
	if isResponsive && pause > 0 {
		// The first probe should have made the peer refute its death, but did not. Force a full state exchange.
		if _, err := m.list.Load().Join([]string{at.addr}); err != nil {
			m.cfg.Logger.Debug("cannot exchange gossip state", "peer", at.name, "error", err)
		}
	}
	m.loop.inbox.put(probeResult{peer: p, isResponsive: isResponsive})
}

// isResponsive reports whether a peer responds to pings from this node. A peer that is too busy to respond also
// counts if its log stream delivered data while memberlist suspected it. The pings continue for at least
// Config.NodeTimeout, so that memberlist does not cut a long timeout short.
func (m *Membership) isResponsive(ctx context.Context, p member, lastDataAt *atomic.Pointer[time.Time]) bool {
	to, err := netip.ParseAddrPort(p.addr)
	if err != nil {
		return false
	}
	tries := 1 + m.cfg.suspicionMult()
	deadline := time.Now().Add(m.cfg.NodeTimeout)
	for try := 0; try < tries || time.Now().Before(deadline); try++ {
		if try >= tries {
			wakeup.Sleep(m.ctx, min(m.cfg.Timings.Probe, time.Until(deadline)))
		}
		if ctx.Err() != nil || !m.isAllowed(p.name) {
			return false
		}
		if _, err := m.list.Load().Ping(p.name, net.TCPAddrFromAddrPort(to)); err == nil {
			return true
		}
		if at := lastDataAt.Load(); at != nil && time.Since(*at) < m.cfg.suspicionWindow(len(m.Members())+1) {
			return true
		}
		// The connection may have broken without an error, so the next ping uses a new connection. A large cluster gives
		// that connection several pings, because a busy node would never finish its handshake otherwise.
		if try%m.cfg.scaleFactor() == 0 {
			m.transport.senders.closeConnection(p.addr)
		}
	}
	return false
}
