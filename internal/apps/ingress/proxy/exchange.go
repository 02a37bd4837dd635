package proxy

import (
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httputil"
	"strconv"
	"sync"
	"sync/atomic"
	"time"

	"github.com/supvisors/supvisors/internal/apps/ingress/route"
)

// flushInterval is the longest delay of a part of a response with a declared length. It lets the head and a short
// body share a packet. ReverseProxy flushes all other responses at once.
const flushInterval = 10 * time.Millisecond

const eventStreamType = "text/event-stream"

// An exchange is a request from a client or a peer, with its response. The goroutine of the handler owns it.
type exchange struct {
	proxy    *Proxy
	w        http.ResponseWriter
	in       *http.Request
	isHop    bool
	start    time.Time
	resource resource
	origin   origin
	// wantsEvents is true if the client asks for a stream of events. Many servers send no head before the first event.
	wantsEvents bool

	// buffered is the whole body. It is nil if there is none, or if the body flows through.
	buffered []byte
	// isBodyRead is set at the end of the body, which the transport may reach in a goroutine of its own.
	isBodyRead atomic.Bool
	// continueSender is nil unless the request comes from a peer that waits for 100 Continue.
	continueSender *continueSender

	program  *route.Program
	replica  *replica // the latest choice
	answered *attempt // the attempt whose response the client gets
	status   int
	bytes    int64
	// hasUsedRetry is true once the request is being repeated after a broken connection.
	hasUsedRetry bool
}

func (p *Proxy) beginExchange(w http.ResponseWriter, r *http.Request) *exchange {
	p.openRequests.Add(1)
	return &exchange{
		proxy:       p,
		w:           w,
		in:          r,
		start:       time.Now(),
		resource:    newResource(r.Host, r.URL.Path),
		wantsEvents: r.Header.Get("Accept") == eventStreamType,
	}
}

func (x *exchange) end() {
	x.continueSender.disable()
	if x.answered != nil {
		x.answered.body.countByStatus() // The client may have left between two reads.
		x.answered.end()
	}
	if x.proxy.config.LogAccess != nil && !x.isHop {
		x.proxy.config.LogAccess(x.access())
	}
	if x.answered == nil || !x.answered.isStream {
		x.proxy.openRequests.Add(-1)
	}
}

// forward passes the request to a replica, and the response back. The quotas are divided among appCount apps.
func (x *exchange) forward(appCount int) {
	p, app := x.proxy, x.program.App
	if !p.requestQuota.acquire(app, 1, appCount) {
		x.fail(&failure{kind: unavailable, cause: "too many requests are open"})
		return
	}
	defer p.requestQuota.release(app, 1)

	release, err := x.bufferBody(appCount)
	defer release()
	if err != nil {
		x.fail(x.clientFailure(err))
		return
	}
	reverse := httputil.ReverseProxy{
		Rewrite:       x.origin.rewrite,
		Transport:     x,
		FlushInterval: flushInterval,
		BufferPool:    &p.copyBuffers,
		ErrorHandler:  x.handleError,
		ErrorLog:      p.discardLog,
	}
	reverse.ServeHTTP(x.w, x.in)
}

// RoundTrip gets the response for ReverseProxy.
func (x *exchange) RoundTrip(out *http.Request) (*http.Response, error) {
	send := x.sendWithRetry
	if x.isHop {
		send = x.sendForPeer
	}
	a, f := send(out)
	if f != nil {
		return nil, f
	}
	x.answered, x.replica, x.program, x.status = a, a.replica, a.replica.program, a.response.StatusCode
	if a.isStream {
		x.proxy.openRequests.Add(-1)
	}
	if a.isStream || a.hasServerError() {
		a.body.countByStatus()
	}
	x.continueSender.send() // The replica may have responded before the body was first read.
	x.closeIfBodyUnread()
	x.w.Header()["Content-Type"] = nil // The server must not guess a type that the replica has left out.
	return a.response, nil
}

