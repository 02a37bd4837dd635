package gossip

import (
	"context"
	"net/netip"
	"slices"
	"sync/atomic"
	"time"

	"github.com/hashicorp/memberlist"

	"github.com/supvisors/supvisors/internal/wakeup"
)

// addressChangeDelay is the wait after a network change before the addresses are read, because a new address
// often appears shortly after the old one is removed.
const addressChangeDelay = 200 * time.Millisecond

// HostWatcher lets a node detect that the IP address of its host has changed.
type HostWatcher struct {
	// Changes returns a channel that signals address changes until ctx ends. If Changes fails, the node calls
	// Lookup at each tick instead.
	Changes func(ctx context.Context) (<-chan struct{}, error)
	// Lookup returns the addresses of the host. The name is the node's name, or "" if only the interface
	// addresses are needed.
	Lookup func(ctx context.Context, name string, peers []Member) (HostAddresses, error)
	// IsBound is true if the daemon listens on one specific address, so that the node cannot switch to another.
	IsBound bool
}

// addressState holds the current address of this node. Because memberlist fixes a node's address for its
// lifetime, a new address is advertised in Meta.Addr, and the transports of all nodes use that instead.
type addressState struct {
	current atomic.Pointer[netip.AddrPort]
	// recheck holds a token when the host's addresses must be checked even though no change was signaled.
	recheck chan struct{}
	// needsPolling is true if change signals are unavailable, or if the host has lost the node's address.
	needsPolling atomic.Bool
	// ticksWithoutFollowers counts the consecutive ticks at which this node followed a peer's log but no peer
	// followed this node's log.
	ticksWithoutFollowers int
}

// CurrentAddr returns the address at which peers currently reach this node.
func (m *Membership) CurrentAddr() netip.AddrPort { return *m.address.current.Load() }

// InitialAddr returns the address under which memberlist knows this node.
func (m *Membership) InitialAddr() netip.AddrPort { return m.cfg.InitialAddr }

// Tick triggers a check of this node's address if the address may be wrong, for example when this node follows
// peers but no peer follows it. Only the node's driver goroutine may call Tick, once per tick.
func (m *Membership) Tick() {
	m.address.ticksWithoutFollowers++
	isFollowed := func(p Member) bool { return p.StreamUp }
	if len(m.logServer.followers()) > 0 || !slices.ContainsFunc(m.Members(), isFollowed) {
		m.address.ticksWithoutFollowers = 0
	}
	if m.address.ticksWithoutFollowers > 1 || m.address.needsPolling.Load() {
		wakeup.Send(m.address.recheck)
	}
}

// watchAddress keeps the advertised address of this node up to date until Shutdown.
func (m *Membership) watchAddress() {
	changes, err := m.cfg.HostWatcher.Changes(m.ctx)
	hasNoSignals := err != nil
	m.address.needsPolling.Store(hasNoSignals)
	hadAddress := m.hostHasAddress(m.CurrentAddr().Addr())
	for {
		select {
		case <-changes:
			wakeup.Sleep(m.ctx, addressChangeDelay)
		case <-m.address.recheck:
		case <-m.ctx.Done():
			return
		}
		if current := m.CurrentAddr(); !m.hostHasAddress(current.Addr()) || current.Addr().IsLoopback() {
			w, err := m.cfg.HostWatcher.Lookup(m.ctx, m.cfg.Name, m.Members())
			to := w.Choose(current.Addr(), hadAddress)
			if m.ctx.Err() == nil && err == nil && to != current.Addr() && !m.cfg.HostWatcher.IsBound {
				m.changeAddress(netip.AddrPortFrom(to, current.Port()))
			}
		}
		m.warnIfAddressLost(hadAddress && !m.hostHasAddress(m.CurrentAddr().Addr()), hasNoSignals)
	}
}

// hostHasAddress reports whether ip belongs to this host. It returns true if the lookup fails.
func (m *Membership) hostHasAddress(ip netip.Addr) bool {
	w, err := m.cfg.HostWatcher.Lookup(m.ctx, "", nil)
	return err != nil || ip.IsLoopback() || slices.Contains(w.Interfaces, ip)
}

// warnIfAddressLost logs one warning when the host loses this node's address, and updates needsPolling.
func (m *Membership) warnIfAddressLost(lost, hasNoSignals bool) {
	if m.address.needsPolling.Swap(lost || hasNoSignals) || !lost {
		return
	}
	hint := "waiting for the host to get a new address"
	if m.cfg.HostWatcher.IsBound {
		hint = "restore the address, or change port and supvisors_list and restart the daemon"
	}
	m.cfg.Logger.Warn("other nodes cannot reach this one: its host has lost the address", "address",
		m.CurrentAddr().String(),
		"cure", hint)
}

// changeAddress advertises a new address for this node and notifies the event loop.
func (m *Membership) changeAddress(to netip.AddrPort) {
	m.cfg.Logger.Warn("the address of this node has changed", "old", m.CurrentAddr().String(), "new", to.String())
	if literal, err := netip.ParseAddrPort(m.cfg.Name); err == nil && literal.Addr() != to.Addr() {
		m.cfg.Logger.Warn("supvisors_list has the old address of this node. "+
			"Correct it on all nodes before one of them restarts", "node", m.cfg.Name)
	}
	m.address.current.Store(&to)
	if err := m.setMeta(nil); err != nil {
		m.cfg.Logger.Error("cannot advertise the new address", "error", err)
	}
	m.signalMetaChanged()
	m.loop.inbox.put(AddressChanged{to.String()})
}

// locate returns the current address of a node, which may differ from the address that memberlist knows.
func (m *Membership) locate(to memberlist.Address) string {
	for _, p := range m.Members() {
		if p.Name == to.Name {
			return p.Addr
		}
	}
	return to.Addr
}
