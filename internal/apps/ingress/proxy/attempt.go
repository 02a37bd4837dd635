package proxy

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptrace"
	"net/textproto"
	"strings"
	"time"

	"github.com/supvisors/supvisors/internal/apps/ingress/route"
)

// noticeableWait is the wait below which a client that gives up says nothing about the replica.
const noticeableWait = 500 * time.Millisecond

// An attempt sends a request to one replica. It sends the request a second time only if the request is repeatable and a
// keep-alive connection turns out to be closed.
type attempt struct {
	exchange *exchange
	replica  *replica
	ctx      context.Context
	cancel   context.CancelCauseFunc
	timer    responseTimer
	flowing  *flowingBody // nil unless the body flows through
	// mayReuse is true if the request may use a kept connection.
	mayReuse bool
	// isLastChoice is true if the replica was chosen although it seems to be unreachable.
	isLastChoice bool
	// isMovable is true while the request would go to another replica if the attempt were canceled. Only the
	// goroutine of the request changes it, with the balancer's lock held.
	isMovable bool

	conn     *conn // nil until the transport has a connection
	isReused bool
	// writtenBefore and readBefore are the bytes of earlier requests on conn.
	writtenBefore, readBefore int64

	// waited is the time from the last progress of the request to the response or the failure.
	waited   time.Duration
	response *http.Response
	body     responseBody
	isStream bool
}

// attemptKey is the context key under which the hooks of the transport find the attempt.
type attemptKey struct{}

func attemptOf(ctx context.Context) *attempt { return ctx.Value(attemptKey{}).(*attempt) }

func newAttempt(x *exchange, r *replica) *attempt {
	a := &attempt{exchange: x, replica: r}
	a.ctx, a.cancel = context.WithCancelCause(x.in.Context())
	a.timer = responseTimer{timeout: r.responseTimeout(), cancel: a.cancel}
	return a
}

// end must be called at least once for each attempt. It closes the connection unless the response was read to its end.
func (a *attempt) end() {
	a.cancel(nil)
	a.exchange.proxy.balancer.end(a)
}

// send sends the request, waits for the head of the response, and counts the result.
func (a *attempt) send(out *http.Request) *failure {
	p := a.exchange.proxy
	f := a.roundTrip(out)
	if f == nil {
		a.acceptResponse()
		return nil
	}
	if f.isUnsent() && a.flowing != nil && !a.flowing.takeBack() {
		f.kind = broken
	}
	switch f.kind {
	case unreachable:
		p.balancer.noteUnreachable(a.replica)
	case broken:
		if !a.isCutByStop() {
			p.counter.countAttempt(a, f.status(), route.ReplicaCounts{Requests: 1, Failed: 1, Broken: 1})
		}
	case timedOut:
		p.counter.countAttempt(a, f.status(), route.ReplicaCounts{Requests: 1, Failed: 1, Timeouts: 1})
	case abandoned:
		if f.isOverdue() {
			p.counter.countAttempt(a, f.status(), route.ReplicaCounts{Requests: 1, Failed: 1, Abandoned: 1})
		} else if f.waited >= noticeableWait {
			p.counter.countAttempt(a, f.status(), route.ReplicaCounts{LeftEarly: 1})
		}
	}
	return f
}

func (a *attempt) roundTrip(out *http.Request) *failure {
	response, err := a.transmit(out)
	if a.isMovable {
		a.exchange.proxy.balancer.pin(a)
	}
	a.waited = a.timer.elapsed()
	a.timer.stop()
	if err != nil {
		f := a.classify(err)
		if f.kind == unreachable {
			a.exchange.proxy.counter.noteHop(a.replica, false)
		}
		return f
	}
	a.exchange.proxy.counter.noteHop(a.replica, true)
	var f *failure
	switch hopFailure := response.Header.Get(failureHeader); {
	case a.ctx.Err() != nil:
		f = a.classify(a.ctx.Err())
	case hopFailure != "" && !a.replica.isLocal():
		f = parseFailureHeader(hopFailure)
		_, _ = io.Copy(io.Discard, response.Body) // Reading the one line saves the next hop a handshake.
	case response.StatusCode < http.StatusOK && !isRequestedSwitch(out, response):
		f = &failure{kind: broken, cause: fmt.Sprintf("unexpected status %d", response.StatusCode)}
	default:
		delete(response.Header, failureHeader)
		a.response = response
		return nil
	}
	response.Body.Close()
	return f
}

// transmit passes the request to a transport. If the replica closes a keep-alive connection instead of responding,
// transmit resends the request to the same replica on a new connection. This does not count as a failure, because
// servers such as uWSGI close connections without notice.
func (a *attempt) transmit(out *http.Request) (*http.Response, error) {
	p := a.exchange.proxy
	if a.mayReuse {
		response, err := p.transport.RoundTrip(a.newRequest(out))
		if err == nil || !a.hasLostKeptConn() {
			return response, err
		}
		p.balancer.noteClosedConn(a.replica)
	}
	// If no new connection opens, a.conn still shows that the request may have reached the replica.
	return p.singleUseTransport.RoundTrip(a.newRequest(out))
}

func (a *attempt) hasLostKeptConn() bool {
	return a.replica.isLocal() && a.isReused && a.conn.read.Load() == a.readBefore && a.ctx.Err() == nil
}

func isRequestedSwitch(r *http.Request, response *http.Response) bool {
	_, isSwitch := response.Body.(io.Writer)
	return isSwitch && strings.EqualFold(r.Header.Get("Upgrade"), response.Header.Get("Upgrade"))
}

