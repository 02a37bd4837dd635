package node

import (
	"context"
	"crypto/cipher"
	"maps"
	"net/http"
)

// RequestUpgrade is like [Node.Request] for a GET request whose headers ask for another protocol. After status 101, the
// body of the response is the connection. The signature does not cover that connection: use [Node.StreamCiphers].
func (n *Node) RequestUpgrade(ctx context.Context, identifier, path string, h http.Header) (*http.Response, error) {
	path, err := withCaller(ctx, path)
	if err != nil {
		return nil, err
	}
	client := *n.client
	client.Transport = headerTransport{next: client.Transport, header: h}
	return n.sendSigned(ctx, &client, http.MethodGet, identifier, path, nil)
}

// StreamCiphers returns the ciphers for the connection that follows a signed request and its response.
func (n *Node) StreamCiphers(request, response http.Header) (toServer, toClient cipher.AEAD, err error) {
	return n.cfg.Gossip.Keyring.StreamCiphers(request, response)
}

// headerTransport adds headers to each request.
type headerTransport struct {
	next   http.RoundTripper
	header http.Header
}

func (t headerTransport) RoundTrip(r *http.Request) (*http.Response, error) {
	r = r.Clone(r.Context())
	maps.Copy(r.Header, t.header)
	return t.next.RoundTrip(r)
}