func (x *exchange) hasFlowingBody() bool { return x.in.ContentLength != 0 && x.buffered == nil }

// isRepeatable reports whether the request may be sent again although a replica may have seen it.
func (x *exchange) isRepeatable() bool {
	return (x.in.Method == http.MethodGet || x.in.Method == http.MethodHead) && !x.hasFlowingBody()
}

func (x *exchange) hasUnreadBody() bool { return x.in.ContentLength != 0 && !x.isBodyRead.Load() }

// closeIfBodyUnread prepares a response that precedes the end of the request. To keep the connection, an HTTP/1
// server would first wait for the rest of the body and discard it, although the replica may still be reading.
func (x *exchange) closeIfBodyUnread() {
	if x.in.ProtoMajor == 1 && x.hasUnreadBody() {
		x.w.Header().Set("Connection", "close")
	}
}

func (x *exchange) clientFailure(err error) *failure {
	if x.in.Context().Err() != nil {
		return &failure{kind: abandoned, cause: err.Error()}
	}
	return &failure{kind: badRequest, cause: err.Error()}
}

func (x *exchange) handleError(_ http.ResponseWriter, _ *http.Request, err error) {
	f, ok := errors.AsType[*failure](err)
	switch {
	case ok:
		x.fail(f)
	case x.answered == nil: // ReverseProxy has rejected the Upgrade header.
		x.fail(x.clientFailure(err))
	default: // The switch of protocols has failed, and the connection may be hijacked already.
		panic(http.ErrAbortHandler)
	}
}

// fail answers with an error of the ingress itself.
func (x *exchange) fail(f *failure) {
	x.continueSender.disable()
	x.status = f.status()
	switch {
	case f.kind == abandoned:
		if f.isOverdue() && !x.isHop {
			x.proxy.counter.countResult(x, f)
		}
		panic(http.ErrAbortHandler) // A return would send 200 to a client that has only closed its sending side.
	case x.isHop:
		x.w.Header().Set(failureHeader, fmt.Sprintf("%s %+q", f.kind, shorten(f.cause)))
	default:
		if x.replica != nil {
			f.cause = fmt.Sprintf("%s on %s: %s", x.replica.Name, x.replica.Node, f.cause)
		}
		x.proxy.counter.countResult(x, f)
	}
	x.answerStatus(x.status)
}

func (x *exchange) answerStatus(status int) {
	x.answer(status, strconv.Itoa(status)+" "+http.StatusText(status)+"\n")
}

func (x *exchange) answer(status int, text string) {
	x.closeIfBodyUnread()
	x.w.Header().Set("Content-Type", "text/plain; charset=utf-8")
	x.w.WriteHeader(status)
	n, _ := io.WriteString(x.w, text) // An error means that the client has gone.
	x.status, x.bytes = status, int64(n)
}

func (x *exchange) access() Access {
	access := Access{
		Time:    x.start,
		Client:  x.origin.address,
		Scheme:  x.origin.scheme,
		Method:  x.in.Method,
		Host:    x.in.Host,
		Path:    x.in.URL.EscapedPath(),
		Status:  x.status,
		Bytes:   x.bytes,
		Seconds: time.Since(x.start).Seconds(),
	}
	if x.program != nil {
		access.App, access.Program = x.program.App, x.program.Name
	}
	if x.replica != nil {
		access.Replica, access.Node = x.replica.Name, x.replica.Node
	}
	return access
}

// A copyBuffer has the size of a TLS record. Each open response holds one.
type copyBuffer [16 << 10]byte

// bufferPool is an [httputil.BufferPool].
type bufferPool struct{ pool sync.Pool }

func (p *bufferPool) Get() []byte {
	if b, ok := p.pool.Get().(*copyBuffer); ok {
		return b[:]
	}
	return new(copyBuffer)[:]
}

func (p *bufferPool) Put(b []byte) { p.pool.Put((*copyBuffer)(b)) }
