package address

import (
	"encoding/binary"
	"errors"
	"fmt"
	"math"
	"net"
	"net/netip"
	"os"
	"slices"
	"time"

	"github.com/mdlayher/netlink"
	"golang.org/x/sys/unix"

	"github.com/supvisors/supvisors/internal/process"
)

const (
	// netlinkTimeout limits the wait for the kernel's response.
	netlinkTimeout = 5 * time.Second
	// promoteSecondaries is IPV4_DEVCONF_PROMOTE_SECONDARIES of linux/ip.h.
	promoteSecondaries = 20
)

var errCapabilities = errors.New(
	"the daemon needs CAP_NET_ADMIN and CAP_NET_RAW. Run it as root, or give it these capabilities")

// link is an address with the interface that it belongs to.
type link struct {
	process.Address
	ip  netip.Addr
	nic net.Interface
}

// findLink chooses the interface for an address. It returns nil if the host has the address, on any interface. In both
// cases the error is a *LinkError if that interface does not work.
func findLink(a process.Address) (*link, error) {
	ip, err := netip.ParseAddr(a.IP)
	if err != nil {
		return nil, err
	}
	holder, err := findHolder(ip)
	if holder != nil {
		_, err = checkCarrier(*holder)
	}
	if holder != nil || err != nil {
		return nil, err
	}
	nics, err := net.Interfaces()
	if err != nil {
		return nil, err
	}
	for _, nic := range nics {
		if nic.Name == a.Interface || a.Interface == "" && nic.Flags&net.FlagUp != 0 && isOnNetwork(nic, ip) {
			_, err = checkCarrier(nic)
			if err == nil {
				a.Interface = nic.Name
				return &link{Address: a, ip: ip, nic: nic}, nil
			}
		}
	}
	switch {
	case err != nil:
		return nil, err
	case a.Interface != "":
		return nil, linkErrorf("this host has no interface %s. Correct the name after the @", a.Interface)
	}
	return nil, linkErrorf("no interface that is up has an address in the same network. Name one, as in %s@eth0", a)
}

// isOnNetwork reports whether ip is in one of the interface's networks.
func isOnNetwork(nic net.Interface, ip netip.Addr) bool {
	// An interface that has just been removed has no addresses.
	own, _ := nic.Addrs()
	return slices.ContainsFunc(own, func(o net.Addr) bool { return prefixOf(o).Contains(ip) })
}

func prefixOf(a net.Addr) netip.Prefix {
	p, _ := netip.ParsePrefix(a.String()) // An invalid prefix matches nothing.
	return p
}

// add adds the address to the interface. An IPv6 address skips the kernel's duplicate detection, so the program
// can bind to it at once. It is also marked deprecated, so the kernel does not use it as the source of outgoing
// connections, which would break when the address moves.
func (l *link) add() error {
	return request(unix.RTM_NEWADDR, netlink.Create|netlink.Excl, l.header(), func(e *netlink.AttributeEncoder) {
		e.Bytes(unix.IFA_LOCAL, l.ip.AsSlice())
		if l.ip.Is6() {
			info := unix.IfaCacheinfo{Prefered: 0, Valid: math.MaxUint32}
			lifetimes, _ := binary.Append(nil, binary.NativeEndian, info) // A fixed-size value always encodes.
			e.Bytes(unix.IFA_CACHEINFO, lifetimes)
			e.Uint32(unix.IFA_FLAGS, unix.IFA_F_NODAD)
		}
	})
}

// Remove removes an address from its interface. It is not an error if the address or the interface is already
// gone.
func Remove(a process.Address) error {
	ip, err := netip.ParseAddr(a.IP)
	if err != nil {
		return err
	}
	nics, err := net.Interfaces()
	i := slices.IndexFunc(nics, func(nic net.Interface) bool { return nic.Name == a.Interface })
	if i < 0 {
		return err
	}
	l := &link{Address: a, ip: ip, nic: nics[i]}
	return l.remove()
}

// remove removes the address. It is not an error if the interface has disappeared since it was looked up.
func (l *link) remove() error {
	// By default, removing the primary IPv4 address of a network also removes its secondary addresses.
	setting, _ := os.ReadFile("/proc/sys/net/ipv4/conf/" + l.Interface + "/promote_secondaries")
	if l.ip.Is4() && string(setting) != "1\n" {
		if err := l.setPromotion(1); err != nil {
			return ignoreGone(err)
		}
		// If the reset fails, promotion stays enabled, which is the safer setting.
		defer l.setPromotion(0)
	}
	err := request(unix.RTM_DELADDR, 0, l.header(),
		func(e *netlink.AttributeEncoder) { e.Bytes(unix.IFA_LOCAL, l.ip.AsSlice()) })
	return ignoreGone(err)
}

// ignoreGone returns nil if err says that the address or its interface does not exist. Otherwise it returns err.
func ignoreGone(err error) error {
	if errors.Is(err, unix.EADDRNOTAVAIL) || errors.Is(err, unix.ENODEV) {
		return nil
	}
	return err
}

// setPromotion sets promote_secondaries by netlink, because /proc/sys is read-only in containers.
func (l *link) setPromotion(value uint32) error {
	return request(unix.RTM_SETLINK, 0, unix.IfInfomsg{Index: int32(l.nic.Index)}, func(e *netlink.AttributeEncoder) {
		e.Nested(unix.IFLA_AF_SPEC, func(e *netlink.AttributeEncoder) error {
			e.Nested(unix.AF_INET, func(e *netlink.AttributeEncoder) error {
				e.Nested(unix.IFLA_INET_CONF, func(e *netlink.AttributeEncoder) error {
					e.Uint32(promoteSecondaries, value)
					return nil
				})
				return nil
			})
			return nil
		})
	})
}

func (l *link) header() unix.IfAddrmsg {
	h := unix.IfAddrmsg{Family: unix.AF_INET, Prefixlen: uint8(l.Bits), Index: uint32(l.nic.Index)}
	if l.ip.Is6() {
		h.Family = unix.AF_INET6
	}
	return h
}

// request sends one netlink change request to the kernel and waits for the acknowledgement.
func request(
	kind netlink.HeaderType, flags netlink.HeaderFlags, header any, attributes func(*netlink.AttributeEncoder),
) error {
	e := netlink.NewAttributeEncoder()
	attributes(e)
	tail, err := e.Encode()
	if err != nil {
		return err
	}
	_, err = execute(kind, flags|netlink.Acknowledge, header, tail)
	return err
}

// execute sends the kernel a request, and returns the messages of the response.
func execute(kind netlink.HeaderType, flags netlink.HeaderFlags, header any, tail []byte) ([]netlink.Message, error) {
	head, _ := binary.Append(nil, binary.NativeEndian, header) // A fixed-size value always encodes.
	conn, err := netlink.Dial(unix.NETLINK_ROUTE, nil)
	if err != nil {
		return nil, err
	}
	defer conn.Close()
	if err := conn.SetDeadline(time.Now().Add(netlinkTimeout)); err != nil {
		return nil, err
	}
	replies, err := conn.Execute(netlink.Message{
		Header: netlink.Header{Type: kind, Flags: flags | netlink.Request},
		Data:   append(head, tail...),
	})
	return replies, addHint(err)
}

func addHint(err error) error {
	switch {
	case errors.Is(err, unix.EPERM):
		return errCapabilities
	case errors.Is(err, unix.EACCES):
		return fmt.Errorf("%w. Check the sysctl disable_ipv6 of the interface, and the policy of SELinux or AppArmor",
			unix.EACCES)
	}
	return err
}
