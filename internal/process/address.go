package process

import (
	"encoding/binary"
	"fmt"
	"net/netip"
	"slices"
	"strings"
)

// Address is a virtual IP address that a node holds while it runs a process.
type Address struct {
	// IP is the address in canonical form.
	IP   string `json:"ip"`
	Bits int    `json:"bits"`
	// Interface names the network interface. If it is empty, the interface with an address in the same network
	// is used.
	Interface string `json:"interface,omitempty"`
}

// String returns the address in configuration syntax: IP/BITS or IP/BITS@INTERFACE.
func (a Address) String() string {
	return strings.TrimSuffix(fmt.Sprintf("%s/%d@%s", a.IP, a.Bits, a.Interface), "@")
}

// IPs returns the addresses without their prefix lengths and interfaces.
func IPs(addresses []Address) (ips []string) {
	for _, a := range addresses {
		ips = append(ips, a.IP)
	}
	return ips
}

// maxInterfaceName is the maximum length of a network interface name on Linux, in bytes.
const maxInterfaceName = 15

// ParseAddresses parses the address option: a comma-separated list of IP/BITS or IP/BITS@INTERFACE.
func ParseAddresses(text string) (all []Address, err error) {
	for _, item := range splitList(strings.ReplaceAll(text, "\n", ",")) {
		a, err := parseAddress(item)
		if err != nil {
			return nil, err
		}
		if slices.ContainsFunc(all, func(other Address) bool { return other.IP == a.IP }) {
			return nil, fmt.Errorf("%s is listed twice: remove one of them", a.IP)
		}
		all = append(all, a)
	}
	return all, nil
}

func parseAddress(item string) (Address, error) {
	text, name, named := strings.Cut(item, "@")
	p, err := netip.ParsePrefix(text)
	switch {
	case err != nil || p.Bits() == 0 || p.Addr().Is4In6():
		return Address{},
			fmt.Errorf("%q is not an IP address with a prefix length: write 10.0.0.50/24 or fd00::50/64@eth0, "+
				"and commas between addresses", item)
	case !p.Addr().IsGlobalUnicast():
		return Address{},
			fmt.Errorf("%s cannot move between hosts: use a unicast address that is neither loopback nor link-local",
				p.Addr())
	case isReserved(p):
		return Address{}, fmt.Errorf("%s is the network or broadcast address of %s: use the address of a host",
			p.Addr(), p.Masked())
	case named && (name == "" || len(name) > maxInterfaceName || strings.ContainsAny(name, "/:@ \t")):
		return Address{},
			fmt.Errorf("%q is not an interface name: write one such as eth0 after the @, and commas between addresses",
				name)
	}
	return Address{IP: p.Addr().String(), Bits: p.Bits(), Interface: name}, nil
}

// isReserved reports whether an IPv4 address is the first or the last one of its network.
// Networks of one or two addresses reserve none.
func isReserved(p netip.Prefix) bool {
	if !p.Addr().Is4() || p.Bits() > 30 {
		return false
	}
	last := ^uint32(0) >> p.Bits()
	host := binary.BigEndian.Uint32(p.Addr().AsSlice()) & last
	return host == 0 || host == last
}
