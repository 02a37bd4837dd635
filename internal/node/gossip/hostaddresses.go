package gossip

import (
	"context"
	"net"
	"net/netip"
	"os"
	"slices"

	"golang.org/x/sys/unix"

	"github.com/supvisors/supvisors/internal/wakeup"
)

// HostAddresses holds the IP addresses that a host knows for itself.
type HostAddresses struct {
	// Interfaces lists the addresses of the host's network interfaces.
	Interfaces []netip.Addr
	// Resolved lists the addresses that the host's name resolves to. DNS may lag behind the interfaces.
	Resolved []netip.Addr
	// Route is the source address of the packets that the host sends to its peers.
	Route netip.Addr
}

// Choose returns the address that a node should advertise, given the address now that it advertises currently.
//
// If hadAddress is true, the current address belonged to an interface. When it disappears, another interface
// address replaces it, preferably one that the host's name resolves to. If hadAddress is false, as behind a
// port mapping, only the resolved addresses count. If no address is usable, Choose returns now.
func (w HostAddresses) Choose(now netip.Addr, hadAddress bool) netip.Addr {
	all := w.Interfaces
	if !hadAddress {
		all = w.Resolved
	}
	usable := func(list []netip.Addr, ip netip.Addr) bool { return slices.Contains(list, ip) && !ip.IsLoopback() }
	if usable(all, now) {
		return now
	}
	named := slices.DeleteFunc(slices.Clone(w.Resolved), func(ip netip.Addr) bool { return !usable(all, ip) })
	for _, list := range [][]netip.Addr{named, all} {
		for _, ip := range []netip.Addr{w.Route, bestAddr(list)} {
			if usable(list, ip) {
				return ip
			}
		}
	}
	return now
}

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

func lookupHostAddresses(ctx context.Context, name string, peers []Member) (w HostAddresses, err error) {
	ifs, err := net.InterfaceAddrs()
	if err != nil {
		return w, err
	}
	for _, ip := range prefixAddrs(ifs) {
		w.Interfaces = append(w.Interfaces, ip.Unmap())
	}
	if host, _, err := net.SplitHostPort(name); err == nil {
		ctx, cancel := context.WithTimeout(ctx, resolveTimeout)
		defer cancel()
		// The error is ignored because a name may temporarily fail to resolve.
		found, _ := lookup(ctx, host)
		for _, ip := range found {
			w.Resolved = append(w.Resolved, ip.Unmap())
		}
	}
	for _, p := range peers {
		// Dialing UDP sends no packet. It only makes the kernel select the source address.
		if c, err := net.Dial("udp", p.Addr); err == nil {
			w.Route = c.LocalAddr().(*net.UDPAddr).AddrPort().Addr().Unmap()
			c.Close()
			break
		}
	}
	return w, nil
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
