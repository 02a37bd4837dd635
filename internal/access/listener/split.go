package listener

import (
	"context"
	"errors"
	"log/slog"
	"net"
	"sync"
	"sync/atomic"
	"time"

	"github.com/supvisors/supvisors/internal/lib/wakeup"
)

// A gossip connection begins with one of these bytes. They cannot be confused with HTTP, which begins with a
// letter, or with TLS, which begins with 0x16.
const (
	StreamByte byte = 0xFE // StreamByte begins a gossip stream.
	PacketByte byte = 0xFD // PacketByte begins a connection that carries framed gossip packets.
)

// HopByte is the first byte of a connection from one ingress to another. The daemon's port reads it, and hands the
// connection to its ingress. A TLS handshake follows.
const HopByte byte = 0xF8

// FirstByteTimeout is how long a new connection may take to send its first byte.
const FirstByteTimeout = 10 * time.Second

// maxAcceptDelay limits the backoff after a failed Accept. Accept fails when file descriptors or memory run
// out.
const maxAcceptDelay = time.Second

// A Split shares one listener between HTTP and gossip. It routes each connection by its first byte to an
// [Outlet], which is a separate net.Listener. The first byte is removed from a gossip connection, but not from
// an HTTP connection. Without [TLSOptions], TLS connections go to the HTTP outlet, and the caller must wrap
// them.
//
// Closing an outlet rejects its connections until it is reopened, and does not affect the other outlets.
type Split struct {
	HTTP, Streams, Packets *Outlet
	// Hops gets the connections from the ingress of another node, without their first byte. They bring their own TLS.
	// Unlike the other outlets, it is closed at first.
	Hops *Outlet

	ln               net.Listener
	secure           *TLSOptions // secure is nil if the Split does not handle TLS.
	firstByteTimeout time.Duration
	log              *slog.Logger

	ctx  context.Context // Close cancels ctx.
	stop context.CancelFunc
	wg   sync.WaitGroup

	draining atomic.Bool
}

// NewSplit takes ownership of ln and starts accepting connections. A connection that sends nothing within
// firstByteTimeout is closed; see [FirstByteTimeout]. Unless secure is nil, the Split also serves TLS to clients that
// begin a handshake, and requires TLS for gossip.
func NewSplit(ln net.Listener, secure *TLSOptions, firstByteTimeout time.Duration, logger *slog.Logger) *Split {
	s := &Split{
		ln:               ln,
		secure:           secure,
		firstByteTimeout: firstByteTimeout,
		log:              logger,
		HTTP:             newOutlet(ln.Addr()),
		Streams:          newOutlet(ln.Addr()),
		Packets:          newOutlet(ln.Addr()),
		Hops:             newOutlet(ln.Addr()),
	}
	s.Hops.Close()
	s.ctx, s.stop = context.WithCancel(context.Background())
	s.wg.Go(s.acceptLoop)
	return s
}

// Addr returns the address of the shared listener.
func (s *Split) Addr() net.Addr { return s.ln.Addr() }

// Drain stops accepting connections, and waits up to the timeout until all accepted connections have been
// delivered to their outlets. New clients wait in the listen backlog, if [Sockets] holds the socket open.
func (s *Split) Drain(timeout time.Duration) {
	s.draining.Store(true)
	s.ln.Close()
	delivered := make(chan struct{})
	go func() {
		s.wg.Wait()
		close(delivered)
	}()
	select {
	case <-delivered:
	case <-time.After(timeout):
	}
}

// Close closes the underlying listener and the outlets that it feeds. It
// also closes the connections that are still waiting to be accepted from them. It returns when all
// goroutines of the Split have ended. It may be called more than once.
func (s *Split) Close() error {
	s.stop()
	err := s.ln.Close()
	s.closeOutlets()
	s.wg.Wait()
	if errors.Is(err, net.ErrClosed) {
		return nil
	}
	return err
}

func (s *Split) closeOutlets() {
	for _, o := range []*Outlet{s.HTTP, s.Streams, s.Packets, s.Hops} {
		o.closePermanently()
	}
}

func (s *Split) acceptLoop() {
	defer func() {
		if !s.draining.Load() {
			s.closeOutlets() // This unblocks the Accept calls on the outlets.
		}
	}()
	var delay time.Duration
	for {
		c, err := s.ln.Accept()
		if err == nil {
			delay = 0
			s.wg.Go(func() { s.routeConn(c) })
			continue
		}
		if s.ctx.Err() != nil || s.draining.Load() || errors.Is(err, net.ErrClosed) {
			return
		}
		if delay == 0 {
			s.log.Warn("cannot accept connections", "address", s.ln.Addr().String(), "error", err)
		}
		delay = min(max(2*delay, 5*time.Millisecond), maxAcceptDelay)
		if !wakeup.Sleep(s.ctx, delay) {
			return
		}
	}
}

