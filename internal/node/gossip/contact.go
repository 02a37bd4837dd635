package gossip

import (
	"context"
	"net"
	"net/netip"
	"sync/atomic"
	"time"
)

// Contact decides whether a peer is there. Gossip also brings what other nodes believe: a node that was cut off has given up all the others, and
// spreads that when it is back. So a loss that gossip reports is a reason to ask the peer itself. Only its silence ends the contact.
type Contact struct {
	There  bool // the owner was told that the peer is there
	dead   bool // gossip has given it up
	asking bool // its answer is awaited
}

// Verdict is what follows for a peer.
type Verdict int

// The verdicts.
const (
	Keep Verdict = iota // nothing changes
	Ask                 // find out whether the peer answers this node, and call Answered
	Lose                // the peer is gone
)

// Revived takes in that gossip has the peer again, because it has contradicted. It reports whether the peer was there all the time.
func (c *Contact) Revived() bool {
	c.dead = false
	return c.There
}

// Died takes in that gossip has given the peer up.
func (c *Contact) Died() Verdict {
	c.dead = true
	switch {
	case !c.There:
		return Lose
	case c.asking:
		return Keep
	}
	c.asking = true
	return Ask
}

// Answered takes in whether the peer has answered. Until gossip has it again, which watches over it, it is asked again.
func (c *Contact) Answered(answers bool) Verdict {
	c.asking = c.dead && answers
	switch {
	case c.asking:
		return Ask
	case c.dead:
		return Lose
	}
	return Keep
}

// doubt asks a peer that gossip has given up, and tells the loop whether it answers.
func (m *Membership) doubt(p *peer, at member, pause time.Duration) {
	wait(m.ctx, pause)
	answers := m.answers(m.ctx, at, &p.spoke)
	if answers && pause > 0 { // the news that it was given up should have come with the first question
		if _, err := m.list.Load().Join([]string{at.addr}); err != nil {
			m.cfg.Logger.Debug("states are not exchanged", "peer", at.name, "error", err)
		}
	}
	m.loop.inbox.put(answered{p, answers})
}

// answers reports whether a peer answers this node. A peer that is too busy for a ping counts too, if its stream spoke while gossip suspected it.
// The pings go on for at least Config.NodeTimeout, so that memberlist does not cut a long timeout short.
func (m *Membership) answers(ctx context.Context, p member, spoke *atomic.Pointer[time.Time]) bool {
	to, err := netip.ParseAddrPort(p.addr)
	if err != nil {
		return false
	}
	tries, deadline := 1+m.cfg.suspicionMult(), time.Now().Add(m.cfg.NodeTimeout)
	for try := 0; try < tries || time.Now().Before(deadline); try++ {
		if try >= tries {
			wait(m.ctx, min(m.cfg.Timings.Probe, time.Until(deadline)))
		}
		if ctx.Err() != nil || !m.allowed(p.name) {
			return false
		}
		if _, err := m.list.Load().Ping(p.name, net.TCPAddrFromAddrPort(to)); err == nil {
			return true
		}
		if at := spoke.Load(); at != nil && time.Since(*at) < m.cfg.suspicionWindow(len(m.Members())+1) {
			return true
		}
		m.transport.senders.forget(p.addr) // the connection may have broken unnoticed
	}
	return false
}
