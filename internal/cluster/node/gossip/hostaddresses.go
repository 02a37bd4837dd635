package gossip

import (
	"context"
	"net"
	"net/netip"
	"os"
	"slices"

	"golang.org/x/sys/unix"

	"github.com/supvisors/supvisors/internal/lib/wakeup"
)

// NewHostWatcher returns the watcher for the node called name ("host:port") that listens on bound. It returns
// nil if the node uses a loopback address, which cannot change.
func NewHostWatcher(name string, bound net.Addr) *HostWatcher {
	host, _, _ := net.SplitHostPort(name)
	h := &HostWatcher{Changes: watchAddressChanges, Lookup: lookupHostAddresses}
	if tcp, ok := bound.(*net.TCPAddr); ok && len(tcp.IP) > 0 && !tcp.IP.IsUnspecified() {
		host = tcp.IP.String()
		h.IsBound = true
	}
	if ip := net.ParseIP(host); host == "localhost" || ip.IsLoopback() {
		return nil
	}
	return h
}

// farAddr is reserved for documentation, so the route to it is normally the default route. Nothing is sent there.
var farAddr = netip.AddrFrom4([4]byte{203, 0, 113, 1})

// lookupHostAddresses implements HostWatcher.Lookup.
func lookupHostAddresses(ctx context.Context, name string, peers []netip.Addr) (h HostAddresses, err error) {
	interfaces, err := net.InterfaceAddrs()
	for _, a := range interfaces {
		if prefix, err := netip.ParsePrefix(a.String()); err == nil {
			h.Interfaces = append(h.Interfaces, prefix.Addr().Unmap())
		}
	}
	if host, _, err := net.SplitHostPort(name); err == nil {
		ctx, cancel := context.WithTimeout(ctx, resolveTimeout)
		defer cancel()
		// The error is ignored because a name may temporarily fail to resolve.
		found, _ := lookup(ctx, host)
		for _, ip := range found {
			h.Resolved = append(h.Resolved, ip.Unmap())
		}
	}
	h.DefaultRoute, _ = routeSource(farAddr)
	for _, peer := range peers {
		// Skip this host's own addresses, because the route to them does not lead to a peer. A peer may have advertised
		// its Docker bridge, which has the same address on every host.
		if peer.IsLoopback() || slices.Contains(h.Interfaces, peer) {
			continue
		}
		h.HasPeers = true
		if source, ok := routeSource(peer); ok && !slices.Contains(h.Routes, source) {
			h.Routes = append(h.Routes, source)
		}
	}
	return h, err
}

// routeSource returns the source address of packets to ip, or false if no route leads there.
func routeSource(ip netip.Addr) (netip.Addr, bool) {
	// Dialing UDP sends no packet, so the port does not matter. It only makes the kernel select the source address.
	const discardPort = 9
	c, err := net.DialUDP("udp", nil, net.UDPAddrFromAddrPort(netip.AddrPortFrom(ip, discardPort)))
	if err != nil {
		return netip.Addr{}, false
	}
	defer c.Close()
	return c.LocalAddr().(*net.UDPAddr).AddrPort().Addr().Unmap(), true
}

// watchAddressChanges returns a channel that signals when the kernel adds or removes an address of this host.
// It uses netlink, which is unavailable in some containers.
func watchAddressChanges(ctx context.Context) (<-chan struct{}, error) {
	fd, err := unix.Socket(unix.AF_NETLINK, unix.SOCK_RAW|unix.SOCK_CLOEXEC|unix.SOCK_NONBLOCK, unix.NETLINK_ROUTE)
	if err != nil {
		return nil, err
	}
	socket := os.NewFile(uintptr(fd), "netlink")
	addr := &unix.SockaddrNetlink{Family: unix.AF_NETLINK, Groups: unix.RTMGRP_IPV4_IFADDR | unix.RTMGRP_IPV6_IFADDR}
	if err := unix.Bind(fd, addr); err != nil {
		socket.Close()
		return nil, err
	}
	signals := make(chan struct{}, 1)
	context.AfterFunc(ctx, func() { socket.Close() })
	go func() {
		for buffer := make([]byte, 4096); ctx.Err() == nil; {
			// A read error means that the socket's buffer overflowed or that the socket was closed. Neither
			// needs handling.
			_, _ = socket.Read(buffer)
			wakeup.Send(signals)
		}
	}()
	return signals, nil
}
