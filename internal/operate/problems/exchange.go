package problems

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"reflect"
	"sync"
	"time"

	"github.com/supvisors/supvisors/internal/api/doctor"
	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/lib/build"
	"github.com/supvisors/supvisors/internal/lib/transit"
)

var errNotMerger = errors.New("this node does not merge the problems of the cluster")

// A network reaches the other nodes by their identifiers.
type network interface {
	send(ctx context.Context, identifier string, q request) (response, error)
	rulesSum() string
	CheckPeer(ctx context.Context, identifier string) error
	Builds() (versions, commits map[string]string)
}

// An exchange requests the problems of other nodes, and serves their requests. A round costs one request to the merger,
// and one from the merger to each node. In the background, a node caches each response until its peer announces a
// change, so the cost stays linear even if every node has a reader.
type exchange struct {
	lister  *lister
	network network
	prober  prober

	mu            sync.Mutex
	cache         map[channel]*cachedResponse
	subscriptions map[channel]subscription
}

// A channel is one topic of one peer.
type channel struct {
	identifier string
	topic      topic
}

// A cachedResponse is the outcome of a request. It has expired while the request is under way.
type cachedResponse struct {
	response response
	err      error
	expires  time.Time
}

// A subscription is the request of a peer to learn when the response that it got is outdated.
type subscription struct {
	// sent is nil while the peer has no response that it considers current.
	sent    *response
	expires time.Time
}

// newExchange connects l to the other nodes.
func newExchange(l *lister, n network) *exchange {
	e := &exchange{
		lister:        l,
		network:       n,
		prober:        prober{ctx: l.ctx, check: n.CheckPeer},
		cache:         map[channel]*cachedResponse{},
		subscriptions: map[channel]subscription{},
	}
	l.peers = e
	return e
}

// findMerger returns the Master, or without one the running node with the smallest nick.
func findMerger(v *cluster.View) *cluster.InstanceView {
	if master := v.Master(); master != nil && master.State == cluster.InstanceRunning {
		return master
	}
	merger := v.Self
	for _, i := range v.Instances {
		if i.State == cluster.InstanceRunning && i.Nick < merger.Nick {
			merger = i
		}
	}
	return merger
}

func isRunning(v *cluster.View, identifier string) bool {
	i := v.Instance(identifier)
	return i != nil && i.State == cluster.InstanceRunning
}

// summarize implements peers.
func (e *exchange) summarize(ctx context.Context, d depth) summary {
	v := e.lister.view()
	e.mu.Lock()
	maps.DeleteFunc(e.cache, func(c channel, _ *cachedResponse) bool { return !isRunning(v, c.identifier) })
	e.mu.Unlock()
	merger := findMerger(v)
	if merger == v.Self {
		return e.gather(ctx, d, true)
	}
	r, err := e.fetch(ctx, merger.Identifier, request{Topic: topicSummary, Depth: d}, d.summaryTimeout())
	if err != nil {
		// If all nodes collected reports in the background, the cost would be quadratic, and each would send the
		// notifications of all others.
		return e.gather(ctx, d, d == thorough)
	}
	e.lister.seen.adopt(r.Summary.Since)
	return r.Summary
}

// gather makes a summary on this node. If withReports is false, all other nodes are unknown.
func (e *exchange) gather(ctx context.Context, d depth, withReports bool) summary {
	v := e.lister.view()
	s := summary{Merger: v.Self.Nick}
	if !v.Self.Availability.IsMember() {
		s.Nodes = doctor.Nodes(v, doctor.Peers{}, time.Now())
		return s
	}
	q := request{Topic: topicReport, Depth: d, Since: e.lister.seen.all()}
	responses := make([]response, len(v.Instances))
	var all sync.WaitGroup
	for n, i := range v.Instances {
		if withReports && i != v.Self && i.State == cluster.InstanceRunning {
			// After an error, the response is empty, which makes the node unknown.
			all.Go(func() { responses[n], _ = e.fetch(ctx, i.Identifier, q, d.reportTimeout()) })
		}
	}
	facts := doctor.Peers{
		Rules:         map[string]string{v.Self.Identifier: e.network.rulesSum()},
		Reached:       e.prober.probeAbsent(ctx, v, d),
		UnknownCommit: build.UnknownCommit,
	}
	facts.Versions, facts.Commits = e.network.Builds()
	all.Wait()
	losses := map[string]doctor.Losses{}
	for n, i := range v.Instances {
		r := responses[n]
		s.Reported = append(s.Reported, r.Report.Problems...)
		s.setSymptoms(i.Nick, r.Report.Symptoms)
		if r.Report.RequiresLogin {
			s.RequireLogin = append(s.RequireLogin, i.Nick)
		}
		if r.Rules != nil {
			facts.Rules[i.Identifier] = *r.Rules
			losses[i.Identifier] = r.Losses
		}
		isMember := i.Availability.IsMember() && i.DownReason.Kind != cluster.WasRevoked
		if isMember && !r.Report.IsComplete {
			s.Unknown = append(s.Unknown, i.Nick)
		}
	}
	now := time.Now()
	s.Nodes = append(doctor.Nodes(v, facts, now), doctor.FlappingNodes(v, losses, now)...)
	return s
}

