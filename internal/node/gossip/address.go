package gossip

import (
	"context"
	"fmt"
	"net"
	"net/netip"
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

// Dialer returns a dial function for connections between nodes. Such a connection fails when sent data stays
// unacknowledged for the given timeout.
func Dialer(timeout time.Duration) func(ctx context.Context, network, addr string) (net.Conn, error) {
	return newDialer(dialTimeout, timeout)
}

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

// ResolveAdvertise returns the address that this node advertises to its peers. The name is the node's
// "host:port", and bound is the address of its listener. The first of these rules that applies selects the IP
// address:
//
//   - If the listener is bound to a specific address (not 0.0.0.0 or [::]), that address is used.
//   - Otherwise the host in name is resolved, and IPv4 is preferred to IPv6. A loopback result is accepted if
//     the host is "localhost" or a literal loopback address.
//   - If the host does not resolve, or resolves to loopback only (127.0.1.1 in many /etc/hosts files), the
//     first address of a network interface is used.
//
// The port is taken from name. Only ctx limits the duration of the DNS lookup.
func ResolveAdvertise(ctx context.Context, name string, bound net.Addr) (netip.AddrPort, error) {
	ifs, err := net.InterfaceAddrs()
	if err != nil {
		ifs = nil
	}
	return resolveAdvertise(ctx, name, bound, ifs, lookup)
}

func resolveAdvertise(ctx context.Context, name string, bound net.Addr, ifs []net.Addr,
	lookup func(context.Context, string) ([]netip.Addr, error)) (netip.AddrPort, error) {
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
	found, err := lookup(ctx, host)
	best := bestAddr(found)
	if !best.IsValid() || best.IsLoopback() && host != "localhost" {
		if ip := bestAddr(prefixAddrs(ifs)); ip.IsValid() && !ip.IsLoopback() {
			best = ip
		}
	}
	if !best.IsValid() {
		return netip.AddrPort{}, fmt.Errorf("cannot resolve the address of node %s: %w", name, err)
	}
	return netip.AddrPortFrom(best, uint16(n)), nil
}

// bestAddr prefers non-loopback addresses, and then IPv4. It returns the zero Addr if no address is usable.
func bestAddr(addrs []netip.Addr) (best netip.Addr) {
	rank := func(ip netip.Addr) (r int) {
		if !ip.IsValid() || ip.IsUnspecified() || ip.IsMulticast() || ip.IsLinkLocalUnicast() {
			return 0
		}
		if !ip.IsLoopback() {
			r += 2
		}
		if ip.Is4() {
			r++
		}
		return 1 + r
	}
	for _, ip := range addrs {
		ip = ip.Unmap()
		if rank(ip) > rank(best) {
			best = ip
		}
	}
	return best
}

func prefixAddrs(ifs []net.Addr) (ips []netip.Addr) {
	for _, a := range ifs {
		if p, err := netip.ParsePrefix(a.String()); err == nil {
			ips = append(ips, p.Addr())
		}
	}
	return ips
}
