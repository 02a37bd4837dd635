package proxy

import (
	"cmp"
	"net/http"
	"slices"
	"time"
)

// retryInterval is the pause after all replicas of the table have refused a request.
const retryInterval = 250 * time.Millisecond

func anyReplica(*replica) bool { return true }

// sendWithRetry sends the request of a client. A GET or HEAD may reach a second replica after a broken connection,
// and one of another version after a 404. No other request reaches more than one.
func (x *exchange) sendWithRetry(out *http.Request) (*attempt, *failure) {
	a, f := x.sendOrWait(out)
	if !x.isRepeatable() {
		return a, f
	}
	var brokenLoad *load
	if f != nil && f.kind == broken {
		first := x.replica
		brokenLoad = first.load
		x.hasUsedRetry = true
		second, secondFailure := x.sendAgain(out, func(r *replica) bool { return r.load != brokenLoad })
		if secondFailure != nil && secondFailure.isUnsent() {
			x.replica = first
			return nil, f
		}
		a, f = second, secondFailure
	}
	if f == nil && a.response.StatusCode == http.StatusNotFound {
		first, now := a.replica, time.Now()
		second, secondFailure := x.sendAgain(out, func(r *replica) bool {
			isHealthyEnough := r.IsHealthy || !first.IsHealthy
			isServing := isHealthyEnough && r.load.isReachable(now) && r.load != brokenLoad
			return r.Version != first.Version && isServing && !r.isSuspected()
		})
		if secondFailure == nil {
			a.end()
			a = second
		}
	}
	return a, f
}

// sendForPeer sends the request to the replica that a peer has chosen. The peer decides whether to retry.
func (x *exchange) sendForPeer(out *http.Request) (*attempt, *failure) {
	return x.sendToBest(out, []*replica{x.replica}, anyReplica)
}

// sendOrWait sends the request to one replica, and waits while none takes it.
func (x *exchange) sendOrWait(out *http.Request) (*attempt, *failure) {
	deadline := time.Now().Add(x.program.RequestTimeout)
	moveDeadline := deadline.Add(maxMoveWait)
	var waited time.Duration
	for {
		routes := x.proxy.balancer.routes.Load()
		location := x.locate(routes)
		if location == nil {
			return nil, &failure{kind: notFound, cause: "the domain was removed"}
		}
		x.program = location.program
		a, f := x.sendToBest(out, location.replicas, anyReplica)
		if f != nil {
			f.waited += waited // The attempt is counted already, so this wait counts against no version.
		}
		pause := time.Until(deadline)
		if x.program.IsMoving {
			pause = time.Until(moveDeadline)
		}
		switch {
		case f == nil || !f.isUnsent() || pause <= 0:
			return a, f
		case x.program.IsDown:
			return nil, &failure{kind: unavailable, cause: "all replicas are stopped or FATAL"}
		case len(location.replicas) > 0:
			pause = min(pause, retryInterval)
		}
		began := time.Now()
		f = x.wait(routes, pause)
		waited += time.Since(began)
		if f != nil {
			f.waited = waited
			return nil, f
		}
		if x.program.IsMoving {
			deadline = deadline.Add(time.Since(began))
		}
	}
}

// wait returns after the pause, or when the routes change.
func (x *exchange) wait(routes *routes, pause time.Duration) *failure {
	id := idOf(x.program)
	if !x.proxy.balancer.beginWait(id) {
		return &failure{kind: unavailable, cause: "too many requests are waiting for a replica"}
	}
	defer x.proxy.balancer.endWait(id)
	select {
	case <-routes.replaced:
	case <-time.After(pause):
	case <-x.in.Context().Done():
		return x.clientFailure(x.in.Context().Err())
	}
	return nil
}

// locate returns the location of the request in routes that may be newer than the request. It returns nil if the app
// no longer has one.
func (x *exchange) locate(routes *routes) *location {
	if l := routes.find(x.resource); l != nil && l.program.App == x.program.App && l.redirectTo == "" {
		return l
	}
	return nil
}

// sendAgain sends the request to one more replica, without waiting for one.
func (x *exchange) sendAgain(out *http.Request, isAllowed func(*replica) bool) (*attempt, *failure) {
	var replicas []*replica
	if l := x.locate(x.proxy.balancer.routes.Load()); l != nil {
		replicas = l.replicas
	}
	return x.sendToBest(out, replicas, isAllowed)
}

// sendToBest tries the allowed replicas in the balancer's order, until the request reaches one. The balancer calls
// isAllowed with its lock held.
func (x *exchange) sendToBest(
	out *http.Request, replicas []*replica, isAllowed func(*replica) bool,
) (*attempt, *failure) {
	var tried []*replica
	var f *failure
	for f == nil || f.isUnsent() {
		a := x.proxy.balancer.begin(x, replicas, func(r *replica) bool {
			return isAllowed(r) && !slices.Contains(tried, r)
		})
		if a == nil {
			break
		}
		x.replica = a.replica
		f = a.send(out)
		if f == nil {
			return a, nil
		}
		a.end()
		tried = append(tried, a.replica)
	}
	return nil, cmp.Or(f, &failure{kind: unavailable, cause: "no replica is serving"})
}
