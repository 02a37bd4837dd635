package gossip

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"net/netip"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/memberlist"

	"github.com/supvisors/supvisors/internal/access/listener"
	"github.com/supvisors/supvisors/internal/access/listener/loglimit"
)

const (
	// helloTimeout is how long a new gossip connection may take to prove that it knows the secret.
	helloTimeout = 10 * time.Second
	// maxStreams and maxPacketConns limit the number of incoming gossip connections that are open at the same
	// time.
	maxStreams     = 128
	maxPacketConns = 1024
	// maxStreamBytes limits the data received on one memberlist stream. The state of one node takes about 200
	// bytes.
	maxStreamBytes = 4 << 20
	// maxPacket is the maximum packet size in bytes. The packets of memberlist have at most 1,400 bytes.
	maxPacket = 1<<16 - 1
	// packetIdle is how long the sender keeps an idle packet connection open in a small cluster. The receiver waits
	// twice as long. Both grow with the cluster, because a round of probes does, and each probe would otherwise need
	// two new connections.
	packetIdle     = time.Minute
	packetIdleRead = 2 * packetIdle
)

var (
	errHello   = errors.New("the hello message is invalid")
	errTooMany = errors.New("too many gossip connections")
)

// transport implements memberlist's transport over TCP, on the daemon's single port. Each memberlist stream is
// a separate connection. Packets are length-prefixed and share one connection per peer and direction. As with
// UDP, packets are dropped rather than blocking the sender.
type transport struct {
	// initialAddr is the address of this node that memberlist advertises.
	initialAddr netip.AddrPort
	// locate returns the current address of a node.
	locate func(memberlist.Address) string
	// isMuted reports whether all gossip must be dropped, in both directions, as if the node were cut off.
	isMuted      func() bool
	dial         func(ctx context.Context, network, addr string) (net.Conn, error)
	scaleTimeout func(time.Duration) time.Duration
	// timeout limits one exchange over a memberlist stream in a small cluster.
	timeout  time.Duration
	keyring  *Keyring
	tls      *tls.Config // tls is nil if gossip does not use TLS.
	secure   *Secure
	conns    *listener.PeerConns
	log      *slog.Logger
	once     *onceSet
	warnings loglimit.Limiter

	streamOutlet *listener.Outlet
	packetOutlet *listener.Outlet
	packets      chan *memberlist.Packet
	streams      chan net.Conn

	senders senders
	ctx     context.Context
	stop    context.CancelFunc
	wg      sync.WaitGroup
}

func newTransport(cfg *Config) (*transport, error) {
	if err := errors.Join(cfg.Streams.Open(), cfg.Packets.Open()); err != nil {
		return nil, err
	}
	t := &transport{
		initialAddr:  cfg.InitialAddr,
		locate:       func(to memberlist.Address) string { return to.Addr },
		isMuted:      func() bool { return false },
		dial:         cfg.Dial,
		scaleTimeout: cfg.scaleTimeout,
		keyring:      cfg.Keyring,
		log:          cfg.Logger,
		once:         &onceSet{},
		timeout:      cmp.Or(cfg.Timings, DefaultTimings()).Stream,
		streamOutlet: cfg.Streams,
		packetOutlet: cfg.Packets,
		packets:      make(chan *memberlist.Packet, 64),
		streams:      make(chan net.Conn),
	}
	if cfg.Secure != nil {
		t.tls = cfg.TLS
		t.secure = cfg.Secure
		t.conns = cfg.Conns
	}
	t.ctx, t.stop = context.WithCancel(context.Background())
	t.senders = senders{transport: t, peers: map[string]*sender{}}
	return t, nil
}

// startAccepting begins to accept incoming connections. Connections that arrive earlier wait for this call.
func (t *transport) startAccepting() {
	t.wg.Go(func() { t.accept(t.streamOutlet, listener.StreamByte, maxStreams, t.deliverStream) })
	t.wg.Go(func() { t.accept(t.packetOutlet, listener.PacketByte, maxPacketConns, t.readPackets) })
}

