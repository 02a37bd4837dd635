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

// arpRequest is the fixed start of an ARP request: hardware type, protocol type, address lengths and operation.
var arpRequest = []byte{0, 1, 8, 0, macSize, 4, 0, 1}

// arp implements protocol for an IPv4 address.
type arp struct {
	ip  netip.Addr
	mac net.HardwareAddr
}

func (arp) listen(nic *net.Interface) (*packet.Conn, error) {
	return packet.Listen(nic, packet.Datagram, unix.ETH_P_ARP, nil)
}

// probe returns an ARP probe. Its sender address is 0.0.0.0, so it does not change any ARP cache.
func (a arp) probe() frame        { return a.request(netip.IPv4Unspecified()) }
func (a arp) announcement() frame { return a.request(a.ip) }

func (a arp) request(sender netip.Addr) frame {
	return frame{
		to:   bytes.Repeat([]byte{0xff}, macSize),
		data: slices.Concat(arpRequest, a.mac, sender.AsSlice(), make([]byte, macSize), a.ip.AsSlice()),
	}
}

func (a arp) read(data []byte) addressStatus {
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
