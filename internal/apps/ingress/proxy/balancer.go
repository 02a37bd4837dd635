package proxy

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"sync"
	"sync/atomic"
	"time"
)

// These are the reasons for which the balancer cancels an attempt.
var (
	errNodeLost   = errors.New("the node is lost")
	errNodeSilent = errors.New("the node does not respond")
	errStopping   = errors.New("the replica is stopping")
	errClosed     = errors.New("the ingress is closing")
)

// The balancer chooses replicas, and knows which attempts are open at each.
type balancer struct {
	routes atomic.Pointer[routes]

	mu       sync.Mutex // also guards all loads
	attempts map[*attempt]phase
	waiting  map[programID]int
	turn     uint64
}

type phase int

const (
	awaitingResponse phase = iota
	responding
	streaming
)

// load is what this ingress knows about a replica beyond the table.
type load struct {
	open             int // attempts, without streams
	lastTurn         uint64
	unreachableUntil time.Time
	noReuseUntil     time.Time
	// isRetired is true once the replica is being drained or has left the table. It then gets no more attempts.
	isRetired bool
	// idle, if not nil, is closed when open falls to zero.
	idle chan struct{}
}

func (l *load) endRequest() {
	l.open--
	if l.open == 0 && l.idle != nil {
		close(l.idle)
	}
}

func (b *balancer) init() {
	b.routes.Store(&routes{replaced: make(chan struct{})})
	b.attempts = map[*attempt]phase{}
	b.waiting = map[programID]int{}
}

func (b *balancer) setRoutes(next *routes) {
	b.mu.Lock()
	defer b.mu.Unlock()
	previous := b.routes.Swap(next)
	for id, l := range previous.loads {
		if next.loads[id] != l {
			l.isRetired = true
		}
	}
	for a := range b.attempts {
		switch peer := next.peers[a.replica.Node]; {
		case a.replica.isLocal(), peer == nil:
		case peer.IsLost:
			a.cancel(errNodeLost)
		case peer.IsSuspected && a.isMovable && hasGoodReplica(a.exchange.locate(next)):
			a.cancel(errNodeSilent)
		}
	}
	close(previous.replaced)
}

// hasGoodReplica reports whether a location, which may be nil, has a replica that is likely to respond. The caller must
// hold the balancer's lock.
func hasGoodReplica(l *location) bool {
	return l != nil && slices.ContainsFunc(l.replicas, func(r *replica) bool {
		return r.IsHealthy && !r.isSuspected() && !r.load.isRetired && r.load.isReachable(time.Now())
	})
}

// pin keeps an attempt at its replica from now on, even if the node falls silent.
func (b *balancer) pin(a *attempt) {
	b.mu.Lock()
	defer b.mu.Unlock()
	a.isMovable = false
}

// begin opens an attempt at the best of the replicas that are allowed. It returns nil if there is none.
func (b *balancer) begin(x *exchange, replicas []*replica, isAllowed func(*replica) bool) *attempt {
	now := time.Now()
	b.mu.Lock()
	defer b.mu.Unlock()
	var best *replica
	for _, r := range replicas {
		if r.load.isRetired || !isAllowed(r) {
			continue
		}
		if best == nil || compareReplicas(r, best, now) < 0 {
			best = r
		}
	}
	if best == nil {
		return nil
	}
	b.turn++
	best.load.lastTurn = b.turn
	best.load.open++
	a := newAttempt(x, best)
	// A replica may close a keep-alive connection just as a request is sent, and the ingress cannot tell whether the
	// replica has processed that request. So only repeatable requests reuse connections to local replicas. Connections
	// to another node's ingress are safe to reuse, because that ingress announces when it closes them.
	mayReuseLocally := x.isRepeatable() && !now.Before(best.load.noReuseUntil)
	a.mayReuse = !best.isLocal() || mayReuseLocally
	a.isLastChoice = best.isSuspected() || !best.load.isReachable(now)
	a.isMovable = !best.isLocal() && x.isRepeatable() && !x.hasUsedRetry
	b.attempts[a] = awaitingResponse
	return a
}

