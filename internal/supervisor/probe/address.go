package probe

import (
	"net"
	"net/netip"
	"strconv"
	"strings"

	"golang.org/x/sys/unix"
)

// parseLiteralAddress returns the addresses of a HOST:PORT that needs no DNS lookup, and nil for any other. For
// localhost it returns both the IPv4 and the IPv6 loopback address.
func parseLiteralAddress(address string) []netip.AddrPort {
	host, text, _ := net.SplitHostPort(address)
	number, err := strconv.ParseUint(text, 10, 16)
	if err != nil {
		return nil
	}
	if host == "" || strings.EqualFold(host, "localhost") {
		return []netip.AddrPort{netip.AddrPortFrom(netip.AddrFrom4([4]byte{127, 0, 0, 1}), uint16(number)),
			netip.AddrPortFrom(netip.IPv6Loopback(), uint16(number))}
	}
	ip, err := netip.ParseAddr(host)
	if err != nil || ip.Zone() != "" {
		return nil
	}
	return []netip.AddrPort{netip.AddrPortFrom(ip.Unmap(), uint16(number))}
}

func sockaddrs(addresses []netip.AddrPort) []unix.Sockaddr {
	all := make([]unix.Sockaddr, len(addresses))
	for i, a := range addresses {
		if a.Addr().Is4() {
			all[i] = &unix.SockaddrInet4{Port: int(a.Port()), Addr: a.Addr().As4()}
		} else {
			all[i] = &unix.SockaddrInet6{Port: int(a.Port()), Addr: a.Addr().As16()}
		}
	}
	return all
}
