package address

import (
	"bytes"
	"net"
	"net/netip"
	"slices"

	"github.com/mdlayher/packet"
	"golang.org/x/sys/unix"
)

// Offsets in an ARP packet for IPv4 over Ethernet (RFC 826).
const (
	arpOperation = 6
	arpSender    = 14
	arpTarget    = 24
	arpSize      = 28
)

// arpRequest begins a request: Ethernet, IPv4, the lengths of their addresses, the operation.
var arpRequest = []byte{0, 1, 8, 0, macSize, 4, 0, 1}

// arp is the protocol for an IPv4 address.
type arp struct {
	ip  netip.Addr
	mac net.HardwareAddr
}

func (arp) listen(nic *net.Interface) (*packet.Conn, error) {
	return packet.Listen(nic, packet.Datagram, unix.ETH_P_ARP, nil)
}

// probe has no sender, so it changes no cache.
func (a arp) probe() frame        { return a.request(netip.IPv4Unspecified()) }
func (a arp) announcement() frame { return a.request(a.ip) }

func (a arp) request(sender netip.Addr) frame {
	return frame{
		to:   bytes.Repeat([]byte{0xff}, macSize),
		data: slices.Concat(arpRequest, a.mac, sender.AsSlice(), make([]byte, macSize), a.ip.AsSlice()),
	}
}

func (a arp) read(data []byte) mention {
	if len(data) < arpSize || !bytes.HasPrefix(data, arpRequest[:arpOperation]) {
		return unrelated
	}
	switch sender := netip.AddrFrom4([4]byte(data[arpSender:])); {
	case sender == a.ip:
		return owned
	case sender.IsUnspecified() && netip.AddrFrom4([4]byte(data[arpTarget:])) == a.ip:
		return probed
	}
	return unrelated
}
