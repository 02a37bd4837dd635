package pages

import (
	"context"
	"maps"
	"math/rand/v2"
	"slices"
	"sync"
	"time"

	"github.com/supvisors/supvisors/internal/apps/deploy/peercall"
	"github.com/supvisors/supvisors/internal/apps/rollout"
	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/lib/transit"
	"github.com/supvisors/supvisors/internal/process"
)

// This file finds the pages with which the gate compares a new replica: those of its siblings, and its own from before
// a restart or a move.

const (
	// maxAskedSiblings limits the requests for a program whose page is bad everywhere.
	maxAskedSiblings = 5
	// nextSiblingDelay is how long a sibling may be silent before the next one is asked too.
	nextSiblingDelay = time.Second
	// finalPageRetention is how long a node remembers the page of a replica that a command has stopped.
	finalPageRetention = time.Hour
)

// findLocalStatus returns what the cluster knows about a replica of this node, or the zero value.
func findLocalStatus(v *cluster.View, name process.Namespec) cluster.ReplicaStatus {
	if p := v.Process(name); p != nil && p.At(v.Self.Identifier) != nil {
		return p.At(v.Self.Identifier).Replica
	}
	return cluster.ReplicaStatus{}
}

// findSiblings returns the other replicas of a program that serve, except those of the given version.
func findSiblings(v *cluster.View, spec *process.Spec, exceptVersion int) []cluster.ReplicaView {
	p := v.Program(programOf(spec))
	if p == nil {
		return nil
	}
	return slices.DeleteFunc(slices.Concat(p.Replicas, p.Surplus), func(r cluster.ReplicaView) bool {
		isSelf := r.Name == spec.Namespec() && r.Nick == v.Self.Nick
		node := v.Instance(r.Identifier)
		isReachable := node == v.Self || node != nil && node.State == cluster.InstanceRunning
		return isSelf || !isReachable || r.Info == nil || r.Info.State != process.Running || r.Info.Unhealthy != "" ||
			r.Info.Replica.Version == exceptVersion || !p.Data.Admits(r.Nick)
	})
}

// askSiblings returns the first good response of some of the siblings, or nil.
func (o *oldPages) askSiblings(
	ctx context.Context, spec *process.Spec, siblings []cluster.ReplicaView,
) *rollout.PageResponse {
	ctx, cancel := transit.WithTimeout(ctx, pageTimeout)
	defer cancel()
	rand.Shuffle(len(siblings), func(i, j int) { siblings[i], siblings[j] = siblings[j], siblings[i] })
	siblings = siblings[:min(len(siblings), maxAskedSiblings)]
	responses := make(chan *rollout.PageResponse, len(siblings))
	for asked, ended := 0, 0; ended < len(siblings); {
		if asked < len(siblings) {
			r := siblings[asked]
			asked++
			q := pageQuery{Replica: r.Name, Version: r.Info.Replica.Version, Entry: spec.MainEntry(), IsVisit: true}
			go func() { responses <- o.askNode(ctx, r.Nick, q) }()
		}
		select {
		case response := <-responses:
			if response != nil && response.IsGood() {
				return response
			}
			ended++
		case <-time.After(nextSiblingDelay):
		}
	}
	return nil
}

// finalPages remembers the last page of each replica that a restart or a move has stopped on this node.
type finalPages struct {
	mu        sync.Mutex
	byReplica map[process.Namespec]finalPage
}

type finalPage struct {
	response rollout.PageResponse
	at       time.Time
}

// RecordFinalPage requests the page of a replica that is about to get its stop signal, if its successor has to match
// that page.
func (j *Judge) RecordFinalPage(ctx context.Context, name process.Namespec, _ int) {
	p, err := j.deps.Supervisor.Process(name)
	if err != nil || !hasFrontPage(p.Spec) ||
		findLocalStatus(j.deps.Scheduler.View(), name).Succession != cluster.MatchPredecessor {
		return
	}
	// The limit is short, because the user may be restarting a server that hangs.
	ctx, cancel := context.WithTimeout(ctx, rollout.ShortPageWait)
	defer cancel()
	response := visitPage(ctx, j.deps, p.Spec, p.Spec.MainEntry(), oldPageFollowUpTimeout)
	response.Fault = "" // The status can still count against the successor.
	j.final.remember(name, response)
}

func (f *finalPages) remember(name process.Namespec, response rollout.PageResponse) {
	f.mu.Lock()
	defer f.mu.Unlock()
	maps.DeleteFunc(f.byReplica, func(_ process.Namespec, page finalPage) bool { return page.isExpired() })
	f.byReplica[name] = finalPage{response: response, at: time.Now()}
}

func (p finalPage) isExpired() bool { return time.Since(p.at) > finalPageRetention }

// recall serves finalPagePath. It returns nil if the page is not known.
func (f *finalPages) recall(_ context.Context, q pageQuery) *rollout.PageResponse {
	f.mu.Lock()
	defer f.mu.Unlock()
	if page := f.byReplica[q.Replica]; !page.isExpired() {
		return &page.response
	}
	return nil
}

// askFinalPage returns the last page of a replica on the node with the identifier origin, or nil if that is not known.
func (j *Judge) askFinalPage(ctx context.Context, name process.Namespec, origin string) *rollout.PageResponse {
	node := j.deps.Scheduler.View().Instance(origin)
	if node == nil {
		return nil
	}
	ctx, cancel := transit.WithTimeout(ctx, peerTimeout)
	defer cancel()
	q := pageQuery{Replica: name}
	response, err := peercall.Call(ctx, j.deps.Peers, node.Nick, finalPagePath, j.final.recall, q)
	if err != nil {
		return nil
	}
	return response
}
