package problems

import (
	"context"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/supvisors/supvisors/internal/api/doctor"
	"github.com/supvisors/supvisors/internal/apps/rollout"
	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/lib/caller"
	"github.com/supvisors/supvisors/internal/state/history"
)

// sources holds what a lister reads of its own node.
type sources struct {
	history    *history.Log
	view       func() *cluster.View
	watchViews func() (views <-chan *cluster.View, stop func())
	checks     []check
	// requiresLogin reports whether the node refuses anonymous callers.
	requiresLogin func() bool
	// viewProblems returns the problems that every node can derive from its view of the cluster. It must not block.
	viewProblems func(now time.Time) []doctor.Problem
	// symptoms returns the symptoms of the local processes, and rollouts the last roll-outs. Either may be nil.
	symptoms func() []doctor.Symptom
	rollouts func() []rollout.Rollout
}

// peers is the rest of the cluster. Its implementations are exchange and noPeers.
type peers interface {
	// summarize returns the findings of the other nodes.
	summarize(ctx context.Context, d depth) summary
	// isWatched reports whether a peer waits for a change of the topic.
	isWatched(topic) bool
	// announce informs the peers that watch the topic, if the last response that they received is outdated.
	announce(ctx context.Context, t topic, now response)
}

// noPeers stands for the peers of a standalone daemon.
type noPeers struct{ history *history.Log }

func (n noPeers) summarize(context.Context, depth) summary { return summary{Merger: n.history.Node()} }
func (noPeers) isWatched(topic) bool                       { return false }
func (noPeers) announce(context.Context, topic, response)  {}

// A lister makes the list of problems on one node.
type lister struct {
	sources
	readers
	ctx     context.Context
	scanner *scanner
	peers   peers
	seen    sightings
	excuses excuseTimer
	loops   peerLoops
	// folded is the last result of programProblems. After maxAge, it may be about earlier incidents.
	folded atomic.Pointer[doctor.List]
	// rounds coalesces the calls of collect for each depth.
	rounds [thorough + 1]flight[round]
}

// A round is the result of one collection.
type round struct {
	list doctor.List
	// summary is the response for other nodes, if this node is the merger.
	summary summary
}

// newLister returns a lister without peers. Its checks and requests use ctx and not the context of a caller, because
// their results serve all callers.
func newLister(ctx context.Context, s sources) *lister {
	l := &lister{
		sources: s,
		ctx:     ctx,
		scanner: newScanner(ctx, s.history, s.checks),
		peers:   noPeers{history: s.history},
	}
	l.scanner.symptoms.run = s.symptoms
	l.excuses.repeatRound = func() { l.awaitRound(ctx, background) }
	l.wakeUp = make(chan struct{}, 1)
	for d := range l.rounds {
		l.rounds[d].run = func() round { return l.collect(ctx, depth(d)) }
	}
	return l
}

// Refresh implements [doctor.Lister].
func (l *lister) Refresh(ctx context.Context) doctor.List { return l.list(ctx, current) }

// Examine is like Refresh, but all nodes run all their checks, however costly.
func (l *lister) Examine(ctx context.Context) doctor.List { return l.list(ctx, thorough) }

func (l *lister) list(ctx context.Context, d depth) doctor.List {
	r, isCurrent := l.awaitRound(ctx, d)
	if !isCurrent {
		r.list = l.lastList()
	}
	return r.list.RedactedFor(caller.From(ctx))
}

func (l *lister) awaitRound(ctx context.Context, d depth) (r round, isCurrent bool) {
	return l.rounds[d].get(ctx, 0, maxAge) // collect has shorter deadlines of its own.
}

// programProblems returns the problems of the view, with one problem for each incident.
func (l *lister) programProblems(s summary) []doctor.Problem {
	facts := doctor.Facts{View: l.view(), Symptoms: s.allSymptoms(), Now: time.Now()}
	if l.rollouts != nil {
		facts.Rollouts = l.rollouts()
	}
	if last := l.folded.Load(); last != nil && time.Since(last.Time) < maxAge {
		facts.Previous = last.Problems
	}
	found := doctor.Fold(l.viewProblems(facts.Now), facts)
	l.folded.Store(&doctor.List{Problems: found, Time: facts.Now})
	return found
}

func (l *lister) makeReport(ctx context.Context, d depth) report {
	r := l.scanner.scan(ctx, d)
	r.Problems = l.excuses.endExcuses(l.ctx, r.Problems)
	r.RequiresLogin = l.requiresLogin()
	return r
}

// collect makes a list. The node's own problems and those of its view never come from the merger, whose knowledge may
// lag behind a command that has just ended on this node.
func (l *lister) collect(ctx context.Context, d depth) round {
	began, self := time.Now(), l.history.Node()
	var own report
	var scanning sync.WaitGroup
	scanning.Go(func() { own = l.makeReport(ctx, d) })
	s := l.peers.summarize(ctx, d)
	scanning.Wait()
	s = s.withReport(self, own)
	l.loops.complete(&s)

	programs := survivePanic(func() []doctor.Problem { return l.programProblems(s) })
	shared := doctor.FoundBy(s.Merger, slices.Concat(programs, s.Nodes))
	// Each node sees a problem begin at a slightly different time. All of them show the merger's.
	for i, p := range shared {
		if since, isKnown := s.Since[p.Key()]; isKnown && !since.Equal(p.Since) {
			shared[i].Since = since
		}
	}
	l.seen.stamp(shared)
	shared = l.excuses.endExcuses(ctx, shared)
	s.Since = l.seen.all()
	list := doctor.List{
		Problems: doctor.Merge(self, slices.Concat(shared, s.Reported)),
		Unknown:  s.Unknown,
		Merger:   s.Merger,
		Time:     began,
	}
	s.setOrigins(self, list.Problems)
	// The findings of intrusive checks would make the published list flicker.
	if d != thorough && ctx.Err() == nil {
		l.publish(list)
	}
	if d != background {
		l.wake()
	}
	return round{list: list, summary: s}
}
