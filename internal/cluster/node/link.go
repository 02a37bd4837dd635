package node

import (
	"context"
	"net"
	"net/http"
	"time"

	"github.com/supvisors/supvisors/internal/cluster/node/gossip"
)

// linkOpenTimeout limits the three round trips that open a link: for TCP, TLS and the HTTP upgrade.
const linkOpenTimeout = 15 * time.Second

// OpenLink opens a one-way message link to a URL path on a peer. The link fails if the peer does not
// acknowledge a message within ackTimeout plus a few round trips.
func (n *Node) OpenLink(identifier, path string, ackTimeout time.Duration) (*gossip.Link, error) {
	ctx, cancel := context.WithTimeout(context.Background(), linkOpenTimeout)
	defer cancel()
	dial := func(ctx context.Context, _, _ string) (net.Conn, error) {
		return dialLink(ctx, n.dialAddress(identifier), ackTimeout)
	}
	transport := &http.Transport{
		DialContext:    dial,
		DialTLSContext: n.cfg.Gossip.Conns.Dialer(dial, n.cfg.TLS, linkOpenTimeout),
	}
	defer transport.CloseIdleConnections()
	client := &http.Client{Transport: upgrader{Transport: transport}, CheckRedirect: noRedirect}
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
