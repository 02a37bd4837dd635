package gossip

import (
	"cmp"
	"net/netip"
	"slices"
)

// HostAddresses holds the IP addresses that a host knows for itself.
type HostAddresses struct {
	// Interfaces lists the addresses of the host's network interfaces.
	Interfaces []netip.Addr
	// Resolved lists the addresses that the host's name resolves to. DNS may lag behind the interfaces.
	Resolved []netip.Addr
	// Routes lists the source addresses of the packets that the host would send to its peers.
	Routes []netip.Addr
	// DefaultRoute is the source address of the packets that take the default route, or the zero Addr.
	DefaultRoute netip.Addr
	// HasPeers is true if the address of a peer on another host is known, even if no route leads there.
	HasPeers bool
}

// Advertisement describes the address that a node advertises, and what the node has learned about it.
type Advertisement struct {
	// Addr is the zero Addr while the node starts.
	Addr netip.Addr
	// WasOwned is true if Addr belongs to an interface of the host, or did so earlier.
	WasOwned bool
	// WasReached is true if a peer has connected to the node since it began to advertise Addr.
	WasReached bool
	// IsDirect is true if the host is known not to be behind a port mapping. If its name resolves to an address that
	// the host does not have, the DNS record is then outdated.
	IsDirect bool
}

// Choose returns the address for a node that no peer reaches. The best address is one that the host's name resolves to
// and that is also on a route to the peers. Next come the other addresses of the name, and then the other addresses on
// those routes. Any remaining address may belong to a local bridge, such as Docker's. Only a node that is starting or
// has no peers falls back to such an address, and it prefers the one on the default route. If the host has no usable
// address, Choose returns the current address.
func (h HostAddresses) Choose(current Advertisement) netip.Addr {
	routes := usableAddrs(h.Routes)
	if current.Addr.IsValid() {
		isNetworkDown := h.HasPeers && len(routes) == 0
		isOrdinarySplit := current.WasReached && slices.Contains(routes, current.Addr)
		if isNetworkDown || isOrdinarySplit {
			return current.Addr
		}
	}
	named := h.namedAddrs(current)
	for _, candidates := range [][]netip.Addr{intersect(named, routes), named, routes} {
		if slices.Contains(candidates, current.Addr) {
			return current.Addr
		}
		if len(candidates) > 0 {
			return bestAddr(candidates)
		}
	}
	return cmp.Or(bestAddr(usableAddrs(append([]netip.Addr{h.DefaultRoute}, h.Interfaces...))), current.Addr)
}

// namedAddrs returns the addresses of the host's name that peers may be able to reach.
func (h HostAddresses) namedAddrs(current Advertisement) []netip.Addr {
	if own := h.ownNamedAddrs(); len(own) > 0 || current.IsDirect {
		return own
	}
	named := usableAddrs(h.Resolved)
	if len(named) == 0 && !current.WasOwned {
		// Behind a port mapping, a failure of DNS does not make the mapped address wrong.
		return usableAddrs([]netip.Addr{current.Addr})
	}
	return named
}

// ownNamedAddrs returns the addresses of the host's name that belong to one of its interfaces.
func (h HostAddresses) ownNamedAddrs() []netip.Addr {
	return intersect(usableAddrs(h.Resolved), h.Interfaces)
}

// usableAddrs returns the addresses that another host could connect to.
func usableAddrs(addrs []netip.Addr) []netip.Addr {
	return slices.DeleteFunc(slices.Clone(addrs), func(ip netip.Addr) bool { return !ip.IsGlobalUnicast() })
}

func intersect(a, b []netip.Addr) []netip.Addr {
	return slices.DeleteFunc(slices.Clone(a), func(ip netip.Addr) bool { return !slices.Contains(b, ip) })
}

// bestAddr returns the first IPv4 address, or else the first address. It returns the zero Addr for an empty list.
func bestAddr(addrs []netip.Addr) (best netip.Addr) {
	for _, ip := range addrs {
		if ip.Is4() {
			return ip
		}
		best = cmp.Or(best, ip)
	}
	return best
}
