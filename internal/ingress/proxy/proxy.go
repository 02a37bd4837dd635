package proxy

import (
	"context"
	"crypto/tls"
	"net/http"
	"net/netip"
	"time"

	"github.com/supvisors/supvisors/internal/ingress/route"
)

// Config has the settings that stay the same during the life of a [Proxy].
type Config struct {
	// TrustedProxies may name the client and the scheme of a request.
	TrustedProxies []netip.Prefix
	// HasHTTPS is false for https=none, which turns the redirect to HTTPS off.
	HasHTTPS bool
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
type Proxy struct{}

// New returns a proxy with an empty table.
func New(config Config) *Proxy { return &Proxy{} }

// SetTable replaces the table, which the caller must not change afterwards. The error lists the keys and certificates
// that are unusable; the rest of the table is in effect nevertheless.
func (p *Proxy) SetTable(table route.Table) error { return nil }

// Drain sends no more requests to the replica of this node that has the given [route.Replica.Name], waits until its
// requests have ended or ctx is done, and closes its streams. It does not matter whether the table still lists the
// replica. The name serves again when a table lists it with another PID, or after a table without it.
func (p *Proxy) Drain(ctx context.Context, name string) {}

// TakeCounts returns what has happened since the previous call.
func (p *Proxy) TakeCounts() route.Counts { return route.Counts{} }

// OpenRequests returns the number of requests from clients and peers that have not ended, without streams.
func (p *Proxy) OpenRequests() int { return 0 }

// Close breaks all connections to replicas and peers, and with them the streams.
func (p *Proxy) Close() {}

// ServeHTTP serves a request from a client.
func (p *Proxy) ServeHTTP(w http.ResponseWriter, r *http.Request) {}

// TLSConfig returns the configuration of the HTTPS port. It follows the table.
func (p *Proxy) TLSConfig() *tls.Config { return nil }

// ServeHop serves a request from the ingress of another node. Its server speaks HTTP/1.1 with [Proxy.HopTLSConfig],
// keeps idle connections for at least 5 s, and allows larger heads than clients may send.
func (p *Proxy) ServeHop(w http.ResponseWriter, r *http.Request) {}

// HopTLSConfig returns the configuration for connections from peers, after their [route.HopByte]. It follows the table.
func (p *Proxy) HopTLSConfig() *tls.Config { return nil }