// routeConn waits for the first byte of a connection, and delivers the connection to the matching outlet.
func (s *Split) routeConn(c net.Conn) {
	release := context.AfterFunc(s.ctx, func() { c.Close() })
	var first [1]byte
	n := 0
	err := c.SetReadDeadline(time.Now().Add(s.firstByteTimeout))
	for err == nil && n == 0 {
		n, err = c.Read(first[:])
	}
	if n == 1 {
		err = c.SetReadDeadline(time.Time{})
	}
	if !release() || err != nil {
		c.Close()
		return
	}
	switch {
	case s.secure != nil && first[0] == tlsHandshakeByte:
		s.handshake(&peekedConn{Conn: c, first: first[0], unread: true})
	case s.secure != nil && (first[0] == StreamByte || first[0] == PacketByte):
		c.Close()
	case first[0] == HopByte:
		s.Hops.deliver(exempt(c))
	case first[0] == StreamByte:
		s.Streams.deliver(exempt(c))
	case first[0] == PacketByte:
		s.Packets.deliver(exempt(c))
	default:
		s.HTTP.deliver(&peekedConn{Conn: c, first: first[0], unread: true})
	}
}

// An Outlet is the listener for one protocol of a [Split]. It may be closed and reopened any number of times
// while the Split is open.
type Outlet struct {
	addr net.Addr
	// conns is unbuffered, so that a connection always belongs either to deliver or to the caller of Accept.
	conns chan net.Conn

	mu sync.Mutex
	// closed is closed by Close. Open replaces it with a new channel.
	closed        chan struct{}
	isSplitClosed bool
}

func newOutlet(addr net.Addr) *Outlet {
	return &Outlet{addr: addr, conns: make(chan net.Conn), closed: make(chan struct{})}
}

// deliver blocks until Accept takes the connection. If the outlet is closed first, deliver closes the
// connection.
func (o *Outlet) deliver(c net.Conn) {
	select {
	case o.conns <- c:
	case <-o.done():
		c.Close()
	}
}

// done returns a channel that is closed when the outlet is closed.
func (o *Outlet) done() <-chan struct{} {
	o.mu.Lock()
	defer o.mu.Unlock()
	return o.closed
}

// Accept returns the next connection, or net.ErrClosed after Close.
func (o *Outlet) Accept() (net.Conn, error) {
	done := o.done()
	select {
	case <-done:
		return nil, net.ErrClosed
	default:
	}
	select {
	case c := <-o.conns:
		return c, nil
	case <-done:
		return nil, net.ErrClosed
	}
}

// Close makes the outlet reject connections until the next Open. A blocked Accept returns an error.
func (o *Outlet) Close() error {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.closeLocked()
	return nil
}

func (o *Outlet) closeLocked() {
	if o.isOpen() {
		close(o.closed)
	}
}

func (o *Outlet) isOpen() bool {
	select {
	case <-o.closed:
		return false
	default:
		return true
	}
}

// Open reopens a closed outlet, and does nothing if the outlet is open. It returns net.ErrClosed if the Split
// is closed.
func (o *Outlet) Open() error {
	o.mu.Lock()
	defer o.mu.Unlock()
	if o.isSplitClosed {
		return net.ErrClosed
	}
	if !o.isOpen() {
		o.closed = make(chan struct{})
	}
	return nil
}

// closePermanently closes the outlet so that Open cannot reopen it.
func (o *Outlet) closePermanently() {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.isSplitClosed = true
	o.closeLocked()
}

// Addr returns the address of the shared listener.
func (o *Outlet) Addr() net.Addr { return o.addr }

// A peekedConn is a connection whose first byte was already consumed. Its first Read returns that byte again.
type peekedConn struct {
	net.Conn
	first  byte
	unread bool
}

func (c *peekedConn) Read(p []byte) (int, error) {
	if !c.unread || len(p) == 0 {
		return c.Conn.Read(p)
	}
	c.unread = false
	p[0] = c.first
	return 1, nil
}

// CloseWrite lets http.Server half-close the connection, so that the client receives the last response.
func (c *peekedConn) CloseWrite() error { return closeWrite(c.Conn) }

// NetConn returns the underlying connection.
func (c *peekedConn) NetConn() net.Conn { return c.Conn }

// closeWrite half-closes a connection, if its type can do that.
func closeWrite(c net.Conn) error {
	if half, ok := c.(interface{ CloseWrite() error }); ok {
		return half.CloseWrite()
	}
	return errors.ErrUnsupported
}
