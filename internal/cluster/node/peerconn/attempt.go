package peerconn

import (
	"context"
	"crypto/tls"
	"net"
	"net/http"
	"net/http/httptrace"
	"sync/atomic"
	"time"

	"github.com/supvisors/supvisors/internal/lib/transit"
)

// ackTimeout is how long the peer's kernel may take to acknowledge the start of a request on a kept connection. The
// kernel does so even if the daemon is busy, so load causes no new connections. A slow link adds ackRoundTrips round
// trips, which leave time to send a lost packet again.
const (
	ackTimeout    = time.Second
	ackRoundTrips = 4
)

// An attempt watches one request that may travel over a kept connection.
type attempt struct {
	tls *tls.Config
	// body is nil if the request has none.
	body *heldBody
	// kept is the connection of the request, or nil if that is a new one.
	kept atomic.Pointer[net.Conn]
}

// prepare returns a copy of r that reports to a. Its body is held back until the peer asks for it, which shows that
// the connection works.
func (a *attempt) prepare(r *http.Request) *http.Request {
	ctx := r.Context()
	trace := &httptrace.ClientTrace{
		GotConn:              func(info httptrace.GotConnInfo) { a.gotConn(ctx, info) },
		GotFirstResponseByte: a.gotResponse,
	}
	r = r.Clone(httptrace.WithClientTrace(ctx, trace))
	if r.ContentLength > 0 {
		a.body = &heldBody{ReadCloser: transit.WatchBody(ctx, r.Body)}
		r.Body = a.body
		r.GetBody = nil
		r.Header.Set("Expect", "100-continue")
	}
	return r
}

// gotConn runs before the request is written. It makes a stale connection fail early.
func (a *attempt) gotConn(ctx context.Context, info httptrace.GotConnInfo) {
	if !info.Reused {
		a.kept.Store(nil)
		return
	}
	a.kept.Store(&info.Conn)
	roundTrip := readRoundTrip(info.Conn)
	transit.NoteRoundTrip(ctx, roundTrip)
	setAckTimeout(info.Conn, ackTimeout+ackRoundTrips*roundTrip)
	secure, isTLS := info.Conn.(*tls.Conn)
	if isTLS && a.tls.VerifyConnection != nil && a.tls.VerifyConnection(secure.ConnectionState()) != nil {
		secure.NetConn().Close()
	}
}

// gotResponse releases the body. It lifts ackTimeout, so that the rest of the exchange survives a short outage.
func (a *attempt) gotResponse() {
	if a.body != nil {
		a.body.decide(nil)
	}
	if conn := a.kept.Load(); conn != nil {
		setAckTimeout(*conn, 0)
	}
}

// withdraw reports whether a failed request had a kept connection, and has not sent its body and never will.
func (a *attempt) withdraw() bool {
	return a.kept.Load() != nil && a.body != nil && a.body.decide(errWithdrawn) == errWithdrawn
}
