package address

import (
	"encoding/binary"
	"fmt"
	"net"
	"net/netip"

	"github.com/mdlayher/netlink"
	"golang.org/x/sys/unix"
)

// LinkError reports that no working interface exists for an address. A change of the host's network may resolve
// it.
type LinkError struct{ Text string }

// Error implements error.
func (e *LinkError) Error() string { return e.Text }

func linkErrorf(format string, args ...any) error {
	return &LinkError{Text: fmt.Sprintf(format, args...)}
}

// linkState identifies one connection of an interface to its network. When the state changes, the address must
// be announced again.
type linkState struct {
	index          int
	mac            string
	carrierChanges uint32
}

// checkCarrier returns the state of an interface, or a *LinkError if the interface cannot send. It reads IFF_LOWER_UP,
// because net.FlagRunning follows the carrier up to a second late.
func checkCarrier(nic net.Interface) (linkState, error) {
	state := linkState{index: nic.Index, mac: string(nic.HardwareAddr)}
	replies, err := execute(unix.RTM_GETLINK, 0, unix.IfInfomsg{Index: int32(nic.Index)}, nil)
	if err != nil || len(replies) == 0 {
		return state, linkErrorf("the interface %s cannot be read: %v. Check that it exists", nic.Name, err)
	}
	var header unix.IfInfomsg
	attributes, err := decode(replies[0], &header)
	switch {
	case err != nil:
		return state, err
	case header.Flags&unix.IFF_UP == 0:
		return state, linkErrorf("the interface %s is down. Set it up, or name another one", nic.Name)
	case header.Flags&unix.IFF_LOWER_UP == 0:
		return state, linkErrorf("the interface %s has no carrier. Check its cable and its switch", nic.Name)
	}
	for attributes.Next() {
		if attributes.Type() == unix.IFLA_CARRIER_CHANGES {
			state.carrierChanges = attributes.Uint32()
		}
	}
	return state, attributes.Err()
}

// findHolder returns an interface that has ip, or nil if none has. It prefers an interface with a carrier.
func findHolder(ip netip.Addr) (*net.Interface, error) {
	replies, err := execute(unix.RTM_GETADDR, netlink.Dump, unix.IfAddrmsg{}, nil)
	if err != nil {
		return nil, err
	}
	var holder *net.Interface
	for _, reply := range replies {
		var header unix.IfAddrmsg
		attributes, err := decode(reply, &header)
		if err != nil {
			return nil, err
		}
		if localAddress(attributes) != ip {
			continue
		}
		nic, err := net.InterfaceByIndex(int(header.Index))
		if err != nil {
			continue // The interface has just been removed.
		}
		holder = nic
		if _, err := checkCarrier(*nic); err == nil {
			break
		}
	}
	return holder, nil
}

// localAddress returns the address in a response to RTM_GETADDR. If there is an IFA_LOCAL, IFA_ADDRESS names a peer.
func localAddress(attributes *netlink.AttributeDecoder) (ip netip.Addr) {
	for attributes.Next() {
		if attributes.Type() == unix.IFA_LOCAL || attributes.Type() == unix.IFA_ADDRESS && !ip.IsValid() {
			ip, _ = netip.AddrFromSlice(attributes.Bytes()) // An invalid address matches nothing.
		}
	}
	return ip
}

// decode reads the fixed header of a message, and returns the attributes that follow it.
func decode(m netlink.Message, header any) (*netlink.AttributeDecoder, error) {
	n, err := binary.Decode(m.Data, binary.NativeEndian, header)
	if err != nil {
		return nil, err
	}
	return netlink.NewAttributeDecoder(m.Data[n:])
}
