package gossip

import (
	"context"
	"net/netip"
	"slices"
	"sync/atomic"
	"time"

	"github.com/hashicorp/memberlist"

	"github.com/supvisors/supvisors/internal/lib/wakeup"
)

// addressChangeDelay is the wait after a network change before the addresses are read, because a new address
// often appears shortly after the old one is removed.
const addressChangeDelay = 200 * time.Millisecond

// HostWatcher lets a node detect that the IP address of its host has changed.
type HostWatcher struct {
	// Changes returns a channel that signals address changes until ctx ends. If Changes fails, the node calls
	// Lookup at each tick instead.
	Changes func(ctx context.Context) (<-chan struct{}, error)
	// Lookup returns the addresses of the host, and those on the routes to peers. The name is the node's name, or ""
	// if only the interface addresses are needed.
	Lookup func(ctx context.Context, name string, peers []netip.Addr) (HostAddresses, error)
	// IsBound is true if the daemon listens on one specific address, so that the node cannot switch to another.
	IsBound bool

	// isDirect is the value for Advertisement.IsDirect. It is kept when the node leaves its cluster and joins again.
	isDirect atomic.Bool
}

// addressState holds the current address of this node. Because memberlist fixes a node's address for its
// lifetime, a new address is advertised in Meta.Addr, and the transports of all nodes use that instead.
type addressState struct {
	current atomic.Pointer[netip.AddrPort]
	// recheck holds a token when the host's addresses must be checked even though no change was signaled.
	recheck chan struct{}
	// needsPolling is true if change signals are unavailable, or if the host has lost the node's address.
	needsPolling atomic.Bool
	// wasOwned is true if the host has had the current address. Only watchAddress accesses it.
	wasOwned bool
}

// CurrentAddr returns the address at which peers currently reach this node.
func (m *Membership) CurrentAddr() netip.AddrPort { return *m.address.current.Load() }

// InitialAddr returns the address under which memberlist knows this node.
func (m *Membership) InitialAddr() netip.AddrPort { return m.cfg.InitialAddr }

// Tick triggers a check of this node's address if the address may be wrong, because the node has peers and none of them
// reaches it, or if it may lead to another host. The node calls Tick once per tick.
func (m *Membership) Tick() {
	if m.address.needsPolling.Load() || !m.isReached() && len(m.peerAddrs()) > 0 {
		wakeup.Send(m.address.recheck)
	}
	if !m.isReached() {
		m.loop.inbox.put(ownAddressDoubted{})
	}
}

// isReached reports whether a peer is connected to this node. Streams to a former address may stay open, so streams
// count only after a peer has connected to the current address.
func (m *Membership) isReached() bool {
	return m.logServer.wasFollowed.Load() && len(m.logServer.followers()) > 0
}

// peerAddrs returns the IP addresses of the peers. The routes to them suggest an address for this node. A peer's
// advertised address may be a wrong guess too, so if any peer responds, peerAddrs returns only the addresses at which
// peers respond.
func (m *Membership) peerAddrs() []netip.Addr {
	addrs, responsive := m.rejoiner.knownAddrs()
	for _, member := range m.Members() {
		addr, err := netip.ParseAddrPort(member.Addr)
		if err == nil && member.StreamUp {
			responsive = append(responsive, addr.Addr())
		} else if err == nil {
			addrs = append(addrs, addr.Addr())
		}
	}
	if len(responsive) > 0 {
		addrs = responsive
	}
	slices.SortFunc(addrs, netip.Addr.Compare)
	return slices.Compact(addrs)
}

// watchAddress keeps the advertised address of this node up to date until Shutdown.
func (m *Membership) watchAddress() {
	changes, err := m.cfg.HostWatcher.Changes(m.ctx)
	hasNoSignals := err != nil
	m.address.needsPolling.Store(hasNoSignals)
	for {
		if m.mayBeWrong() {
			m.chooseAddress()
		}
		m.warnIfAddressLost(m.isAddressLost(), hasNoSignals)
		select {
		case <-changes:
			wakeup.Sleep(m.ctx, addressChangeDelay)
		case <-m.address.recheck:
		case <-m.ctx.Done():
			return
		}
	}
}

// mayBeWrong reports whether the node should choose its address again. An address is a guess until a peer has reached
// it, unless the configuration spells it out.
func (m *Membership) mayBeWrong() bool {
	if m.cfg.HostWatcher.IsBound {
		return false
	}
	current := m.CurrentAddr()
	if m.isAddressLost() || current.Addr().IsLoopback() {
		return true
	}
	isConfigured := current.String() == m.cfg.Name
	return !isConfigured && !m.isReached()
}

// chooseAddress looks up the addresses of the host, and advertises the one that suits best.
func (m *Membership) chooseAddress() {
	watcher, current := m.cfg.HostWatcher, m.CurrentAddr()
	h, err := watcher.Lookup(m.ctx, m.cfg.Name, m.peerAddrs())
	if err != nil || m.ctx.Err() != nil {
		return
	}
	wasReached := m.logServer.wasFollowed.Load()
	if len(h.ownNamedAddrs()) > 0 || m.address.wasOwned && wasReached {
		watcher.isDirect.Store(true)
	}
	to := h.Choose(Advertisement{
		Addr:       current.Addr(),
		WasOwned:   m.address.wasOwned,
		WasReached: wasReached,
		IsDirect:   watcher.isDirect.Load(),
	})
	if to != current.Addr() {
		m.address.wasOwned = slices.Contains(h.Interfaces, to)
		m.changeAddress(netip.AddrPortFrom(to, current.Port()))
	}
}

// isAddressLost reports whether the host has had this node's address and does not have it now. It updates wasOwned.
func (m *Membership) isAddressLost() bool {
	h, err := m.cfg.HostWatcher.Lookup(m.ctx, "", nil)
	if err != nil {
		return false
	}
	isOwned := slices.Contains(h.Interfaces, m.CurrentAddr().Addr())
	m.address.wasOwned = m.address.wasOwned || isOwned
	return m.address.wasOwned && !isOwned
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
	m.logServer.wasFollowed.Store(false)
	if err := m.setMeta(nil); err != nil {
		m.cfg.Logger.Error("cannot advertise the new address", "error", err)
	}
	m.signalMetaChanged()
	m.loop.inbox.put(AddressChanged{Addr: to.String()})
	m.rejoiner.tryNow()
}

// locate returns the current address of a node, which may differ from the address that memberlist knows. It does not
// lead to another run of the name, whose responses would keep the entry of a dead or hidden run alive.
func (m *Membership) locate(to memberlist.Address) string {
	for _, p := range m.Members() {
		if p.Name == to.Name && p.formerAddr == to.Addr {
			return p.Addr
		}
	}
	return to.Addr
}