// accept accepts connections and, if their hello message is valid, calls serve for each on a new goroutine. At
// most limit connections are open at a time.
func (t *transport) accept(ln net.Listener, kind byte, limit int32, serve func(net.Conn)) {
	var open atomic.Int32
	for {
		c, err := ln.Accept()
		if err != nil {
			// The listener is closed. Temporary errors do not arrive here, because listener.Split retries them.
			return
		}
		t.wg.Go(func() {
			node, err := t.admit(c, kind, &open, limit)
			if err != nil {
				c.Close()
				t.log.Debug("gossip connection refused", "from", c.RemoteAddr().String(), "error", err)
				return
			}
			serve(node)
		})
	}
}

// admit checks that a new connection comes from a cluster node and does not exceed the connection limit.
func (t *transport) admit(c net.Conn, kind byte, open *atomic.Int32, limit int32) (net.Conn, error) {
	owned := t.closeOnShutdown(c, func() { open.Add(-1) })
	if err := t.verifyHello(c, kind); err != nil {
		owned.release()
		return nil, err
	}
	if open.Add(1) > limit {
		owned.Close()
		return nil, errTooMany
	}
	return owned, nil
}

// verifyHello reads and checks the hello message of a new connection.
func (t *transport) verifyHello(c net.Conn, kind byte) error {
	if err := c.SetReadDeadline(time.Now().Add(t.scaleTimeout(helloTimeout))); err != nil {
		return err
	}
	hello := make([]byte, helloSize)
	if _, err := io.ReadFull(c, hello); err != nil {
		return err
	}
	if !t.keyring.isValidHello(kind, hello) {
		if from := c.RemoteAddr().String(); t.once.isFirst(from) {
			t.warnings.Warn(t.log, "gossip refused: the sender has another cluster secret", "from", from)
		}
		return errHello
	}
	return c.SetReadDeadline(time.Time{})
}

func (t *transport) deliverStream(c net.Conn) {
	if t.isMuted() {
		c.Close()
		return
	}
	select {
	case t.streams <- t.limitStream(c):
	case <-t.ctx.Done():
		c.Close()
	}
}

func (t *transport) readPackets(c net.Conn) {
	defer c.Close()
	r := newFrameReader(c)
	for {
		if c.SetReadDeadline(time.Now().Add(t.scaleTimeout(packetIdleRead))) != nil {
			return
		}
		b, err := r.next()
		if err != nil {
			return
		}
		if t.isMuted() {
			continue
		}
		select {
		case t.packets <- &memberlist.Packet{Buf: b, From: c.RemoteAddr(), Timestamp: time.Now()}:
		case <-t.ctx.Done():
			return
		}
	}
}

// FinalAdvertiseAddr returns the address that memberlist advertises for this node.
func (t *transport) FinalAdvertiseAddr(string, int) (net.IP, int, error) {
	return t.initialAddr.Addr().AsSlice(), int(t.initialAddr.Port()), nil
}

// WriteTo sends a packet to "ip:port".
func (t *transport) WriteTo(b []byte, addr string) (time.Time, error) {
	if t.isMuted() {
		return time.Now(), nil
	}
	return time.Now(), t.senders.send(b, addr)
}

// WriteToAddress sends a packet to a node.
func (t *transport) WriteToAddress(b []byte, addr memberlist.Address) (time.Time, error) {
	return t.WriteTo(b, t.locate(addr))
}

// DialTimeout opens a stream to "ip:port".
func (t *transport) DialTimeout(addr string, timeout time.Duration) (net.Conn, error) {
	if t.isMuted() {
		return nil, errYielded
	}
	ctx, cancel := context.WithTimeout(t.ctx, min(timeout, t.scaleTimeout(t.timeout)))
	defer cancel()
	c, err := t.connect(ctx, addr, listener.StreamByte)
	if err != nil {
		return nil, err
	}
	return t.limitStream(t.closeOnShutdown(c, func() {})), nil
}

