package address

import (
	"bytes"
	"errors"
	"net"
	"os"
	"time"

	"github.com/mdlayher/packet"
)

// The probes follow RFC 5227 and RFC 4862, with shorter pauses: each pause adds to the downtime of a failover.
const (
	probes     = 3
	probePause = 150 * time.Millisecond
)

// macSize is the length of an Ethernet address. Probes and announcements are skipped on other interfaces, such
// as tunnels.
const macSize = 6

// frame is a packet with its destination.
type frame struct {
	to   net.HardwareAddr
	data []byte
}

// addressStatus is what a packet from another host reveals about an address.
type addressStatus int

const (
	unrelated addressStatus = iota
	probed                  // The other host is about to add the address.
	owned
)

// protocol is ARP or NDP, for one address on one interface.
type protocol interface {
	listen(*net.Interface) (*packet.Conn, error)
	probe() frame
	announcement() frame
	read(data []byte) addressStatus
}

func (l *link) protocol() protocol {
	if l.ip.Is4() {
		return arp{ip: l.ip, mac: l.nic.HardwareAddr}
	}
	return ndp{ip: l.ip, mac: l.nic.HardwareAddr}
}

// probe returns the hardware address of another host that uses the address, or nil. If two hosts probe at once,
// the lower hardware address wins.
func (l *link) probe() (net.HardwareAddr, error) {
	if len(l.nic.HardwareAddr) != macSize {
		return nil, nil
	}
	p := l.protocol()
	conn, err := p.listen(&l.nic)
	if err != nil {
		return nil, addHint(err)
	}
	defer conn.Close()
	data := make([]byte, 128) // Only the start of a packet is inspected.
	for range probes {
		for err = send(conn, p.probe()); err == nil; {
			var n int
			var from net.Addr
			n, from, err = conn.ReadFrom(data)
			if err == nil {
				sender := from.(*packet.Addr).HardwareAddr
				if m := p.read(data[:n]); m == owned || m == probed && bytes.Compare(sender, l.nic.HardwareAddr) < 0 {
					return sender, nil
				}
			}
		}
		if !errors.Is(err, os.ErrDeadlineExceeded) {
			return nil, err
		}
	}
	return nil, nil
}

// announce makes the neighbours replace the hardware address in their caches.
func (l *link) announce() error {
	if len(l.nic.HardwareAddr) != macSize {
		return nil
	}
	p := l.protocol()
	conn, err := p.listen(&l.nic)
	if err != nil {
		return err
	}
	defer conn.Close()
	return send(conn, p.announcement())
}

// send sends a frame and sets the read deadline for responses.
func send(conn *packet.Conn, f frame) error {
	if _, err := conn.WriteTo(f.data, &packet.Addr{HardwareAddr: f.to}); err != nil {
		return err
	}
	return conn.SetReadDeadline(time.Now().Add(probePause))
}
