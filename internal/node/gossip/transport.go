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

	"github.com/supvisors/supvisors/internal/listener"
	"github.com/supvisors/supvisors/internal/listener/loglimit"
)

const (
	// helloTimeout is how long a new gossip connection may take to show that it knows the secret.
	helloTimeout = 5 * time.Second
	// maxStreams and maxPacketConns bound the gossip connections with nodes that are open at a time.
	maxStreams     = 128
	maxPacketConns = 1024
	// maxStreamBytes bounds what one gossip stream may bring. A node takes about 200 bytes.
	maxStreamBytes = 4 << 20
	// maxPacket is the largest packet, in bytes; memberlist makes them of 1,400.
	maxPacket = 1<<16 - 1
	// packetIdle is how long a connection for packets is kept without one. The receiver waits longer than the sender.
	packetIdle     = time.Minute
	packetIdleRead = 2 * packetIdle
)

var (
	errHello   = errors.New("the hello is wrong")
	errTooMany = errors.New("too many gossip connections")
)

// transport is memberlist's network on the one port. A stream is a connection of its own; packets go, with their length before
// them, over one connection per peer and direction. Like UDP, packets are dropped rather than waited for.
type transport struct {
	home     netip.AddrPort                  // of this node, for memberlist
	locate   func(memberlist.Address) string // where a node is reached
	dial     func(ctx context.Context, network, addr string) (net.Conn, error)
	patience func(time.Duration) time.Duration
	timeout  time.Duration // of an exchange over a stream, in a small cluster
	trust    *Trust
	tls      *tls.Config // nil for gossip outside of TLS
	secure   *Secure
	log      *slog.Logger
	once     *onceSet
	warnings loglimit.Limiter
	outlets  [2]*listener.Outlet

	packets chan *memberlist.Packet
	streams chan net.Conn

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
		home: cfg.Home, locate: func(to memberlist.Address) string { return to.Addr }, dial: cfg.Dial, patience: cfg.patience, trust: cfg.Trust, log: cfg.Logger, once: &onceSet{},
		timeout: cmp.Or(cfg.Timings, Calm()).Stream,
		outlets: [2]*listener.Outlet{cfg.Streams, cfg.Packets},
		packets: make(chan *memberlist.Packet, 64), streams: make(chan net.Conn),
	}
	if cfg.Secure != nil {
		t.tls, t.secure = cfg.TLS, cfg.Secure
	}
	t.ctx, t.stop = context.WithCancel(context.Background())
	t.senders = senders{transport: t, peers: map[string]*sender{}}
	t.wg.Go(func() { t.accept(cfg.Streams, listener.StreamByte, maxStreams, t.giveStream) })
	t.wg.Go(func() { t.accept(cfg.Packets, listener.PacketByte, maxPacketConns, t.readPackets) })
	return t, nil
}

