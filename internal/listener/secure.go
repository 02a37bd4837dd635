package listener

import (
	"context"
	"crypto/tls"
	"net"
)

// tlsByte begins a connection that speaks TLS.
const tlsByte = 0x16

// Secure is how a port speaks TLS beside plain HTTP.
type Secure struct {
	TLS *tls.Config
	// Streams and Packets are the protocols (ALPN) of gossip. Only connections that Peer accepts may use them.
	Streams, Packets string
	Peer             func(tls.ConnectionState) error
}

// shake speaks TLS with a new connection, and hands it to the outlet of its protocol. Its HTTP is for a server that knows a *tls.Conn.
func (s *Split) shake(c net.Conn) {
	ctx, cancel := context.WithTimeout(s.ctx, s.silence)
	defer cancel()
	conn := tls.Server(c, s.secure.TLS)
	if err := conn.HandshakeContext(ctx); err != nil {
		s.log.Debug("TLS connection refused", "from", c.RemoteAddr().String(), "error", err)
		c.Close()
		return
	}
	state := conn.ConnectionState()
	outlet := s.HTTP
	switch state.NegotiatedProtocol {
	case s.secure.Streams:
		outlet = s.Streams
	case s.secure.Packets:
		outlet = s.Packets
	}
	if outlet != s.HTTP {
		if err := s.secure.Peer(state); err != nil {
			s.log.Debug("gossip connection refused", "from", c.RemoteAddr().String(), "error", err)
			c.Close()
			return
		}
	}
	outlet.give(conn)
}