// fetch returns the response of a peer. Background rounds use the cache.
func (e *exchange) fetch(ctx context.Context, identifier string, q request, timeout time.Duration) (response, error) {
	c := channel{identifier: identifier, topic: q.Topic}
	q.Watch = q.Depth != thorough && e.lister.isListWanted()
	entry := &cachedResponse{}
	e.mu.Lock()
	if cached := e.cache[c]; q.Depth == background && cached != nil && time.Now().Before(cached.expires) {
		defer e.mu.Unlock()
		return cached.response, cached.err
	}
	if q.Watch {
		e.cache[c] = entry // An announcement that overtakes the response removes the entry again.
	}
	e.mu.Unlock()

	ctx, cancel := transit.WithTimeout(ctx, timeout)
	defer cancel()
	r, err := e.network.send(ctx, identifier, q)
	lifetime := maxAge
	if errors.Is(err, errNotMerger) {
		lifetime = 0 // The nodes are about to agree.
		e.lister.wake()
	} else if err != nil {
		lifetime = scanInterval
	}
	e.mu.Lock()
	defer e.mu.Unlock()
	*entry = cachedResponse{response: r, err: err, expires: time.Now().Add(lifetime)}
	return r, err
}

// serve handles a request of the peer with the given identifier.
func (e *exchange) serve(ctx context.Context, identifier string, q request) (r response, err error) {
	l := e.lister
	d := min(max(q.Depth, background), thorough)
	v := l.view()
	switch q.Topic {
	case topicChanged:
		e.mu.Lock()
		defer e.mu.Unlock()
		maps.DeleteFunc(e.cache, func(c channel, _ *cachedResponse) bool { return c.identifier == identifier })
		l.wake()
		return r, nil
	case topicReport:
		if findMerger(v).Identifier == identifier {
			l.seen.adopt(q.Since)
		}
		r = response{Report: l.makeReport(ctx, d), Rules: new(e.network.rulesSum()), Losses: doctor.LossesIn(v)}
	case topicSummary:
		if findMerger(v) != v.Self {
			return r, errNotMerger
		}
		e.subscribe(identifier, q, nil) // The round must know that it is watched.
		result, isCurrent := l.awaitRound(ctx, d)
		if !isCurrent {
			return r, context.DeadlineExceeded
		}
		r.Summary = result.summary
	default:
		return r, fmt.Errorf("unknown topic %q", q.Topic)
	}
	e.subscribe(identifier, q, &r)
	l.wake()
	return r, nil
}

// subscribe notes that a peer watches the topic of its request, if it has asked for that.
func (e *exchange) subscribe(identifier string, q request, sent *response) {
	if !q.Watch || e.lister.view().Instance(identifier) == nil {
		return
	}
	e.mu.Lock()
	defer e.mu.Unlock()
	c := channel{identifier: identifier, topic: q.Topic}
	e.subscriptions[c] = subscription{sent: sent, expires: time.Now().Add(watchLifetime)}
}

// isWatched implements peers.
func (e *exchange) isWatched(t topic) bool {
	e.mu.Lock()
	defer e.mu.Unlock()
	for c, s := range e.subscriptions {
		if time.Now().After(s.expires) {
			delete(e.subscriptions, c)
		} else if c.topic == t {
			return true
		}
	}
	return false
}

// announce implements peers. It does not wait for the peers, and sends at most one request per request received.
func (e *exchange) announce(ctx context.Context, t topic, now response) {
	if t == topicReport {
		now.Rules = new(e.network.rulesSum())
		now.Losses = doctor.LossesIn(e.lister.view())
	}
	e.mu.Lock()
	defer e.mu.Unlock()
	for c, s := range e.subscriptions {
		if c.topic != t || s.sent == nil || reflect.DeepEqual(*s.sent, now) {
			continue
		}
		e.subscriptions[c] = subscription{expires: s.expires}
		go func() {
			ctx, cancel := transit.WithTimeout(ctx, background.reportTimeout())
			defer cancel()
			// If the request fails, the peer's cache still expires after maxAge.
			_, _ = e.network.send(ctx, c.identifier, request{Topic: topicChanged})
		}()
	}
}
