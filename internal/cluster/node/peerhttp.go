package node

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"strings"

	"github.com/supvisors/supvisors/internal/cluster/node/gossip"
	"github.com/supvisors/supvisors/internal/cluster/node/peerconn"
	"github.com/supvisors/supvisors/internal/intent/carrier"
	"github.com/supvisors/supvisors/internal/lib/caller"
)

// callerParam is the query parameter that names the user on whose behalf a request is made. The request's
// signature covers it.
const callerParam = "for"

// Request sends a signed request to a peer and returns the response, after verifying that it comes from that
// peer. The path must begin with /cluster/ and may include a query. The caller identity in ctx is forwarded to
// the peer. The response body must be closed. A GET request must change nothing, because it may arrive twice.
// If the peer is lost by silence, the request or its response body fails with [peerconn.ErrPeerLost].
func (n *Node) Request(ctx context.Context, method, identifier, path string, body []byte) (*http.Response, error) {
	path, err := withCaller(ctx, path)
	if err != nil {
		return nil, err
	}
	resp, err := n.sendSigned(ctx, n.client, method, identifier, path, body)
	if err != nil {
		return nil, err
	}
	if s := n.membership.Load(); s != nil {
		// The response body is closed when this node leaves the cluster, which ends long-lived streams from
		// peers.
		resp.Body = closeWith(s.ctx, resp.Body)
	}
	return resp, nil
}

// RoundTrip sends an unsigned request over a kept connection to the peer whose identifier is the host of the URL. It
// suits only the routes that authenticate nodes by their certificates.
func (n *Node) RoundTrip(r *http.Request) (*http.Response, error) { return n.pool.RoundTrip(r) }

// AwaitFirstResponse is [peerconn.Pool.AwaitFirstResponse] for the peer with the given identifier.
func (n *Node) AwaitFirstResponse(ctx context.Context, identifier string) {
	n.pool.AwaitFirstResponse(ctx, identifier)
}

// closeWith returns a body that is also closed when ctx ends.
func closeWith(ctx context.Context, body io.ReadCloser) io.ReadCloser {
	return &watchedBody{ReadCloser: body, stopWatching: context.AfterFunc(ctx, func() { body.Close() })}
}

type watchedBody struct {
	io.ReadCloser
	stopWatching func() bool
}

func (b *watchedBody) Close() error {
	b.stopWatching()
	return b.ReadCloser.Close()
}

// forwardedCaller is the value of callerParam.
type forwardedCaller struct {
	caller.Caller
	// Unverified is the opposite of [caller.IsVerified].
	Unverified bool `json:"unverified,omitempty"`
	// Command is zero if the request belongs to no stamped command, and in the requests of release 0.7.
	Command carrier.Forwarded `json:"command,omitzero"`
}

// withCaller adds the caller and the command of ctx to the query of a path.
func withCaller(ctx context.Context, path string) (string, error) {
	by := forwardedCaller{Caller: caller.From(ctx), Unverified: !caller.IsVerified(ctx), Command: carrier.Forward(ctx)}
	if by == (forwardedCaller{}) {
		return path, nil
	}
	text, err := json.Marshal(by)
	if err != nil {
		return "", err
	}
	separator := "?"
	if strings.Contains(path, "?") {
		separator = "&"
	}
	return path + separator + callerParam + "=" + url.QueryEscape(string(text)), nil
}

// sendSigned sends a signed request. It retries once after status 401, because a peer whose clock has jumped
// rejects the timestamp, and its response reveals the new clock skew. The retry also has a new connection, and
// so presents the current certificate.
func (n *Node) sendSigned(
	ctx context.Context, client *http.Client, method, identifier, path string, body []byte,
) (*http.Response, error) {
	resp, err := n.sendSignedOnce(ctx, client, method, identifier, path, body)
	if err != nil || resp.StatusCode != http.StatusUnauthorized {
		return resp, err
	}
	resp.Body.Close()
	return n.sendSignedOnce(ctx, client, method, identifier, path, body)
}

// sendSignedOnce sends a signed request and verifies the response, which also records the peer's clock skew.
func (n *Node) sendSignedOnce(
	ctx context.Context, client *http.Client, method, identifier, path string, body []byte,
) (*http.Response, error) {
	r, err := http.NewRequestWithContext(ctx, method, n.urlOf(identifier)+path, bytes.NewReader(body))
	if err != nil {
		return nil, err
	}
	n.cfg.Gossip.Keyring.Sign(r, identifier, body)
	resp, err := client.Do(r)
	if errors.Is(err, peerconn.ErrPeerLost) {
		return nil, peerconn.ErrPeerLost // Users read this error, and the client has added the internal URL.
	}
	if err != nil {
		return nil, err
	}
	if err := n.cfg.Gossip.Keyring.VerifyResponse(resp); err != nil {
		resp.Body.Close()
		if resp.StatusCode == http.StatusServiceUnavailable { // Verified does not sign this response.
			return nil, errors.New("it is starting, shutting down or outside the cluster")
		}
		return nil, fmt.Errorf("%w (it responded with %s)", err, resp.Status)
	}
	return resp, nil
}

// Verified returns a handler that passes only requests signed with the cluster secret to h, and adds the
// forwarded caller to their context. While this node is not a cluster member, the handler responds with 503.
func (n *Node) Verified(h http.Handler) http.Handler {
	verified := n.cfg.Gossip.Keyring.RequireSignature(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		var by forwardedCaller
		if json.Unmarshal([]byte(r.URL.Query().Get(callerParam)), &by) == nil {
			ctx := carrier.WithForwarded(caller.With(r.Context(), by.Caller), by.Command)
			r = r.WithContext(caller.WithVerifier(ctx, func() bool { return !by.Unverified }))
		}
		h.ServeHTTP(w, r)
	}), n.cfg.Logger)
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if n.membership.Load() == nil {
			respondNotMember(w)
			return
		}
		verified.ServeHTTP(w, r)
	})
}

func respondNotMember(w http.ResponseWriter) {
	http.Error(w, ErrNoMember.Error(), http.StatusServiceUnavailable)
}

// retireStaleConns closes the kept connections that an event casts doubt on: their peer may have restarted, left or
// moved to another address.
func (n *Node) retireStaleConns(ev gossip.Event) {
	switch ev := ev.(type) {
	case gossip.Joined:
		n.pool.Retire(ev.Name)
	case gossip.Updated:
		n.pool.Retire(ev.Name)
	case gossip.StreamDown:
		n.pool.Retire(ev.Name)
	case gossip.Left:
		n.pool.Retire(ev.Name)
	case gossip.AddressChanged:
		n.pool.RetireAll()
	}
}

func noRedirect(*http.Request, []*http.Request) error { return http.ErrUseLastResponse }
