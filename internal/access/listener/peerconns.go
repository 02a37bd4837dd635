package listener

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"net"
	"sync"
	"time"
)

// PeerConns tracks the TLS connections between this node and its peers, in both directions, so that none outlives
// the trust in the peer's certificate. It is safe for concurrent use. A nil *PeerConns opens connections without
// tracking them.
type PeerConns struct {
	isTrusted func(*x509.Certificate) bool

	mu   sync.Mutex
	open map[*trackedConn]*x509.Certificate
}

// NewPeerConns returns an empty set. isTrusted reports whether the owner of a certificate may stay connected.
func NewPeerConns(isTrusted func(*x509.Certificate) bool) *PeerConns {
	return &PeerConns{isTrusted: isTrusted, open: map[*trackedConn]*x509.Certificate{}}
}

// CloseDistrusted closes the connections whose certificate is no longer trusted, even if they are in use.
func (p *PeerConns) CloseDistrusted() {
	p.mu.Lock()
	defer p.mu.Unlock()
	for c, cert := range p.open {
		if !p.isTrusted(cert) {
			delete(p.open, c)
			c.Conn.Close()
		}
	}
}

// A DialFunc opens a connection, like [net.Dialer.DialContext].
type DialFunc = func(ctx context.Context, network, address string) (net.Conn, error)

// Dialer returns a function that calls dial and then [PeerConns.Client], which may take as long as the timeout.
func (p *PeerConns) Dialer(dial DialFunc, config *tls.Config, timeout time.Duration) DialFunc {
	return func(ctx context.Context, network, address string) (net.Conn, error) {
		host, _, err := net.SplitHostPort(address)
		if err != nil {
			return nil, err
		}
		c, err := dial(ctx, network, address)
		if err != nil {
			return nil, err
		}
		named := config.Clone()
		if named.ServerName == "" {
			named.ServerName = host
		}
		ctx, cancel := context.WithTimeout(ctx, timeout)
		defer cancel()
		return p.Client(ctx, c, named)
	}
}

// Client performs the handshake of a client on c, and returns a tracked *tls.Conn. It closes c if that fails.
func (p *PeerConns) Client(ctx context.Context, c net.Conn, config *tls.Config) (net.Conn, error) {
	conn := tls.Client(p.wrap(c), config)
	if err := conn.HandshakeContext(ctx); err != nil {
		c.Close()
		return nil, err
	}
	if p != nil && !p.track(conn) { // The peer was revoked during the handshake.
		c.Close()
		return nil, net.ErrClosed
	}
	return conn, nil
}

// wrap prepares a connection for track, before its handshake.
func (p *PeerConns) wrap(c net.Conn) net.Conn {
	if p == nil {
		return c
	}
	return &trackedConn{Conn: c, owner: p}
}

// track adds a connection if its other end has shown a trusted certificate, and reports whether it did.
func (p *PeerConns) track(conn *tls.Conn) bool {
	c, isWrapped := conn.NetConn().(*trackedConn)
	chain := conn.ConnectionState().PeerCertificates
	if !isWrapped || len(chain) == 0 {
		return false
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	if !p.isTrusted(chain[0]) {
		return false
	}
	p.open[c] = chain[0]
	return true
}

// A trackedConn is the connection below TLS. It leaves its owner when it is closed.
type trackedConn struct {
	net.Conn
	owner *PeerConns
}

// NetConn returns the underlying connection.
func (c *trackedConn) NetConn() net.Conn { return c.Conn }

func (c *trackedConn) Close() error {
	c.owner.mu.Lock()
	delete(c.owner.open, c)
	c.owner.mu.Unlock()
	return c.Conn.Close()
}
