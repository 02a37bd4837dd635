package gossip

import (
	"cmp"
	"context"
	"errors"
	"syscall"
	"time"
)

// If only the link between two nodes is cut, memberlist reaches the peer through other nodes, and reports nothing.
// Three observations together distinguish such a cut from a busy or failed peer: the peer's stream is overdue, a
// connection attempt is neither accepted nor refused, and the peer then responds to a ping from a third node, the
// witness.

// overdueAfter is how long a stream may carry no entry before its link is tested. A member publishes a tick every five
// seconds, so a healthy cluster tests no link. The test ends more than defaultNodeTimeout after the last tick.
const overdueAfter = 6500 * time.Millisecond

// minLinkTest is the least time that the test of a link waits for a connection, however short Config.NodeTimeout is.
const minLinkTest = 1500 * time.Millisecond

// dialFailed reports that a peer has neither accepted nor refused a connection. lastDataAt is the value that
// peer.lastDataAt had before the attempt.
type dialFailed struct {
	peer       *peer
	lastDataAt *time.Time
}

// noteData records that the stream of a peer has delivered data, and postpones the test of its link.
func (l *loop) noteData(p *peer) {
	p.lastDataAt.Store(new(time.Now()))
	p.isUnreachable = false
	delay := l.cfg.scaleTimeout(overdueAfter)
	if p.overdue == nil {
		name := p.name
		p.overdue = time.AfterFunc(delay, func() { l.testLink(p, name) })
		return
	}
	p.overdue.Reset(delay)
}

// testLink tries to connect to a peer, and reports a failure to the event loop.
func (m *Membership) testLink(p *peer, name string) {
	member, _ := m.findMember(name)
	if !member.Joined || m.ctx.Err() != nil {
		return
	}
	lastDataAt := p.lastDataAt.Load()
	timeout := max(cmp.Or(m.cfg.NodeTimeout, dialTimeout), minLinkTest)
	ctx, cancel := context.WithTimeout(m.ctx, m.cfg.scaleTimeout(timeout))
	defer cancel()
	conn, err := m.cfg.Dial(ctx, "tcp", member.Addr)
	if err == nil {
		conn.Close()
	} else if !errors.Is(err, syscall.ECONNREFUSED) {
		m.loop.inbox.put(dialFailed{peer: p, lastDataAt: lastDataAt})
	}
}

// handleDialFailed asks the witnesses about a peer, unless its stream has resumed meanwhile.
func (l *loop) handleDialFailed(failure dialFailed) {
	if p := failure.peer; l.peers[p.name] == p && p.lastDataAt.Load() == failure.lastDataAt {
		p.isUnreachable = true
		l.askWitnesses(p.name)
	}
}

// handleWitnessConfirmed handles the news that a peer has responded to another node.
func (l *loop) handleWitnessConfirmed(p *peer) {
	if p.follower != nil && p.follower.monitor != nil {
		p.follower.monitor.recordSignOfLife()
	}
	if p.isUnreachable && p.IsJoined {
		p.isUnreachable = false
		l.notify(LinkCut{Name: p.name})
	}
}
