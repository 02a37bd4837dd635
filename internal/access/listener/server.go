package listener

import (
	"context"
	"log/slog"
	"net"
	"net/http"
	"time"
)

// These limits apply to all HTTP servers of a node. A whole request or response has no timeout, because logs
// and events may be streamed for days. Handlers set their own deadlines when they read a body or write a
// stream.
const (
	headerTimeout  = 10 * time.Second
	idleTimeout    = 2 * time.Minute
	maxHeaderBytes = 64 << 10
)

const (
	// MaxRESTClients limits the number of connections to a listener that serves only the REST API.
	MaxRESTClients = 256
	// ShutdownTimeout is how long a stopping server waits for responses in progress, such as the response to
	// supervisor.shutdown.
	ShutdownTimeout = 500 * time.Millisecond
)

// NewServer returns an HTTP server for h with limits against idle clients, slow clients and oversized headers.
// The server logs errors of individual connections at debug level.
func NewServer(h http.Handler, logger *slog.Logger) *http.Server {
	return &http.Server{
		Handler:           h,
		ReadHeaderTimeout: headerTimeout, // This timeout also limits the TLS handshake.
		IdleTimeout:       idleTimeout,
		MaxHeaderBytes:    maxHeaderBytes,
		ErrorLog:          slog.NewLogLogger(logger.Handler(), slog.LevelDebug),
		ConnContext: func(ctx context.Context, c net.Conn) context.Context {
			return context.WithValue(ctx, connKey{}, c)
		},
	}
}

type connKey struct{}

// connOf returns the connection of a request to a server from [NewServer], and otherwise nil.
func connOf(r *http.Request) net.Conn {
	c, _ := r.Context().Value(connKey{}).(net.Conn)
	return c
}
