package gossip

import (
	"context"
	"crypto/hmac"
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"net/netip"
	"sync"
	"syscall"

	"golang.org/x/sys/unix"

	"github.com/supvisors/supvisors/internal/lib/posix"
	"github.com/supvisors/supvisors/internal/lib/wakeup"
)

// maxAnnouncement is the maximum size of a multicast datagram in bytes. Supvisors has the same limit.
const maxAnnouncement = 1024

// Multicast describes a UDP multicast group in which nodes announce their addresses to discover each other.
type Multicast struct {
	Group netip.AddrPort // Group must be an IPv4 address.
	// Interface is the address of the network interface to use. If it is zero, the system chooses.
	Interface netip.Addr
	// TTL is the IP time to live of announcements, which limits the number of routers that they cross.
	TTL int
}

// announcement is the datagram that a node sends to the multicast group. It is signed with the cluster secret,
// so that nodes do not try to join hosts of other clusters.
type announcement struct {
	Name      string `json:"name"`    // Name is the identifier of the sender.
	Address   string `json:"address"` // Address is the "ip:port" at which the sender can be joined.
	Nonce     string `json:"nonce"`
	Signature string `json:"signature"`
}

func (a announcement) mac(k *keys) string { return k.mac("announcement", a.Name, a.Address, a.Nonce) }

// announcer announces this node in a multicast group and receives the announcements of other nodes.
type announcer struct {
	cfg            *Config
	currentAddr    func() netip.AddrPort
	log            *slog.Logger
	onAnnouncement func(name, addr string)
	once           onceSet
}

// run announces this node until ctx ends, on the same schedule as the rejoiner: quickly at first, then
// periodically, because datagrams get lost and networks change. If the group cannot be joined, run retries.
func (a *announcer) run(ctx context.Context) {
	for n := 0; ctx.Err() == nil; n++ {
		in, out, err := a.open(ctx)
		if err != nil {
			a.warnOnce("multicast group cannot be joined", err)
			wakeup.Sleep(ctx, a.cfg.Timings.pause(n))
			continue
		}
		a.log.Info("multicast group joined", "group", a.cfg.Multicast.Group)
		open, shut := context.WithCancel(ctx)
		var group sync.WaitGroup
		group.Go(func() { a.repeat(open, out) })
		stop := context.AfterFunc(open, func() { in.Close() })
		a.warnOnce("cannot receive from the multicast group", a.listen(in))
		shut()
		stop()
		group.Wait()
		in.Close()
		out.Close()
		wakeup.Sleep(ctx, a.cfg.Timings.pause(n))
	}
}

// repeat announces this node until ctx ends.
func (a *announcer) repeat(ctx context.Context, out *net.UDPConn) {
	for n := 0; ctx.Err() == nil; n++ {
		wakeup.Sleep(ctx, a.cfg.Timings.pause(n))
		if err := a.announce(out); err != nil {
			a.warnOnce("this node cannot be announced by multicast, so other nodes may not discover it", err)
		}
	}
}

func (a *announcer) warnOnce(message string, err error) {
	if !errors.Is(err, net.ErrClosed) && a.once.isFirst(message, err.Error()) {
		a.log.Warn(message, "group", a.cfg.Multicast.Group, "interface", a.cfg.Multicast.Interface, "error", err)
	}
}

// open returns one socket that receives from the multicast group and one that sends to it. Two sockets are
// needed because a socket bound to the group would use the group as its source address.
func (a *announcer) open(ctx context.Context) (in, out *net.UDPConn, err error) {
	m := a.cfg.Multicast
	group, iface := m.Group.Addr().As4(), [4]byte{}
	if m.Interface.IsValid() {
		iface = m.Interface.As4()
	}
	shared := func(fd int) error { return unix.SetsockoptInt(fd, unix.SOL_SOCKET, unix.SO_REUSEADDR, 1) }
	in, err = openUDP(ctx, m.Group.String(), shared)
	if err != nil {
		return nil, nil, err
	}
	err = posix.WithDescriptor(in, func(fd int) error {
		return unix.SetsockoptIPMreq(fd, unix.IPPROTO_IP, unix.IP_ADD_MEMBERSHIP,
			&unix.IPMreq{Multiaddr: group, Interface: iface})
	})
	if err == nil {
		out, err = openUDP(ctx, "0.0.0.0:0", func(fd int) error {
			return errors.Join(unix.SetsockoptInet4Addr(fd, unix.IPPROTO_IP, unix.IP_MULTICAST_IF, iface),
				unix.SetsockoptInt(fd, unix.IPPROTO_IP, unix.IP_MULTICAST_TTL, m.TTL))
		})
	}
	if err != nil {
		in.Close()
		return nil, nil, err
	}
	return in, out, nil
}

// openUDP creates a UDP socket, applies options to it, and then binds it to address.
func openUDP(ctx context.Context, address string, options func(fd int) error) (*net.UDPConn, error) {
	lc := net.ListenConfig{Control: func(_, _ string, raw syscall.RawConn) error { return withRaw(raw, options) }}
	c, err := lc.ListenPacket(ctx, "udp4", address)
	if err != nil {
		return nil, err
	}
	return c.(*net.UDPConn), nil
}

func withRaw(raw syscall.RawConn, f func(fd int) error) error {
	var failed error
	if err := raw.Control(func(fd uintptr) { failed = f(int(fd)) }); err != nil {
		return err
	}
	return failed
}

func (a *announcer) announce(out *net.UDPConn) error {
	msg := announcement{Name: a.cfg.Name, Address: a.currentAddr().String(), Nonce: rand.Text()}
	msg.Signature = msg.mac(a.cfg.Keyring.primaryKeys())
	b, err := json.Marshal(msg)
	if err != nil {
		return err
	}
	if len(b) > maxAnnouncement {
		return fmt.Errorf("an announcement of %d bytes is longer than %d", len(b), maxAnnouncement)
	}
	_, err = out.WriteToUDPAddrPort(b, a.cfg.Multicast.Group)
	return err
}

// listen receives announcements until the socket fails or is closed.
func (a *announcer) listen(in *net.UDPConn) error {
	buf := make([]byte, maxAnnouncement+1)
	for {
		n, from, err := in.ReadFromUDPAddrPort(buf)
		if err != nil {
			return err
		}
		msg, err := readAnnouncement(buf[:n], a.cfg.Keyring)
		switch {
		case err != nil:
			a.warnOnce("announcement does not belong to this cluster", fmt.Errorf("from %s: %w", from.Addr(), err))
		case msg.Name != a.cfg.Name:
			a.onAnnouncement(msg.Name, msg.Address)
		}
	}
}

// readAnnouncement decodes a datagram and verifies its signature.
func readAnnouncement(b []byte, keyring *Keyring) (announcement, error) {
	var msg announcement
	if len(b) > maxAnnouncement {
		return msg, errors.New("it is too long")
	}
	if err := json.Unmarshal(b, &msg); err != nil {
		return msg, err
	}
	if keyring.findKeys(func(k *keys) bool { return hmac.Equal([]byte(msg.mac(k)), []byte(msg.Signature)) }) == nil {
		return msg, ErrSignature
	}
	if _, err := netip.ParseAddrPort(msg.Address); err != nil {
		return msg, fmt.Errorf("address: %w", err)
	}
	return msg, nil
}
