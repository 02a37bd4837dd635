package peerconn

import (
	"crypto/tls"
	"net"
	"net/http"
	"net/http/httptrace"
	"sync/atomic"
	"syscall"
	"time"

	"golang.org/x/sys/unix"
)

// ackTimeout is how long the peer's kernel may take to acknowledge the start of a request on a kept connection. The
// kernel does so even if the daemon is busy, so load causes no new connections.
const ackTimeout = time.Second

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
	trace := &httptrace.ClientTrace{GotConn: a.gotConn, GotFirstResponseByte: a.gotResponse}
	r = r.Clone(httptrace.WithClientTrace(r.Context(), trace))
	if r.ContentLength > 0 {
		a.body = &heldBody{ReadCloser: r.Body}
		r.Body = a.body
		r.GetBody = nil
		r.Header.Set("Expect", "100-continue")
	}
	return r
}

// gotConn runs before the request is written. It makes a stale connection fail early.
func (a *attempt) gotConn(info httptrace.GotConnInfo) {
	if !info.Reused {
		a.kept.Store(nil)
		return
	}
	a.kept.Store(&info.Conn)
	setAckTimeout(info.Conn, ackTimeout)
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

// setAckTimeout sets how long sent data may stay unacknowledged. Zero means the default of the system. Errors are
// ignored, because they mean that the connection is closed, which the request notices.
func setAckTimeout(conn net.Conn, timeout time.Duration) {
	switch conn := conn.(type) {
	case interface{ NetConn() net.Conn }:
		setAckTimeout(conn.NetConn(), timeout)
	case syscall.Conn:
		if raw, err := conn.SyscallConn(); err == nil {
			_ = raw.Control(func(fd uintptr) {
				_ = unix.SetsockoptInt(int(fd), unix.IPPROTO_TCP, unix.TCP_USER_TIMEOUT, int(timeout.Milliseconds()))
			})
		}
	}
}
