package gossip

import (
	"context"
	"net/netip"
	"slices"
	"sync/atomic"
	"time"

	"github.com/hashicorp/memberlist"
)

// movePause lets the changes of an interface come together: a new address often follows the old one.
const movePause = 200 * time.Millisecond

// Host is how a node learns that its host is reached elsewhere.
type Host struct {
	// Changes signals changes until ctx ends. After an error there are no signals, and Look is called at the ticks of the node.
	Changes func(ctx context.Context) (<-chan struct{}, error)
	// Look finds the addresses of the host. name is the name of the node, or "" if the addresses of its interfaces are enough.
	Look func(ctx context.Context, name string, peers []Member) (Whereabouts, error)
	// Bound tells that the port is open at one address alone.
	Bound bool
}

// place is where this node is reached. memberlist takes one address for the life of a node, so another one travels in the Meta, and the transports of
// all nodes go by that.
type place struct {
	at      atomic.Pointer[netip.AddrPort]
	again   chan struct{} // holds a token when the addresses of the host are to be looked at without a signal
	lost    atomic.Bool   // no signal comes, or the host has no address that others reach
	unheard int           // ticks in a row at which nobody followed the log of this node
}

// Place returns where this node is reached.
func (m *Membership) Place() netip.AddrPort { return *m.place.at.Load() }

// Home returns where memberlist has this node.
func (m *Membership) Home() netip.AddrPort { return m.cfg.Home }

// Tick is for the driver of the node alone, which calls it at each of its ticks. If no peer follows the log of this node though it hears others, its
// address may be wrong.
func (m *Membership) Tick() {
	m.place.unheard++
	if hears := func(p Member) bool { return p.StreamUp }; len(m.events.followers()) > 0 || !slices.ContainsFunc(m.Members(), hears) {
		m.place.unheard = 0
	}
	if m.place.unheard > 1 || m.place.lost.Load() {
		select {
		case m.place.again <- struct{}{}:
		default:
		}
	}
}

// settle keeps the address of this node up to date.
func (m *Membership) settle() {
	changes, err := m.cfg.Host.Changes(m.ctx)
	blind := err != nil
	m.place.lost.Store(blind)
	had := m.has(m.Place().Addr())
	for {
		select {
		case <-changes:
			wait(m.ctx, movePause)
		case <-m.place.again:
		case <-m.ctx.Done():
			return
		}
		if now := m.Place(); !m.has(now.Addr()) || now.Addr().IsLoopback() {
			w, err := m.cfg.Host.Look(m.ctx, m.cfg.Name, m.Members())
			to := w.Choose(now.Addr(), had)
			if m.ctx.Err() == nil && err == nil && to != now.Addr() && !m.cfg.Host.Bound {
				m.move(netip.AddrPortFrom(to, now.Port()))
			}
		}
		m.warn(had && !m.has(m.Place().Addr()), blind)
	}
}

// has reports whether an address is one of this host.
func (m *Membership) has(ip netip.Addr) bool {
	w, err := m.cfg.Host.Look(m.ctx, "", nil)
	return err != nil || ip.IsLoopback() || slices.Contains(w.Own, ip)
}

// warn tells once that the host has lost the address of this node.
func (m *Membership) warn(lost, blind bool) {
	if m.place.lost.Swap(lost || blind) || !lost {
		return
	}
	cure := "waiting for another one"
	if m.cfg.Host.Bound {
		cure = "give it back, or change port and supvisors_list and restart the daemon"
	}
	m.cfg.Logger.Warn("other nodes cannot reach this one: its host has lost the address", "address", m.Place().String(), "cure", cure)
}

// move has this node be reached elsewhere.
func (m *Membership) move(to netip.AddrPort) {
	m.cfg.Logger.Warn("this node has another address", "old", m.Place().String(), "new", to.String())
	if literal, err := netip.ParseAddrPort(m.cfg.Name); err == nil && literal.Addr() != to.Addr() {
		m.cfg.Logger.Warn("supvisors_list has the old address of this node. Correct it on all nodes before one of them restarts", "node", m.cfg.Name)
	}
	m.place.at.Store(&to)
	if err := m.setFacts(nil); err != nil {
		m.cfg.Logger.Error("the address is not advertised", "error", err)
	}
	m.tellFacts()
	m.loop.inbox.put(Moved{to.String()})
}

// locate returns where a node is reached, of which memberlist may have an old address.
func (m *Membership) locate(to memberlist.Address) string {
	for _, p := range m.Members() {
		if p.Name == to.Name {
			return p.Addr
		}
	}
	return to.Addr
}
