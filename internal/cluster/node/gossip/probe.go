package gossip

import (
	"net"
	"net/netip"
	"sync/atomic"
	"time"

	"github.com/supvisors/supvisors/internal/lib/wakeup"
)

const (
	// defaultNodeTimeout is how long a peer may be silent before it is lost, unless Config.NodeTimeout is set.
	defaultNodeTimeout = 10 * time.Second
	// declarationDelay is the part of defaultNodeTimeout that has usually passed when memberlist declares a peer dead.
	declarationDelay = 3 * time.Second
	// refutationTimeout is how long a responsive peer may stay dead in memberlist before this node exchanges the full
	// state with it. Each exchange needs a new connection.
	refutationTimeout = 10 * time.Second
)

// timestamp is a time that several goroutines may access. Its zero value is the zero time.
type timestamp struct{ at atomic.Pointer[time.Time] }

func (t *timestamp) setToNow() { t.at.Store(new(time.Now())) }

func (t *timestamp) get() time.Time {
	if at := t.at.Load(); at != nil {
		return *at
	}
	return time.Time{}
}

// probePeer waits for pause, probes a peer that memberlist has declared dead, and sends the result to the event
// loop.
func (m *Membership) probePeer(p *peer, at member, pause time.Duration) {
	wakeup.Sleep(m.ctx, pause)
	isResponsive := m.isResponsive(p, at)
	if isResponsive && time.Since(p.deadSince.get()) > refutationTimeout {
		p.deadSince.setToNow()
		go m.exchangeStateWith(at.name, at.addr)
	}
	m.loop.inbox.put(probeResult{peer: p, isResponsive: isResponsive})
}

// isResponsive pings a peer until it shows a sign of life, and returns false if the peer's time runs out first. If the
// first few pings fail, the function reports the peer as suspected.
func (m *Membership) isResponsive(p *peer, at member) bool {
	to, err := netip.ParseAddrPort(at.addr)
	if err != nil {
		return false
	}
	// Data that arrived while memberlist suspected the peer counts too.
	since := time.Now().Add(-m.cfg.suspicionWindow(len(m.Members()) + 1))
	interval := m.cfg.Timings.ProbeTimeout
	quickTries := 1 + m.cfg.suspicionMult()
	// The loop counts tries instead of reading the clock, so that a pause of this node is not blamed on the peer.
	tries := max(quickTries, int((m.cfg.probeDuration(p.heardAt.get())+interval-1)/interval))
	for try := 1; try <= tries; try++ {
		if m.ctx.Err() != nil || !m.isAllowed(at.name) {
			return false
		}
		if _, err := m.list.Load().Ping(at.name, net.TCPAddrFromAddrPort(to)); err == nil {
			p.heardAt.setToNow()
		}
		if p.heardAt.get().After(since) {
			return true
		}
		m.requestEcho(at)
		if try == quickTries {
			m.loop.inbox.put(probeOverdue{peer: p})
		}
	}
	return false
}

// probeDuration returns how long this node pings a peer that memberlist has declared dead. heardAt is the time of the
// peer's last sign of life.
func (c *Config) probeDuration(heardAt time.Time) time.Duration {
	if c.NodeTimeout > 0 {
		return c.NodeTimeout
	}
	// The last data alone does not show when the silence began, because an idle peer sends only every few seconds.
	return defaultNodeTimeout - min(time.Since(heardAt), declarationDelay)
}

// setSuspected reports a change of whether a joined peer is suspected.
func (l *loop) setSuspected(p *peer, isSuspected bool) {
	if p.IsJoined && p.isSuspected != isSuspected {
		p.isSuspected = isSuspected
		l.notify(Suspicion{Name: p.name, IsSuspected: isSuspected})
	}
}
