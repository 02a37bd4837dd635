package listener

import (
	"context"
	"crypto/tls"
	"net"
)

// tlsHandshakeByte is the first byte of every TLS connection.
const tlsHandshakeByte = 0x16

// TLSOptions configures a port that accepts TLS in addition to plain HTTP.
type TLSOptions struct {
	TLS *tls.Config
	// Streams and Packets are the ALPN protocol names for gossip. Only connections that pass VerifyPeer may use
	// them. All three are unset for a port without gossip.
	Streams, Packets string
	VerifyPeer       func(tls.ConnectionState) error
	// Peers tracks the connections of other nodes. It may be nil.
	Peers *PeerConns
}

// handshake performs the TLS handshake, and delivers the connection to the outlet for the negotiated protocol.
// The HTTP outlet receives a *tls.Conn, which http.Server recognizes.
func (s *Split) handshake(c net.Conn) {
	ctx, cancel := context.WithTimeout(s.ctx, s.firstByteTimeout)
	defer cancel()
	conn := tls.Server(s.secure.Peers.wrap(c), s.secure.TLS)
	if err := conn.HandshakeContext(ctx); err != nil {
		s.log.Debug("TLS connection refused", "from", c.RemoteAddr().String(), "error", err)
		c.Close()
		return
	}
	s.secure.Peers.track(conn)
	state := conn.ConnectionState()
	outlet := s.HTTP
	switch state.NegotiatedProtocol {
	case "": // The client has named no protocol.
	case s.secure.Streams:
		outlet = s.Streams
	case s.secure.Packets:
		outlet = s.Packets
	}
	if outlet != s.HTTP {
		if err := s.secure.VerifyPeer(state); err != nil {
			s.log.Debug("gossip connection refused", "from", c.RemoteAddr().String(), "error", err)
			conn.NetConn().Close()
			return
		}
		exempt(conn)
	}
	outlet.deliver(conn)
}