// newRequest addresses a copy of out to the replica. The transport may still be reading an earlier attempt's copy.
func (a *attempt) newRequest(out *http.Request) *http.Request {
	x := a.exchange
	forward1xx := httptrace.ContextClientTrace(out.Context()).Got1xxResponse
	var waiting *waitingBody
	trace := &httptrace.ClientTrace{
		GotConn: a.noteConn,
		Got1xxResponse: func(code int, header textproto.MIMEHeader) error {
			if code == http.StatusContinue {
				if waiting != nil {
					waiting.release()
				}
				return nil // The client gets a separate 100 Continue when its body is read.
			}
			x.continueSender.send() // Otherwise a read of the body could write 100 Continue concurrently with forward1xx.
			if x.in.ProtoMajor == 1 && !x.isHop {
				return nil // HTTP/1.0 forbids them, and HTTP/1.1 clients such as nginx take them for the final response.
			}
			return forward1xx(code, header)
		},
	}
	r := out.WithContext(httptrace.WithClientTrace(context.WithValue(a.ctx, attemptKey{}, a), trace))
	r.URL = new(*out.URL)
	r.URL.Scheme, r.URL.Host = "http", a.replica.urlHost
	switch {
	case x.buffered != nil:
		r.Body = io.NopCloser(bytes.NewReader(x.buffered))
	case x.hasFlowingBody():
		a.flowing = &flowingBody{source: out.Body, timer: &a.timer, isRead: &x.isBodyRead}
		r.Body = io.NopCloser(a.flowing)
	}
	if !a.replica.isLocal() {
		r.Header = out.Header.Clone()
		r.Header.Set(replicaHeader, a.replica.Name)
		if a.flowing != nil {
			waiting = newWaitingBody(a)
			r.Body = io.NopCloser(waiting)
			trace.GotConn = func(info httptrace.GotConnInfo) {
				a.noteConn(info)
				waiting.useConn(a.conn, r.Header)
			}
		}
	}
	return r
}

// noteConn runs in the goroutine that has called the transport, before the request is written.
func (a *attempt) noteConn(info httptrace.GotConnInfo) {
	a.conn = info.Conn.(*conn)
	a.isReused = info.Reused
	a.writtenBefore, a.readBefore = a.conn.written.Load(), a.conn.read.Load()
	a.timer.restart()
}

func (a *attempt) hasWritten() bool { return a.conn != nil && a.conn.written.Load() > a.writtenBefore }

// classify turns an error of the transport into a failure.
func (a *attempt) classify(err error) *failure {
	err = cmp.Or(context.Cause(a.ctx), err)
	kind := broken
	switch {
	case errors.Is(err, errTimeout):
		kind = timedOut
	case a.isClientAtFault():
		f := a.exchange.clientFailure(err)
		if f.kind == abandoned && !a.exchange.hasUnreadBody() && !a.exchange.wantsEvents {
			f.waited = a.waited
		}
		return f
	case errors.Is(err, errClosed):
		kind = abandoned
	case a.conn == nil || a.conn.isRejected.Load():
		kind = unreachable
	case !a.hasWritten():
		kind = unavailable
	}
	return &failure{kind: kind, cause: err.Error()}
}

// isCutByStop reports whether a broken connection is due to a stop of the replica or the ingress. A replica that crashes
// breaks its connections before it leaves the table.
func (a *attempt) isCutByStop() bool {
	cause := context.Cause(a.ctx)
	return errors.Is(cause, errClosed) || cause == nil && a.exchange.proxy.balancer.isRetired(a.replica)
}

func (a *attempt) isClientAtFault() bool {
	return a.exchange.in.Context().Err() != nil || a.flowing != nil && a.flowing.hasFailed.Load()
}

func (a *attempt) acceptResponse() {
	body := a.response.Body
	a.body = responseBody{ReadCloser: body, attempt: a, headAt: time.Since(a.exchange.start)}
	if a.response.StatusCode == http.StatusSwitchingProtocols {
		a.isStream = true
		// The transport has handed the connection over, and no longer watches the context.
		context.AfterFunc(a.ctx, func() { body.Close() })
		t := tunnel{ReadWriteCloser: body.(io.ReadWriteCloser), buffers: &a.exchange.proxy.copyBuffers}
		a.response.Body = t
		if strings.EqualFold(a.response.Header.Get("Upgrade"), "websocket") {
			a.response.Body = webSocket{tunnel: t, attempt: a, sent: make(chan struct{})}
		}
	} else {
		a.isStream = a.hasMediaType(eventStreamType)
		a.response.Body = &a.body
	}
	if a.response.StatusCode == http.StatusNoContent {
		// Django may declare a length here, and HTTP/2 clients take the missing body for a protocol error.
		a.response.Header.Del("Content-Length")
	}
	delta := route.ReplicaCounts{Requests: 1}
	if a.hasServerError() {
		delta.Failed = 1
	}
	a.exchange.proxy.counter.countAttempt(a, a.response.StatusCode, delta)
	a.exchange.proxy.balancer.noteResponse(a)
}

func (a *attempt) hasServerError() bool {
	return a.response.StatusCode >= http.StatusInternalServerError
}

func (a *attempt) hasMediaType(want string) bool {
	mediaType, _, _ := strings.Cut(a.response.Header.Get("Content-Type"), ";")
	return strings.EqualFold(strings.TrimSpace(mediaType), want)
}