// DialAddressTimeout opens a stream to a node.
func (t *transport) DialAddressTimeout(addr memberlist.Address, timeout time.Duration) (net.Conn, error) {
	return t.DialTimeout(t.locate(addr), timeout)
}

// connect opens a gossip connection and sends the hello message. The byte first selects a stream or a packet
// connection.
func (t *transport) connect(ctx context.Context, addr string, first byte) (net.Conn, error) {
	c, err := t.dial(ctx, "tcp", addr)
	if err != nil {
		return nil, err
	}
	begin := []byte{first}
	if t.secure != nil {
		begin = nil
		c, err = t.handshakeTLS(ctx, c, first)
		if err != nil {
			return nil, fmt.Errorf("connect to %s: %w", addr, err)
		}
	}
	if deadline, ok := ctx.Deadline(); ok {
		err = c.SetWriteDeadline(deadline)
	}
	if err == nil {
		_, err = c.Write(append(begin, t.keyring.hello(first)...))
	}
	if err == nil {
		err = c.SetWriteDeadline(time.Time{})
	}
	if err != nil {
		c.Close()
		return nil, fmt.Errorf("connect to %s: %w", addr, err)
	}
	return c, nil
}

// handshakeTLS performs the TLS handshake on a new connection. The ALPN protocol replaces the first byte as the
// marker of the connection's kind.
func (t *transport) handshakeTLS(ctx context.Context, c net.Conn, first byte) (net.Conn, error) {
	settings := t.tls.Clone()
	settings.NextProtos = []string{t.secure.Streams}
	if first == listener.PacketByte {
		settings.NextProtos = []string{t.secure.Packets}
	}
	return t.conns.Client(ctx, c, settings)
}

// PacketCh returns the channel of incoming packets.
func (t *transport) PacketCh() <-chan *memberlist.Packet { return t.packets }

// StreamCh returns the channel of incoming streams.
func (t *transport) StreamCh() <-chan net.Conn { return t.streams }

// Shutdown ends all gossip connections and stops accepting.
func (t *transport) Shutdown() error {
	t.senders.close()
	t.streamOutlet.Close()
	t.packetOutlet.Close()
	t.wg.Wait()
	return nil
}

// closeOnShutdown wraps c so that Shutdown closes it. The wrapper calls closed once when its user closes it.
func (t *transport) closeOnShutdown(c net.Conn, closed func()) *ownedConn {
	return &ownedConn{Conn: c, closed: closed, release: context.AfterFunc(t.ctx, func() { c.Close() })}
}

type ownedConn struct {
	net.Conn
	once    sync.Once
	closed  func()
	release func() bool
}

func (c *ownedConn) Close() error {
	c.once.Do(func() {
		c.closed()
		c.release()
	})
	return c.Conn.Close()
}

// limitStream applies the limits for the present size of the cluster to a new stream.
func (t *transport) limitStream(c net.Conn) net.Conn {
	return &limitedConn{Conn: c, remaining: maxStreamBytes, timeout: t.scaleTimeout(t.timeout)}
}

// limitedConn is a connection that limits the total number of bytes read and how far ahead a deadline may be.
type limitedConn struct {
	net.Conn
	remaining int
	timeout   time.Duration
}

// SetDeadline sets a deadline that is at most the timeout away.
func (c *limitedConn) SetDeadline(deadline time.Time) error {
	if latest := time.Now().Add(c.timeout); deadline.After(latest) {
		deadline = latest
	}
	return c.Conn.SetDeadline(deadline)
}

func (c *limitedConn) Read(p []byte) (int, error) {
	if c.remaining <= 0 {
		return 0, io.ErrUnexpectedEOF
	}
	n, err := c.Conn.Read(p[:min(len(p), c.remaining)])
	c.remaining -= n
	return n, err
}
