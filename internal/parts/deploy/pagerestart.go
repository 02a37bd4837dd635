package deploy

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/cluster/rollout"
	"github.com/supvisors/supvisors/internal/process"
)

// A restart applies changed secrets, so it can break a page as a deploy can. Outside a deploy, a failing page does not
// make a start fail. The restart therefore only compares the pages, and warns the user.

// restartPagePause is the time between two requests to a restarted replica that responds badly.
const restartPagePause = 250 * time.Millisecond

// pageSeries holds the responses of one replica for each program.
type pageSeries map[process.Namespec]rollout.PageSeries

// WatchPages implements api.Rollouts.
func (p *Part) WatchPages(
	ctx context.Context, programs []process.Namespec,
) func(context.Context, []cluster.ReplicaOutcome) map[process.Namespec]string {
	view := p.deps.Scheduler.View()
	replicas := map[process.Namespec][]cluster.ReplicaView{}
	for _, name := range programs {
		if program := view.Program(name); program != nil && program.Options.HasDomain {
			replicas[name] = program.Replicas
		}
	}
	// The limit is short, because the user may be restarting a server that hangs.
	before := searchPages(ctx, rollout.ShortPageWait, replicas, p.probeGoodPage)
	return func(ctx context.Context, outcomes []cluster.ReplicaOutcome) map[process.Namespec]string {
		return p.warnOfBrokenPages(ctx, before, outcomes)
	}
}

// warnOfBrokenPages returns a warning for each program whose page worked before, and fails on a restarted replica.
func (p *Part) warnOfBrokenPages(
	ctx context.Context, before pageSeries, outcomes []cluster.ReplicaOutcome,
) map[process.Namespec]string {
	restarted := map[process.Namespec][]cluster.ReplicaView{}
	for _, o := range outcomes {
		if _, wasGood := before[o.Program]; wasGood && o.Err == nil {
			restarted[o.Program] = append(restarted[o.Program], o.ReplicaView)
		}
	}
	warnings := map[process.Namespec]string{}
	for name, after := range searchPages(ctx, pageTimeout+peerTimeout, restarted, p.probeBadPage) {
		warnings[name] = fmt.Sprintf("the page of %s gives %s since the restart (before: %s). Unless the program is "+
			"still starting, see supervisorctl logs %[1]s; if a secret is wrong, correct it and restart again",
			name, after.Last, before[name].Last)
	}
	return warnings
}

// A pageProbe requests the page of a replica, and reports whether the responses are those that it looks for.
type pageProbe func(context.Context, cluster.ReplicaView) (_ rollout.PageSeries, isMatch bool)

// probeGoodPage matches a replica that responds well.
func (p *Part) probeGoodPage(ctx context.Context, r cluster.ReplicaView) (series rollout.PageSeries, isMatch bool) {
	response := p.askReplica(ctx, r)
	if response == nil {
		return series, false
	}
	return series.With(*response), response.IsGood()
}

// probeBadPage matches a replica whose responses are all bad. It repeats the request until a response is good, enough
// have failed to reject a deploy, or the replica can no longer be asked.
func (p *Part) probeBadPage(ctx context.Context, r cluster.ReplicaView) (series rollout.PageSeries, isMatch bool) {
	for response := p.askReplica(ctx, r); response != nil; response = p.askReplica(ctx, r) {
		series = series.With(*response)
		if !series.IsBad() || series.Fails() {
			break
		}
		select {
		case <-time.After(restartPagePause):
		case <-ctx.Done():
		}
	}
	return series, series.IsBad()
}

func (p *Part) askReplica(ctx context.Context, r cluster.ReplicaView) *rollout.PageResponse {
	return p.oldPages.askNode(ctx, r.Nick, pageQuery{Replica: r.Name, Version: r.Info.Replica.Version})
}

// searchPages probes the replicas of all programs concurrently, and returns a match for each program that has one.
func searchPages(
	ctx context.Context, limit time.Duration, replicas map[process.Namespec][]cluster.ReplicaView, probe pageProbe,
) pageSeries {
	found := pageSeries{}
	var mu sync.Mutex
	var all sync.WaitGroup
	for program, list := range replicas {
		ctx, cancel := context.WithTimeout(ctx, limit)
		defer cancel()
		for _, r := range sampleByNode(list) {
			all.Go(func() {
				if series, isMatch := probe(ctx, r); isMatch {
					cancel()
					mu.Lock()
					defer mu.Unlock()
					found[program] = series
				}
			})
		}
	}
	all.Wait()
	return found
}

// sampleByNode returns one serving replica of each node, so that a large program gets no burst of requests.
func sampleByNode(replicas []cluster.ReplicaView) []cluster.ReplicaView {
	byNick := map[string]cluster.ReplicaView{}
	for _, r := range replicas {
		if r.Progress == cluster.ReplicaReady && r.Info != nil && !r.IsUnhealthy() {
			byNick[r.Nick] = r
		}
	}
	return slices.Collect(maps.Values(byNick))
}
