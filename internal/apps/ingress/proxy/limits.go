package proxy

import (
	"sync"
	"time"
)

const (
	// maxWaiting limits the requests that wait for a replica of one program.
	maxWaiting = 1000
	// maxMoveWait limits the time by which a move of its app prolongs the wait of a request.
	maxMoveWait = 10 * time.Minute
	// maxBufferedBody is the size of the largest body that is read before a replica is chosen, and maxBufferedBytes
	// limits the sum of these bodies.
	maxBufferedBody  = 1 << 20
	maxBufferedBytes = 64 << 20
	// firstUndeclaredBuffer is the initial buffer size for a body of unknown length. These bytes do not count against
	// maxBufferedBytes, so that typical forms get a Content-Length even during a flood. Streaming the body would need a
	// larger buffer.
	firstUndeclaredBuffer = 16 << 10
	// A body without a declared length flows through if it pauses for maxUndeclaredPause, or has not ended after
	// maxUndeclaredWait. Its client may be waiting for the response.
	maxUndeclaredPause = time.Second
	maxUndeclaredWait  = 3 * time.Second

	maxResponseHead = 256 << 10

	// connectTimeout includes the TLS handshake of a hop, for which a slow link extends it.
	connectTimeout = 2 * time.Second
	// unreachablePeriod is how long a replica is the last choice after a connection to it has failed.
	unreachablePeriod = 5 * time.Second
	// idleTimeout is shorter than the keep-alive time of common servers, so that none of them closes a connection
	// just when a request is sent on it.
	idleTimeout = time.Second
	// noReusePeriod is how long the ingress stops reusing connections to a replica that has closed a keep-alive
	// connection instead of responding.
	noReusePeriod = time.Minute
	// maxIdleConns applies to each replica and each peer.
	maxIdleConns = 256
)

// A quota divides a limited resource among apps. Any app may use the first seven eighths. The rest is reserved for
// apps that have less than an equal share, so that a flood for one app does not starve the others.
type quota struct {
	limit int64

	mu    sync.Mutex
	total int64
	byApp map[string]int64
}

// acquire takes n units for one of appCount apps, and reports whether it got them.
func (q *quota) acquire(app string, n int64, appCount int) bool {
	q.mu.Lock()
	defer q.mu.Unlock()
	needsReserve := q.total+n > q.limit-q.limit/8
	hasItsShare := q.byApp[app] >= q.limit/int64(appCount)
	if q.total+n > q.limit || needsReserve && hasItsShare {
		return false
	}
	if q.byApp == nil {
		q.byApp = map[string]int64{}
	}
	q.total += n
	q.byApp[app] += n
	return true
}

func (q *quota) release(app string, n int64) {
	q.mu.Lock()
	defer q.mu.Unlock()
	q.total -= n
	q.byApp[app] -= n
	if q.byApp[app] == 0 {
		delete(q.byApp, app)
	}
}
