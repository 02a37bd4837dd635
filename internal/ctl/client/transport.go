package client

import (
	"context"
	"crypto/tls"
	"fmt"
	"net"
	"net/http"
	"net/url"
	"sync"
	"sync/atomic"
	"time"

	"github.com/supvisors/supvisors/internal/lib/transit"
)

// refusalTimeout is how long a failed write waits for the response that may explain it.
const refusalTimeout = 5 * time.Second

// destination says how to reach one daemon.
type destination struct {
	base baseURL
	// proxy is nil for a direct connection. The environment never chooses a proxy.
	proxy *url.URL
	// tlsConfig is called only for a new pool of connections. A nil result means Go's defaults.
	tlsConfig func() (*tls.Config, error)
}

// Transport carries all requests of the client, and keeps the idle connections. It follows no redirect. The zero value
// is ready for use, and a Transport is safe for concurrent use.
type Transport struct {
	// verified has as its keys the URLs of the endpoints that need no further check by verifyServer.
	verified sync.Map
	// roundTrip is the time.Duration that the latest connection took to open.
	roundTrip atomic.Int64

	mu    sync.Mutex
	pools map[poolKey]*http.Transport
}

type poolKey struct {
	base, socket string
	mayReuse     bool
}

// send points a request at its route below the base URL, and sends it. Unless mayReuse is true, the request gets a
// connection of its own, so that a dead server is noticed before anything is sent.
func (t *Transport) send(to destination, r *http.Request, mayReuse bool) (*http.Response, error) {
	pool, err := t.poolFor(to, mayReuse)
	if err != nil {
		return nil, err
	}
	r.URL = to.base.resolve(r.URL)
	transit.NoteRoundTrip(r.Context(), time.Duration(t.roundTrip.Load()))
	return pool.RoundTrip(r)
}

func (t *Transport) poolFor(to destination, mayReuse bool) (*http.Transport, error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	key := poolKey{base: to.base.String(), socket: to.base.socket, mayReuse: mayReuse}
	if pool := t.pools[key]; pool != nil {
		return pool, nil
	}
	tlsConfig, err := to.tlsConfig()
	if err != nil {
		return nil, err
	}
	dial := func(ctx context.Context, network, address string) (net.Conn, error) {
		began := time.Now()
		conn, err := to.dial(ctx, network, address)
		if err == nil {
			t.roundTrip.Store(int64(time.Since(began)))
		}
		return conn, err
	}
	pool := &http.Transport{
		Proxy:                  http.ProxyURL(to.proxy),
		OnProxyConnectResponse: checkTunnel,
		DialContext:            dial,
		TLSClientConfig:        tlsConfig,
		TLSHandshakeTimeout:    dialTimeout,
		DisableKeepAlives:      !mayReuse,
		DisableCompression:     true, // A proxy that compresses a stream holds its lines back.
		MaxIdleConnsPerHost:    4,
		ExpectContinueTimeout:  time.Minute,
		IdleConnTimeout:        time.Minute,
	}
	if to.proxy != nil && to.proxy.Scheme == "https" {
		// The system's authorities vouch for the proxy, and tlsConfig applies only inside the tunnel.
		pool.DialTLSContext = (&tls.Dialer{NetDialer: &net.Dialer{Timeout: dialTimeout}}).DialContext
	}
	if t.pools == nil {
		t.pools = map[poolKey]*http.Transport{}
	}
	t.pools[key] = pool
	return pool, nil
}

// CloseIdleConnections closes the connections that carry no request.
func (t *Transport) CloseIdleConnections() {
	t.mu.Lock()
	defer t.mu.Unlock()
	for _, pool := range t.pools {
		pool.CloseIdleConnections()
	}
}

func checkTunnel(_ context.Context, proxy *url.URL, _ *http.Request, response *http.Response) error {
	if response.StatusCode != http.StatusOK {
		return fmt.Errorf("the proxy %s responds to CONNECT with %s", proxy.Host, response.Status)
	}
	return nil
}

func (d destination) dial(ctx context.Context, network, address string) (net.Conn, error) {
	if d.base.socket != "" {
		network, address = "unix", d.base.socket
	}
	conn, err := (&net.Dialer{Timeout: dialTimeout}).DialContext(ctx, network, address)
	if err != nil {
		return nil, err
	}
	reading, endReading := context.WithCancel(context.Background())
	return &readFirstConn{Conn: conn, readingEnded: reading.Done(), endReading: endReading}, nil
}

// readFirstConn delays the error of a write until reading has ended. A server that refuses an upload responds and
// closes the connection, and net/http would discard that response if it saw the failed write first.
type readFirstConn struct {
	net.Conn
	readingEnded <-chan struct{}
	endReading   func()
}

func (c *readFirstConn) Read(p []byte) (int, error) {
	n, err := c.Conn.Read(p)
	if err != nil {
		c.endReading()
	}
	return n, err
}

func (c *readFirstConn) Write(p []byte) (int, error) {
	n, err := c.Conn.Write(p)
	if err != nil {
		select {
		case <-c.readingEnded:
		case <-time.After(refusalTimeout):
		}
	}
	return n, err
}

func (c *readFirstConn) Close() error {
	c.endReading()
	return c.Conn.Close()
}
