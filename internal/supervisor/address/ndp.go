package address

import (
	"net"
	"net/netip"
	"slices"

	"github.com/mdlayher/packet"
	"golang.org/x/net/bpf"
	"golang.org/x/net/icmp"
	"golang.org/x/net/ipv6"
	"golang.org/x/sys/unix"
)

// Offsets in an IPv6 packet with a neighbour solicitation or advertisement (RFC 4861).
const (
	ndpNextHeader = 6
	ndpHopLimit   = 7
	ndpSource     = 8
	ndpType       = 40
	ndpTarget     = 48
	ndpSize       = 64
)

const (
	// onLink is the hop limit of a packet that has not passed a router.
	onLink = 255
	// overrideFlag makes a neighbour advertisement replace cached entries.
	overrideFlag = 0x20
	// targetOption is the NDP option that carries the target's hardware address.
	targetOption = 2
)

// ndp implements protocol for an IPv6 address. It uses a packet socket, because an ICMPv6 socket cannot send
// without a source address.
type ndp struct {
	ip  netip.Addr
	mac net.HardwareAddr
}

// listen opens a socket that receives only ICMPv6. Other traffic on a busy host could overflow the buffer and
// drop the response.
func (ndp) listen(nic *net.Interface) (*packet.Conn, error) {
	filter, err := bpf.Assemble([]bpf.Instruction{
		bpf.LoadAbsolute{Off: ndpNextHeader, Size: 1},
		bpf.JumpIf{Cond: bpf.JumpEqual, Val: unix.IPPROTO_ICMPV6, SkipFalse: 1},
		bpf.RetConstant{Val: ndpSize},
		bpf.RetConstant{Val: 0},
	})
	if err != nil {
		return nil, err
	}
	return packet.Listen(nic, packet.Datagram, unix.ETH_P_IPV6, &packet.Config{Filter: filter})
}

// probe returns a neighbour solicitation for the address's solicited-node group. The owner responds to all
// nodes.
func (n ndp) probe() frame {
	ip := n.ip.As16()
	group := netip.AddrFrom16([16]byte{0xff, 2, 11: 1, 0xff, ip[13], ip[14], ip[15]})
	return multicast(netip.IPv6Unspecified(), group, ipv6.ICMPTypeNeighborSolicitation,
		slices.Concat([]byte{0, 0, 0, 0}, ip[:]))
}

func (n ndp) announcement() frame {
	body := slices.Concat([]byte{overrideFlag, 0, 0, 0}, n.ip.AsSlice(), []byte{targetOption, 1}, n.mac)
	return multicast(n.ip, netip.IPv6LinkLocalAllNodes(), ipv6.ICMPTypeNeighborAdvertisement, body)
}

func multicast(from, group netip.Addr, kind ipv6.ICMPType, body []byte) frame {
	source, to := from.AsSlice(), group.AsSlice()
	unencoded := &icmp.Message{Type: kind, Body: &icmp.RawBody{Data: body}}
	message, _ := unencoded.Marshal(icmp.IPv6PseudoHeader(source, to)) // A raw body always encodes.
	header := []byte{ipv6.Version << 4, 0, 0, 0, 0, byte(len(message)), unix.IPPROTO_ICMPV6, onLink}
	return frame{to: append([]byte{0x33, 0x33}, to[12:]...), data: slices.Concat(header, source, to, message)}
}

func (n ndp) read(data []byte) addressStatus {
	if len(data) < ndpSize || data[ndpHopLimit] != onLink || netip.AddrFrom16([16]byte(data[ndpTarget:])) != n.ip {
		return unrelated
	}
	switch kind := ipv6.ICMPType(data[ndpType]); {
	case kind == ipv6.ICMPTypeNeighborAdvertisement:
		return owned
	case kind == ipv6.ICMPTypeNeighborSolicitation && netip.AddrFrom16([16]byte(data[ndpSource:])).IsUnspecified():
		return probed
	}
	return unrelated
}
