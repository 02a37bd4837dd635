package proxy

import (
	"fmt"
	"io"
	"net/http"
	"sync/atomic"
	"time"

	"github.com/supvisors/supvisors/internal/apps/ingress/route"
)

// A responseBody counts a request as served or failed, because a response can still break or stall after its headers.
// Only the time spent in Read counts against the replica, so a slow client causes no failure.
type responseBody struct {
	io.ReadCloser
	attempt *attempt
	// headAt is the time from the start of the exchange to the arrival of the response headers.
	headAt time.Duration
	// hasResumed is true if data has arrived noticeably later than the head, as in a stream or a long download.
	hasResumed bool
	// readAt is the time from the start of the exchange to the start of the current Read, plus 1 ns so that 0 can mean
	// that no Read is in progress.
	readAt    atomic.Int64
	isCounted atomic.Bool
}

func (b *responseBody) Read(p []byte) (int, error) {
	x := b.attempt.exchange
	began := time.Since(x.start)
	b.readAt.Store(int64(began) + 1)
	n, err := b.ReadCloser.Read(p)
	b.readAt.Store(0)
	x.bytes += int64(n)
	switch {
	case err == io.EOF:
		b.countComplete()
		b.attempt.end() // The replica is free before the client has the last byte, and can send its next request.
	case err != nil:
		b.countIncomplete(err, time.Since(x.start)-began)
	case !b.hasResumed:
		b.hasResumed = time.Since(x.start)-b.headAt >= noticeableWait
	}
	return n, err
}

func (b *responseBody) hasLength() bool { return b.attempt.response.ContentLength > 0 }

// silence returns how long Read has been waiting for a body of declared length. Any goroutine may call it.
func (b *responseBody) silence() time.Duration {
	x, readAt := b.attempt.exchange, b.readAt.Load()
	if readAt == 0 || !b.hasLength() || b.isCounted.Load() || x.hasUnreadBody() {
		return 0
	}
	return time.Since(x.start) - time.Duration(readAt-1)
}

func (b *responseBody) countComplete() {
	switch status := b.attempt.response.StatusCode; {
	case status == http.StatusBadRequest:
		b.count(nil, route.ReplicaCounts{Doubtful: 1})
	case status >= http.StatusMultipleChoices && status != http.StatusNotModified:
		b.count(nil, route.ReplicaCounts{Served: 1, Pageless: 1})
	default:
		b.count(nil, route.ReplicaCounts{Served: 1})
	}
}

// countIncomplete counts a response whose last Read has failed after the given wait.
func (b *responseBody) countIncomplete(err error, waited time.Duration) {
	a, x := b.attempt, b.attempt.exchange
	left := &failure{kind: abandoned, waited: waited}
	isHalfPage := x.bytes > 0 && a.hasMediaType("text/html")
	switch {
	case a.isCutByStop():
		b.countByStatus()
	case !a.isClientAtFault():
		b.count(b.newFailure(broken, "the response broke off: "+err.Error()), route.ReplicaCounts{Failed: 1})
	case waited < noticeableWait || b.hasResumed || x.wantsEvents || x.hasUnreadBody():
		b.countByStatus()
	case left.isOverdue() && (b.hasLength() || isHalfPage):
		b.count(left, route.ReplicaCounts{Failed: 1, Abandoned: 1})
	default: // A response that hangs looks like a long poll or an idle stream.
		b.count(nil, route.ReplicaCounts{Doubtful: 1})
	}
}

// countTimeout counts the request as failed, but leaves it open: a response that has begun has no time limit.
func (b *responseBody) countTimeout() {
	f := b.newFailure(timedOut, "the response has stalled for request_timeout")
	b.count(f, route.ReplicaCounts{Failed: 1, Timeouts: 1})
}

// countByStatus counts a request whose body says nothing about the replica.
func (b *responseBody) countByStatus() { b.count(nil, route.ReplicaCounts{}) }

func (b *responseBody) newFailure(kind failureKind, cause string) *failure {
	r := b.attempt.replica
	return &failure{kind: kind, cause: fmt.Sprintf("%s on %s: %s", r.Name, r.Node, cause)}
}

// count records the result for the program, and adds delta to the replica's counts. Only the first call has an effect.
func (b *responseBody) count(f *failure, delta route.ReplicaCounts) {
	if b.isCounted.Swap(true) {
		return
	}
	x, status := b.attempt.exchange, b.attempt.response.StatusCode
	if f != nil {
		status = f.status()
	}
	if delta != (route.ReplicaCounts{}) {
		x.proxy.counter.countAttempt(b.attempt, status, delta)
	}
	if !x.isHop {
		x.proxy.counter.countResult(x, f)
	}
}
