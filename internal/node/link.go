package node

import (
	"context"
	"net"
	"net/http"
	"time"

	"github.com/supvisors/supvisors/internal/node/gossip"
)

// OpenLink opens a one-way message link to a URL path on a peer. The link fails if the peer does not
// acknowledge a message within timeout, so that messages do not wait for slow TCP retransmissions.
func (n *Node) OpenLink(identifier, path string, timeout time.Duration) (*gossip.Link, error) {
	ctx, cancel := context.WithTimeout(context.Background(), timeout)
	defer cancel()
	dial := func(ctx context.Context, network, _ string) (net.Conn, error) {
		return gossip.Dialer(timeout)(ctx, network, n.dialAddress(identifier))
	}
	transport := &http.Transport{DialContext: dial, DialTLSContext: n.cfg.Gossip.Conns.Dialer(dial, n.cfg.TLS, timeout)}
	defer transport.CloseIdleConnections()
	client := &http.Client{Transport: upgrader{transport}, CheckRedirect: noRedirect}
	resp, err := n.sendSigned(ctx, client, http.MethodGet, identifier, path, nil)
	if err != nil {
		return nil, err
	}
	return n.cfg.Gossip.Keyring.OpenLink(resp)
}

// AcceptLink returns the receiving end of a link, given an upgrade request that has passed [Node.Verified].
func (n *Node) AcceptLink(w http.ResponseWriter, r *http.Request) (*gossip.Link, error) {
	return n.cfg.Gossip.Keyring.AcceptLink(w, r)
}

// upgrader is an http.RoundTripper that adds the headers that request an upgrade to a link.
type upgrader struct{ *http.Transport }

func (u upgrader) RoundTrip(r *http.Request) (*http.Response, error) {
	r = r.Clone(r.Context())
	r.Header.Set("Connection", "Upgrade")
	r.Header.Set("Upgrade", gossip.LinkProtocol)
	return u.Transport.RoundTrip(r)
}
