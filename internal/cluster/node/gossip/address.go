package gossip

import (
	"cmp"
	"context"
	"fmt"
	"net"
	"net/netip"
	"slices"
	"strconv"
	"syscall"
	"time"

	"golang.org/x/sys/unix"
)

const (
	// dialTimeout allows for two lost packets and a round trip of two seconds.
	dialTimeout = 5 * time.Second
	// ackTimeout is how long sent data may stay unacknowledged before the connection is closed. Without this
	// limit, TCP's retransmission backoff would keep a connection silent for minutes after a network partition
	// has healed.
	ackTimeout = 7 * time.Second
)

// newDialer returns a dial function for connections between nodes. Such a connection fails when sent data stays
// unacknowledged for userTimeout.
func newDialer(
	connectTimeout, userTimeout time.Duration,
) func(ctx context.Context, network, addr string) (net.Conn, error) {
	dialer := &net.Dialer{
		Timeout: connectTimeout,
		Control: func(_, _ string, c syscall.RawConn) error {
			var err error
			cerr := c.Control(func(fd uintptr) {
				err = unix.SetsockoptInt(int(fd), unix.IPPROTO_TCP, unix.TCP_USER_TIMEOUT,
					int(userTimeout.Milliseconds()))
			})
			if cerr != nil {
				return cerr
			}
			return err
		},
	}
	return dialer.DialContext
}

func lookup(ctx context.Context, host string) ([]netip.Addr, error) {
	return net.DefaultResolver.LookupNetIP(ctx, "ip", host)
}

// ResolveAdvertise returns the address that this node advertises when it starts. The name is the node's "host:port",
// and bound is the address of its listener. The port is taken from name.
//
// A configured IP address is used as it is: the one that the listener is bound to, or else the one in name. Otherwise
// the result is a guess, which a [HostWatcher] corrects if no peer reaches it. A host without any address gets the
// loopback address.
func ResolveAdvertise(ctx context.Context, name string, bound net.Addr, peers []Peer) (netip.AddrPort, error) {
	var literals []netip.Addr
	for _, p := range peers {
		// Resolving the names of the peers could delay the start of the local programs.
		if addr, err := netip.ParseAddrPort(p.Addr); err == nil && p.Name != name {
			literals = append(literals, addr.Addr().Unmap())
		}
	}
	return resolveAdvertise(name, bound, func() HostAddresses {
		// If the interfaces cannot be listed, the name may still resolve.
		h, _ := lookupHostAddresses(ctx, name, literals)
		return h
	})
}

func resolveAdvertise(name string, bound net.Addr, lookUpHost func() HostAddresses) (netip.AddrPort, error) {
	host, port, err := net.SplitHostPort(name)
	if err != nil {
		return netip.AddrPort{}, fmt.Errorf("the address of this node is not a valid HOST:PORT: %w", err)
	}
	n, err := strconv.ParseUint(port, 10, 16)
	if err != nil || n == 0 {
		return netip.AddrPort{}, fmt.Errorf("invalid address of node %s: not a port: %q", name, port)
	}
	if tcp, ok := bound.(*net.TCPAddr); ok && len(tcp.IP) > 0 && !tcp.IP.IsUnspecified() {
		return netip.AddrPortFrom(tcp.AddrPort().Addr().Unmap(), uint16(n)), nil
	}
	if ip, err := netip.ParseAddr(host); err == nil && !ip.IsUnspecified() {
		return netip.AddrPortFrom(ip.Unmap(), uint16(n)), nil
	}
	h := lookUpHost()
	var ip netip.Addr
	if host != "localhost" {
		ip = h.Choose(Advertisement{})
	}
	namedLoopback := bestAddr(slices.DeleteFunc(h.Resolved, func(ip netip.Addr) bool { return !ip.IsLoopback() }))
	return netip.AddrPortFrom(cmp.Or(ip, namedLoopback, netip.AddrFrom4([4]byte{127, 0, 0, 1})), uint16(n)), nil
}