// compareReplicas orders replicas from the first choice to the last.
func compareReplicas(a, b *replica, now time.Time) int {
	return cmp.Or(
		trueFirst(!a.isSuspected(), !b.isSuspected()),
		trueFirst(a.load.isReachable(now), b.load.isReachable(now)),
		trueFirst(a.IsHealthy, b.IsHealthy),
		cmp.Compare(a.load.open, b.load.open),
		cmp.Compare(a.load.lastTurn, b.load.lastTurn),
	)
}

func (l *load) isReachable(now time.Time) bool { return !now.Before(l.unreachableUntil) }

func trueFirst(a, b bool) int {
	switch {
	case a == b:
		return 0
	case a:
		return -1
	}
	return 1
}

// noteResponse records that the head of the response has arrived.
func (b *balancer) noteResponse(a *attempt) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if a.isStream {
		b.attempts[a] = streaming
		a.replica.load.endRequest()
	} else {
		b.attempts[a] = responding
	}
}

func (b *balancer) isRetired(r *replica) bool {
	b.mu.Lock()
	defer b.mu.Unlock()
	return r.load.isRetired
}

func (b *balancer) noteUnreachable(r *replica) {
	b.mu.Lock()
	defer b.mu.Unlock()
	r.load.unreachableUntil = time.Now().Add(unreachablePeriod)
}

func (b *balancer) noteClosedConn(r *replica) {
	b.mu.Lock()
	defer b.mu.Unlock()
	r.load.noReuseUntil = time.Now().Add(noReusePeriod)
}

func (b *balancer) end(a *attempt) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if phase, isOpen := b.attempts[a]; isOpen && phase != streaming {
		a.replica.load.endRequest()
	}
	delete(b.attempts, a)
}

// beginWait takes one of a program's places for waiting requests, and reports whether one was free.
func (b *balancer) beginWait(id programID) bool {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.waiting[id] == maxWaiting {
		return false
	}
	b.waiting[id]++
	return true
}

func (b *balancer) endWait(id programID) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.waiting[id]--
	if b.waiting[id] == 0 {
		delete(b.waiting, id)
	}
}

func (b *balancer) drain(ctx context.Context, name string) {
	loads := b.retire(name)
	for _, idle := range loads {
		select {
		case <-idle:
		case <-ctx.Done():
		}
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	for a, phase := range b.attempts {
		if phase == streaming && loads[a.replica.load] != nil {
			a.cancel(errStopping)
		}
	}
}

// retire takes a local replica out of service. It returns the loads that still have attempts, with their idle
// channels. There can be several, if the replica has left the table and returned.
func (b *balancer) retire(name string) map[*load]<-chan struct{} {
	b.mu.Lock()
	defer b.mu.Unlock()
	if r := b.routes.Load().local[name]; r != nil {
		r.load.isRetired = true
	}
	loads := map[*load]<-chan struct{}{}
	for a := range b.attempts {
		if !a.replica.isLocal() || a.replica.Name != name {
			continue
		}
		l := a.replica.load
		if l.idle == nil {
			l.idle = make(chan struct{})
			if l.open == 0 {
				close(l.idle)
			}
		}
		loads[l] = l.idle
	}
	return loads
}

func (b *balancer) cancelAll() {
	b.mu.Lock()
	defer b.mu.Unlock()
	for a := range b.attempts {
		a.cancel(errClosed)
	}
}

// findAttempts returns the attempts in a phase, without those for streams of events. The caller may read only the
// fields that no longer change.
func (b *balancer) findAttempts(wanted phase) (attempts []*attempt) {
	b.mu.Lock()
	defer b.mu.Unlock()
	for a, phase := range b.attempts {
		if phase == wanted && !a.exchange.wantsEvents {
			attempts = append(attempts, a)
		}
	}
	return attempts
}
