package proxy

import (
	"net/http"
	"time"

	"github.com/supvisors/supvisors/internal/apps/ingress/route"
)

// A failure is the reason why an attempt or a whole exchange has no complete response from a replica.
type failure struct {
	kind failureKind
	// cause is for the daemon's log. Clients never see it.
	cause string
	// waited is how long a replica had had the whole request when the client gave up. For a whole exchange, it
	// includes the wait for a replica.
	waited time.Duration
}

func (f *failure) Error() string { return f.cause }

// The values of failureKind are part of the hop's protocol.
type failureKind string

const (
	// With the next two kinds of failure, the replica has not seen the request.
	unavailable failureKind = "unavailable" // it is stopping, or a limit is reached
	unreachable failureKind = "unreachable" // there is no connection to it

	// With the next two kinds of failure, the replica may have acted on the request.
	broken   failureKind = "broken"
	timedOut failureKind = "timeout"

	// These are no fault of a replica.
	badRequest failureKind = "bad-request"
	notFound   failureKind = "not-found"
	abandoned  failureKind = "abandoned" // the client has given up
)

// isOverdue reports whether the client has waited so long before it gave up that the request counts as failed.
func (f *failure) isOverdue() bool { return f.waited >= route.AbandonedAfter }

func (f *failure) isUnsent() bool { return f.kind == unavailable || f.kind == unreachable }

func (f *failure) status() int {
	switch f.kind {
	case unavailable, unreachable:
		return http.StatusServiceUnavailable
	case timedOut:
		return http.StatusGatewayTimeout
	case badRequest:
		return http.StatusBadRequest
	case notFound:
		return http.StatusNotFound
	case abandoned:
		return route.StatusAbandoned
	default:
		return http.StatusBadGateway
	}
}
