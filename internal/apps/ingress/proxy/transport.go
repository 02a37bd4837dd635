package proxy

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"math"
	"net"
	"net/http"
	"net/url"
	"sync"
	"sync/atomic"
	"time"

	"github.com/supvisors/supvisors/internal/access/listener"
	"github.com/supvisors/supvisors/internal/apps/ingress/route"
	"github.com/supvisors/supvisors/internal/lib/transit"
)

// earlyResponseWait is how long a failed write waits for the response that may explain it.
const earlyResponseWait = time.Second

var errBroken = errors.New("the connection broke before a response")

type dialFunc = func(ctx context.Context, network, address string) (net.Conn, error)

func newTransport(dial dialFunc) *http.Transport {
	return &http.Transport{
		Proxy:                  forbidResend,
		DialContext:            dial,
		DisableCompression:     true,
		IdleConnTimeout:        idleTimeout,
		MaxIdleConnsPerHost:    maxIdleConns,
		MaxResponseHeaderBytes: maxResponseHead,
		ExpectContinueTimeout:  math.MaxInt64, // See expectFor07. The attempt's timer ends this wait.
	}
}

// newSingleUseTransport returns a transport that opens a connection for each request, and so never repeats one.
func newSingleUseTransport(dial dialFunc) *http.Transport {
	t := newTransport(dial)
	t.Proxy, t.DisableKeepAlives = nil, true
	return t
}

// forbidResend keeps the transport from sending a request twice. When a reused connection breaks, the transport
// repeats all that it considers idempotent, even a POST with an Idempotency-Key. It has no option against that, but it
// asks for a proxy before each try.
func forbidResend(r *http.Request) (*url.URL, error) {
	if attemptOf(r.Context()).hasWritten() {
		return nil, errBroken
	}
	return nil, nil
}

// dial connects to the replica of the attempt in ctx, or to the ingress of its node.
func (p *Proxy) dial(ctx context.Context, network, address string) (net.Conn, error) {
	var c net.Conn
	var err error
	switch a := attemptOf(ctx); {
	case a.replica.isLocal():
		c, err = p.dialWithin(ctx, connectTimeout, network, address)
	case a.isLastChoice: // No better replica is waiting, so giving up early would gain nothing.
		c, err = p.dialPeer(ctx, transit.MinTimeout, a.replica.peer)
	default:
		c, err = p.dialPeer(ctx, connectTimeout, a.replica.peer)
	}
	if err != nil {
		return nil, err
	}
	return &conn{Conn: c, closed: make(chan struct{})}, nil
}

func (p *Proxy) dialWithin(ctx context.Context, timeout time.Duration, network, address string) (net.Conn, error) {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	return p.dialTCP(ctx, network, address)
}

func (p *Proxy) dialPeer(ctx context.Context, timeout time.Duration, peer *route.Peer) (net.Conn, error) {
	ctx, cancel := transit.WithTimeout(ctx, timeout)
	defer cancel()
	c, err := p.dialWithin(ctx, timeout, "tcp", peer.Address)
	if err != nil {
		return nil, err
	}
	secured := tls.Client(c, p.hopClientConfig(peer.Key))
	_, err = c.Write([]byte{listener.HopByte})
	if err == nil {
		err = secured.HandshakeContext(ctx)
	}
	if err != nil {
		c.Close()
		return nil, fmt.Errorf("cannot connect to the ingress at %s: %w", peer.Address, err)
	}
	return secured, nil
}

// A conn is a connection to a replica or a peer. It records whether a request can have arrived.
type conn struct {
	net.Conn
	written, read atomic.Int64
	// isRejected is true if the peer has refused the key of this ingress. In TLS 1.3, a client learns that only from
	// its first read, when it has sent its request already.
	isRejected atomic.Bool

	closeOnce sync.Once
	closed    chan struct{}
}

func (c *conn) Read(p []byte) (int, error) {
	n, err := c.Conn.Read(p)
	total := c.read.Add(int64(n))
	if total == 0 && isBadCertificateAlert(err) {
		c.isRejected.Store(true)
	}
	return n, err
}

func isBadCertificateAlert(err error) bool {
	// Package tls does not export the type of the alerts that it receives, but AlertError prints alike.
	const badCertificate tls.AlertError = 42
	op, ok := errors.AsType[*net.OpError](err)
	return ok && op.Err.Error() == badCertificate.Error()
}

// Write delays an error until the transport has read what there is to read. A replica may answer an upload with 413
// and close the connection, and the transport drops that response if it sees the failed write first.
func (c *conn) Write(p []byte) (int, error) {
	n, err := c.Conn.Write(p)
	c.written.Add(int64(n))
	if err != nil {
		select {
		case <-c.closed:
		case <-time.After(earlyResponseWait):
		}
	}
	return n, err
}

func (c *conn) Close() error {
	c.closeOnce.Do(func() { close(c.closed) })
	return c.Conn.Close()
}
