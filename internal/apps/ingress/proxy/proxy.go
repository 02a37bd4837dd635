package proxy

import (
	"cmp"
	"context"
	"io"
	"log"
	"math"
	"net"
	"net/http"
	"net/netip"
	"sync"
	"sync/atomic"
	"time"

	"github.com/supvisors/supvisors/internal/apps/ingress/route"
)

// Config has the settings that stay the same during the life of a [Proxy].
type Config struct {
	// TrustedProxies may name the client and the scheme of a request.
	TrustedProxies []netip.Prefix
	// HasHTTPS is false for https=none, which turns the redirect to HTTPS off.
	HasHTTPS bool
	// MaxRequests, if not zero, limits the open requests and streams, of which an HTTP/2 connection carries many. It
	// should not exceed the limit on connections, or the requests for one app could occupy them all.
	MaxRequests int
	// LogAccess, if not nil, is called at the end of each request from a client. It must not block.
	LogAccess func(Access)
}

// Access describes a finished request for the access log.
type Access struct {
	Time   time.Time `json:"time"`
	Client string    `json:"client"`
	Scheme string    `json:"scheme"`
	Method string    `json:"method"`
	Host   string    `json:"host"`
	Path   string    `json:"path"`
	// Status is 499, as in nginx, if the client gave up before the response.
	Status  int     `json:"status"`
	Bytes   int64   `json:"bytes"`
	Seconds float64 `json:"seconds"`
	App     string  `json:"application,omitempty"`
	Program string  `json:"program,omitempty"`
	Replica string  `json:"replica,omitempty"`
	Node    string  `json:"node,omitempty"`
}

// Proxy passes requests to replicas. Its methods may be called concurrently. The servers that call it limit
// connections, heads and stalled clients; a wrapper of their ResponseWriter needs an Unwrap method.
type Proxy struct {
	config      Config
	balancer    balancer
	credentials atomic.Pointer[credentials]
	tableMu     sync.Mutex // serializes SetTable

	dialTCP func(ctx context.Context, network, address string) (net.Conn, error)
	// transport keeps connections for later requests, and singleUseTransport opens one for each request.
	transport, singleUseTransport *http.Transport

	copyBuffers bufferPool
	discardLog  *log.Logger

	requestQuota quota // requests and streams
	bodyQuota    quota // bytes of buffered bodies
	openRequests atomic.Int64
	counter      counter
}

// New returns a proxy with an empty table.
func New(config Config) *Proxy {
	p := &Proxy{
		config:       config,
		dialTCP:      new(net.Dialer).DialContext,
		discardLog:   log.New(io.Discard, "", 0),
		requestQuota: quota{limit: cmp.Or(int64(config.MaxRequests), math.MaxInt64)},
		bodyQuota:    quota{limit: maxBufferedBytes},
	}
	p.transport = newTransport(p.dial)
	p.singleUseTransport = newSingleUseTransport(p.dial)
	p.balancer.init()
	p.credentials.Store(&credentials{})
	return p
}

// SetTable replaces the table, which the caller must not change afterwards. The error lists the keys and certificates
// that are unusable; the rest of the table is in effect nevertheless.
func (p *Proxy) SetTable(table route.Table) error {
	p.tableMu.Lock()
	defer p.tableMu.Unlock()
	next, err := newCredentials(table, p.credentials.Load())
	p.credentials.Store(next)
	p.counter.setPrograms(table.Programs)
	p.balancer.setRoutes(newRoutes(table, p.balancer.routes.Load()))
	return err
}

// Drain sends no more requests to the replica of this node that has the given [route.Replica.Name], waits until its
// requests have ended or ctx is done, and closes its streams. It does not matter whether the table still lists the
// replica. The name serves again when a table lists it with another PID, or after a table without it.
func (p *Proxy) Drain(ctx context.Context, name string) { p.balancer.drain(ctx, name) }

// TakeCounts returns what has happened since the previous call.
func (p *Proxy) TakeCounts() route.Counts {
	p.counter.countStalls(p.balancer.findAttempts(responding))
	return p.counter.take(p.balancer.findAttempts(awaitingResponse))
}

// OpenRequests returns the number of requests from clients and peers that have not ended, without streams.
func (p *Proxy) OpenRequests() int { return int(p.openRequests.Load()) }

// Close breaks all connections to replicas and peers, and with them the streams.
func (p *Proxy) Close() {
	p.balancer.cancelAll()
	p.transport.CloseIdleConnections()
}