// accept hands each connection that begins with a good hello to serve, on a goroutine of its own. At most limit are open.
func (t *transport) accept(ln net.Listener, kind byte, limit int32, serve func(net.Conn)) {
	var open atomic.Int32
	for {
		c, err := ln.Accept()
		if err != nil {
			return // the listener is closed; the split retries what can be retried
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

// admit checks that a new connection comes from a node and that there is room for it.
func (t *transport) admit(c net.Conn, kind byte, open *atomic.Int32, limit int32) (net.Conn, error) {
	owned := t.own(c, func() { open.Add(-1) })
	if err := t.greet(c, kind); err != nil {
		owned.release()
		return nil, err
	}
	if open.Add(1) > limit {
		owned.Close()
		return nil, errTooMany
	}
	return owned, nil
}

// greet reads the hello of a new connection.
func (t *transport) greet(c net.Conn, kind byte) error {
	if err := c.SetReadDeadline(time.Now().Add(t.patience(helloTimeout))); err != nil {
		return err
	}
	hello := make([]byte, helloSize)
	if _, err := io.ReadFull(c, hello); err != nil {
		return err
	}
	if !t.trust.knows(kind, hello) {
		if from := c.RemoteAddr().String(); t.once.first(from) {
			t.warnings.Warn(t.log, "gossip refused: the sender has another cluster secret", "from", from)
		}
		return errHello
	}
	return c.SetReadDeadline(time.Time{})
}

func (t *transport) giveStream(c net.Conn) {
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
		if c.SetReadDeadline(time.Now().Add(packetIdleRead)) != nil {
			return
		}
		b, err := r.next()
		if err != nil {
			return
		}
		select {
		case t.packets <- &memberlist.Packet{Buf: b, From: c.RemoteAddr(), Timestamp: time.Now()}:
		case <-t.ctx.Done():
			return
		}
	}
}

// FinalAdvertiseAddr gives memberlist the address to advertise.
func (t *transport) FinalAdvertiseAddr(string, int) (net.IP, int, error) {
	return t.home.Addr().AsSlice(), int(t.home.Port()), nil
}

// WriteTo sends a packet to "ip:port".
func (t *transport) WriteTo(b []byte, addr string) (time.Time, error) {
	return time.Now(), t.senders.send(b, addr)
}

// WriteToAddress sends a packet to a node.
func (t *transport) WriteToAddress(b []byte, addr memberlist.Address) (time.Time, error) {
	return t.WriteTo(b, t.locate(addr))
}

// DialTimeout opens a stream to "ip:port".
func (t *transport) DialTimeout(addr string, timeout time.Duration) (net.Conn, error) {
	ctx, cancel := context.WithTimeout(t.ctx, min(timeout, t.patience(t.timeout)))
	defer cancel()
	c, err := t.connect(ctx, addr, listener.StreamByte)
	if err != nil {
		return nil, err
	}
	return t.limitStream(t.own(c, func() {})), nil
}

// DialAddressTimeout opens a stream to a node.
func (t *transport) DialAddressTimeout(addr memberlist.Address, timeout time.Duration) (net.Conn, error) {
	return t.DialTimeout(t.locate(addr), timeout)
}

// connect opens a gossip connection of the kind that the first byte names.
func (t *transport) connect(ctx context.Context, addr string, first byte) (net.Conn, error) {
	c, err := t.dial(ctx, "tcp", addr)
	if err != nil {
		return nil, err
	}
	begin := []byte{first}
	if t.secure != nil {
		begin = nil
		if c, err = t.shake(ctx, c, first); err != nil {
			return nil, fmt.Errorf("connect to %s: %w", addr, err)
		}
	}
	if deadline, ok := ctx.Deadline(); ok {
		err = c.SetWriteDeadline(deadline)
	}
	if err == nil {
		_, err = c.Write(append(begin, t.trust.hello(first)...))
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

// shake speaks TLS on a new connection, whose protocol stands for the first byte.
func (t *transport) shake(ctx context.Context, c net.Conn, first byte) (net.Conn, error) {
	settings := t.tls.Clone()
	settings.NextProtos = []string{t.secure.Streams}
	if first == listener.PacketByte {
		settings.NextProtos = []string{t.secure.Packets}
	}
	conn := tls.Client(c, settings)
	if err := conn.HandshakeContext(ctx); err != nil {
		c.Close()
		return nil, err
	}
	return conn, nil
}

// PacketCh gives the packets that arrive.
func (t *transport) PacketCh() <-chan *memberlist.Packet { return t.packets }

// StreamCh gives the streams that arrive.
func (t *transport) StreamCh() <-chan net.Conn { return t.streams }

// Shutdown ends all gossip connections and stops accepting.
func (t *transport) Shutdown() error {
	t.senders.close()
	for _, o := range t.outlets {
		o.Close()
	}
	t.wg.Wait()
	return nil
}

// own has the connection broken at Shutdown, and closed called when its user closes it.
func (t *transport) own(c net.Conn, closed func()) *ownedConn {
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
	return &limitedConn{Conn: c, left: maxStreamBytes, timeout: t.patience(t.timeout)}
}

// limitedConn may bring only left more bytes.
type limitedConn struct {
	net.Conn
	left    int
	timeout time.Duration
}

// SetDeadline sets a deadline that is at most the timeout away.
func (c *limitedConn) SetDeadline(deadline time.Time) error {
	if latest := time.Now().Add(c.timeout); deadline.After(latest) {
		deadline = latest
	}
	return c.Conn.SetDeadline(deadline)
}

func (c *limitedConn) Read(p []byte) (int, error) {
	if c.left <= 0 {
		return 0, io.ErrUnexpectedEOF
	}
	n, err := c.Conn.Read(p[:min(len(p), c.left)])
	c.left -= n
	return n, err
}
