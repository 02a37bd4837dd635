package peerconn

import (
	"context"
	"crypto/tls"
	"net"
	"net/http"
	"sync"
	"sync/atomic"
	"time"

	"github.com/supvisors/supvisors/internal/access/listener"
	"github.com/supvisors/supvisors/internal/lib/transit"
)

const (
	// maxIdle is the number of idle connections that are kept for each peer.
	maxIdle = 2
	// idleTimeout is how long an idle connection stays open. The peer's server waits longer.
	idleTimeout = 90 * time.Second
	// responseTimeout limits each wait for a peer: for its handshake, its request for the body, and its headers.
	responseTimeout = 10 * time.Second
	// firstRequestWait is how long AwaitFirstResponse waits for a request to begin.
	firstRequestWait = 500 * time.Millisecond
)

// A Pool is an [http.RoundTripper] for requests to peers, which it identifies by the host and port in the URL. It is
// safe for concurrent use. Its fields must not change after the first request.
type Pool struct {
	// Dial opens a TCP connection to a peer.
	Dial func(ctx context.Context, network, peer string) (net.Conn, error)
	// TLS configures https requests. Its VerifyConnection is also called before each reuse of a connection.
	TLS *tls.Config
	// Conns tracks the TLS connections. It may be nil.
	Conns *listener.PeerConns

	mu         sync.Mutex
	transports map[string]*peerTransport
	open       map[*openRequest]struct{}
}

// A peerTransport holds the kept connections to one peer.
type peerTransport struct {
	*http.Transport
	isUsed atomic.Bool
	// tried is closed when the first request has got its response or has failed.
	tried     chan struct{}
	triedOnce sync.Once
}

func (t *peerTransport) RoundTrip(r *http.Request) (*http.Response, error) {
	t.isUsed.Store(true)
	defer t.triedOnce.Do(func() { close(t.tried) })
	return t.Transport.RoundTrip(r)
}

// RoundTrip sends a request, over a kept connection if possible. A request with a body must have GetBody. The body of
// the response must be closed.
func (p *Pool) RoundTrip(r *http.Request) (*http.Response, error) {
	request, r := p.beginRequest(r)
	resp, err := p.send(r)
	if err != nil {
		request.end()
		return nil, request.explain(err)
	}
	resp.Body = request.watchBody(resp)
	return resp, nil
}

// send sends a request, and sends it again on a new connection if a kept one has failed before the peer could act.
func (p *Pool) send(r *http.Request) (*http.Response, error) {
	peer := r.URL.Host
	if !mayReuse(r) {
		return p.sendOnNewConn(r)
	}
	try := attempt{tls: p.TLS}
	resp, err := p.transportFor(peer).RoundTrip(try.prepare(r))
	if err == nil {
		if resp.StatusCode == http.StatusUnauthorized {
			// The connections may have presented a certificate that this node has renewed since.
			p.Retire(peer)
		}
		resp.Body = &drainingBody{body: transit.WatchBody(r.Context(), resp.Body)}
		return resp, nil
	}
	if r.Context().Err() != nil || !try.withdraw() {
		return nil, err
	}
	p.Retire(peer) // The other connections are probably stale too.
	again := r.Clone(r.Context())
	if again.Body, err = r.GetBody(); err != nil {
		return nil, err
	}
	return p.sendOnNewConn(again)
}

// AwaitFirstResponse waits for the end of the first request to a peer, if that has begun or begins soon. A request
// that is not urgent can then reuse the connection, instead of opening a second one beside it.
func (p *Pool) AwaitFirstResponse(ctx context.Context, peer string) {
	t := p.transportFor(peer)
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	timer := time.AfterFunc(firstRequestWait, func() {
		if !t.isUsed.Load() {
			cancel()
		}
	})
	defer timer.Stop()
	select {
	case <-t.tried:
	case <-ctx.Done():
	}
}

// mayReuse reports whether r can be sent again if its connection turns out to be stale. The transport itself repeats
// a GET request. Any other request needs a body that can be held back.
func mayReuse(r *http.Request) bool {
	return r.Header.Get("Upgrade") == "" && (r.Method == http.MethodGet || r.ContentLength > 0)
}

// sendOnNewConn sends a request over a connection that serves no other.
func (p *Pool) sendOnNewConn(r *http.Request) (*http.Response, error) {
	t := p.newTransport()
	t.DisableKeepAlives = true
	resp, err := t.RoundTrip(r)
	if err == nil && resp.StatusCode != http.StatusSwitchingProtocols {
		resp.Body = transit.WatchBody(r.Context(), resp.Body)
	}
	return resp, err
}

// Retire closes the idle connections to a peer. Those that carry a request are closed when it ends.
func (p *Pool) Retire(peer string) {
	p.mu.Lock()
	t := p.transports[peer]
	delete(p.transports, peer)
	p.mu.Unlock()
	if t != nil {
		t.CloseIdleConnections()
	}
}

// RetireAll is like [Pool.Retire] for all peers.
func (p *Pool) RetireAll() {
	p.mu.Lock()
	all := p.transports
	p.transports = nil
	p.mu.Unlock()
	for _, t := range all {
		t.CloseIdleConnections()
	}
}

// transportFor returns the transport of a peer. Each peer has its own, because a transport can only close all of its
// connections together.
func (p *Pool) transportFor(peer string) *peerTransport {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.transports == nil {
		p.transports = map[string]*peerTransport{}
	}
	if p.transports[peer] == nil {
		p.transports[peer] = &peerTransport{Transport: p.newTransport(), tried: make(chan struct{})}
	}
	return p.transports[peer]
}

func (p *Pool) newTransport() *http.Transport {
	return &http.Transport{
		DialContext:           p.Dial,
		DialTLSContext:        p.Conns.Dialer(p.Dial, p.TLS, responseTimeout),
		MaxIdleConnsPerHost:   maxIdle,
		IdleConnTimeout:       idleTimeout,
		DisableCompression:    true,
		ExpectContinueTimeout: responseTimeout,
		ResponseHeaderTimeout: responseTimeout,
	}
}
