package node

import (
	"context"
	"net"
	"net/http"
	"time"

	"github.com/supvisors/supvisors/internal/node/gossip"
)

// OpenLink opens a link to a path of a peer. It breaks when the peer has not taken a message in time, so that none waits for TCP to try again.
func (n *Node) OpenLink(identifier, path string, patience time.Duration) (*gossip.Link, error) {
	ctx, cancel := context.WithTimeout(context.Background(), patience)
	defer cancel()
	transport := &http.Transport{TLSClientConfig: n.cfg.TLS.Clone(), DialContext: func(ctx context.Context, network, _ string) (net.Conn, error) {
		return gossip.Dialer(patience)(ctx, network, n.dialAddress(identifier))
	}}
	defer transport.CloseIdleConnections()
	resp, err := n.ask(ctx, &http.Client{Transport: upgrader{transport}, CheckRedirect: noRedirect}, http.MethodGet, identifier, path, nil)
	if err != nil {
		return nil, err
	}
	return n.cfg.Gossip.Trust.OpenLink(resp)
}

// AcceptLink takes the link for which a verified request asks.
func (n *Node) AcceptLink(w http.ResponseWriter, r *http.Request) (*gossip.Link, error) {
	return n.cfg.Gossip.Trust.AcceptLink(w, r)
}

// upgrader has each request ask for a link.
type upgrader struct{ *http.Transport }

func (u upgrader) RoundTrip(r *http.Request) (*http.Response, error) {
	r = r.Clone(r.Context())
	r.Header.Set("Connection", "Upgrade")
	r.Header.Set("Upgrade", gossip.LinkProtocol)
	return u.Transport.RoundTrip(r)
}
