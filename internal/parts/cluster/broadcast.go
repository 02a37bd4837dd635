package cluster

import (
	"context"
	"encoding/json"
	"reflect"
	"slices"
	"sync"

	"github.com/supvisors/supvisors/internal/api"
	"github.com/supvisors/supvisors/internal/daemon/base"
	"github.com/supvisors/supvisors/internal/supervisor/stats"
)

// broadcast tells the audiences what happens in the cluster, and the statistics of all nodes.
type broadcast struct {
	base *base.Base
	feed *api.Feed
}

// newStatistics measures a node for its broadcast. Nothing is measured yet.
func (b *broadcast) newStatistics(base *base.Base) {
	b.base = base
	cfg, c := base.Config.Supvisors, base.Cluster
	c.Collector = b.base.Workers.Add("Statistics")
	c.Statistics = stats.New(stats.Config{
		Identifier: c.Options.Self,
		Host:       cfg.HostStats,
		Process:    cfg.ProcessStats,
		OnDemand:   true,
		Period:     cfg.CollectingPeriod,
		Periods:    cfg.StatsPeriods,
		Depth:      cfg.StatsHisto,
		Processes:  b.base.Targets,
		Publish:    b.sample,
		Logger:     c.Log.Logger,
		Worker:     c.Collector,
	})
}

// Wants implements api.Audience.
func (b *broadcast) Wants(header string) bool {
	return slices.ContainsFunc(b.base.Audiences, func(a base.Audience) bool { return a.Wants(header) })
}

// Publish implements api.Audience.
func (b *broadcast) Publish(header string, body []byte) {
	for _, a := range b.base.Audiences {
		a.Publish(header, body)
	}
}

// sample passes statistics of this node on to its clients and to the peers that ask for them.
func (b *broadcast) sample(s stats.Sample) {
	header, c := s.Header(), b.base.Cluster
	if !b.Wants(header) && !c.SamplesWanted() {
		return
	}
	body, err := json.Marshal(s)
	if err != nil {
		c.Log.Error("statistics cannot be published", "error", err)
		return
	}
	b.Publish(header, body)
	c.PublishSample(header, body)
}

// run measures and tells until ctx ends.
func (b *broadcast) run(ctx context.Context) {
	c := b.base.Cluster
	var group sync.WaitGroup
	defer group.Wait()
	group.Go(func() { c.Collector.Supervise(ctx, c.Statistics.Run) })
	group.Go(func() { b.feed.Run(ctx, c.Watch(base.ViewQueue)) })
	for b.demand(ctx, true) {
		c.Statistics.Wake()
		peers, stop := context.WithCancel(ctx)
		var following sync.WaitGroup
		following.Go(func() { c.FollowSamples(peers, b.Publish) })
		b.demand(ctx, false)
		stop()
		following.Wait()
	}
}

// demand waits until statistics are listened to, or not any more. It returns false when ctx ends first.
func (b *broadcast) demand(ctx context.Context, wanted bool) bool {
	cases := []reflect.SelectCase{{Dir: reflect.SelectRecv, Chan: reflect.ValueOf(ctx.Done())}}
	for _, a := range b.base.Audiences {
		cases = append(cases, reflect.SelectCase{Dir: reflect.SelectRecv, Chan: reflect.ValueOf(a.Demand())})
	}
	for b.statisticsWanted() != wanted {
		if i, _, _ := reflect.Select(cases); i == 0 {
			return false
		}
	}
	return ctx.Err() == nil
}

func (b *broadcast) statisticsWanted() bool {
	return slices.ContainsFunc(b.base.Audiences, func(a base.Audience) bool {
		return a.Listens("hstats") || a.Listens("pstats")
	})
}
