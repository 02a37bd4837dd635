package node

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"strings"
	"time"

	"github.com/supvisors/supvisors/internal/process/caller"
)

const (
	// headTimeout is how long a peer may take to begin its answer, unless the context allows less.
	headTimeout = 10 * time.Second
	// callerParam tells a peer for whom a request is made. It is signed as the whole query is.
	callerParam = "for"
)

// Request sends a signed request to the port of a peer and returns its answer, which is known to come from that peer. The path begins with /cluster/; it
// may have a query. The peer learns the caller that ctx carries. The caller of Request closes the body.
func (n *Node) Request(ctx context.Context, method, identifier, path string, body []byte) (*http.Response, error) {
	path, err := withCaller(ctx, path)
	if err != nil {
		return nil, err
	}
	resp, err := n.ask(ctx, n.streams, method, identifier, path, body)
	if err != nil {
		return nil, err
	}
	if s := n.membership.Load(); s != nil {
		resp.Body = closeWith(s.ctx, resp.Body) // A node that leaves the cluster loses its streams from the others.
	}
	return resp, nil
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
	// Unverified is the opposite of [caller.IsVerified]. It is negated because earlier releases do not send it.
	Unverified bool `json:"unverified,omitempty"`
}

// withCaller adds the caller of ctx to the query of a path.
func withCaller(ctx context.Context, path string) (string, error) {
	by := forwardedCaller{Caller: caller.From(ctx), Unverified: !caller.IsVerified(ctx)}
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

// Post sends a signed request over a connection that is kept, and leaves the answer unread.
func (n *Node) Post(ctx context.Context, identifier, path string, body []byte) error {
	resp, err := n.ask(ctx, n.orderClient, http.MethodPost, identifier, path, body)
	if err != nil {
		return err
	}
	return resp.Body.Close()
}

// ask sends a request. A peer whose clock was set refuses it by its time, and is asked again.
func (n *Node) ask(ctx context.Context, client *http.Client, method, identifier, path string, body []byte) (*http.Response, error) {
	resp, err := n.askOnce(ctx, client, method, identifier, path, body)
	if err != nil || resp.StatusCode != http.StatusUnauthorized {
		return resp, err
	}
	resp.Body.Close()
	return n.askOnce(ctx, client, method, identifier, path, body)
}

// askOnce learns from the answer by which time the next request to that peer is to be signed.
func (n *Node) askOnce(ctx context.Context, client *http.Client, method, identifier, path string, body []byte) (*http.Response, error) {
	r, err := http.NewRequestWithContext(ctx, method, n.urlOf(identifier)+path, bytes.NewReader(body))
	if err != nil {
		return nil, err
	}
	n.cfg.Gossip.Trust.Sign(r, identifier, body)
	resp, err := client.Do(r)
	if err != nil {
		return nil, err
	}
	if err := n.cfg.Gossip.Trust.Confirm(resp); err != nil {
		resp.Body.Close()
		return nil, fmt.Errorf("%w (it answered %s)", err, resp.Status)
	}
	return resp, nil
}

// Verified lets through requests of peers, which know the secret of the cluster, with the caller for whom they are. A node that is no member
// of a cluster has no peers, and answers 503.
func (n *Node) Verified(h http.Handler) http.Handler {
	verified := n.cfg.Gossip.Trust.Verified(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		var by forwardedCaller
		if json.Unmarshal([]byte(r.URL.Query().Get(callerParam)), &by) == nil {
			ctx := caller.With(r.Context(), by.Caller)
			r = r.WithContext(caller.WithVerifier(ctx, func() bool { return !by.Unverified }))
		}
		h.ServeHTTP(w, r)
	}), n.cfg.Logger)
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if n.membership.Load() == nil {
			noMember(w)
			return
		}
		verified.ServeHTTP(w, r)
	})
}

func noMember(w http.ResponseWriter) {
	http.Error(w, ErrNoMember.Error(), http.StatusServiceUnavailable)
}

// newPeerClient returns a client for requests to peers, whose connections are for one request each or kept.
func (n *Node) newPeerClient(keep bool) *http.Client {
	return &http.Client{
		Transport: &http.Transport{DialContext: n.dial, TLSClientConfig: n.cfg.TLS.Clone(), DisableKeepAlives: !keep, MaxIdleConnsPerHost: 1,
			IdleConnTimeout: idleTimeout, DisableCompression: true, ResponseHeaderTimeout: headTimeout},
		CheckRedirect: noRedirect,
	}
}

func noRedirect(*http.Request, []*http.Request) error { return http.ErrUseLastResponse }
