package clustering

import (
	"context"
	"encoding/json"
	"reflect"
	"slices"
	"sync"

	"github.com/supvisors/supvisors/internal/api/supvisors"
	"github.com/supvisors/supvisors/internal/daemon/base"
	"github.com/supvisors/supvisors/internal/daemon/clusternode"
	"github.com/supvisors/supvisors/internal/supervisor/stats"
)

// broadcast publishes cluster events and the statistics of all nodes to the registered subscribers.
type broadcast struct {
	deps *resources
	feed *supvisors.Feed
}

// initStatistics creates the statistics collector of this node. The collector does not start until run is
// called.
func (b *broadcast) initStatistics(deps *resources) {
	b.deps = deps
	cfg, c := deps.Config.Supvisors, deps.Cluster
	c.Collector = b.deps.Workers.Add("Statistics")
	c.Statistics = stats.New(stats.Config{
		Identifier: c.Options.Self,
		Host:       cfg.HostStats,
		Process:    cfg.ProcessStats,
		OnDemand:   true,
		Period:     cfg.CollectingPeriod,
		Periods:    cfg.StatsPeriods,
		Depth:      cfg.StatsHisto,
		Processes:  func() []stats.Target { return base.StatsTargets(b.deps.Supervisor) },
		Publish:    b.publishSample,
		Logger:     c.Log.Logger,
		Worker:     c.Collector,
	})
}

// Wants implements supvisors.Subscribers.
func (b *broadcast) Wants(header string) bool {
	return slices.ContainsFunc(b.deps.Subscribers(), func(a base.Subscriber) bool { return a.Wants(header) })
}

// Publish implements supvisors.Subscribers.
func (b *broadcast) Publish(header string, body []byte) {
	for _, a := range b.deps.Subscribers() {
		a.Publish(header, body)
	}
}

// publishSample sends a statistics sample of this node to local subscribers and to the peers that requested it.
func (b *broadcast) publishSample(s stats.Sample) {
	header, c := s.Header(), b.deps.Cluster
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

// run publishes events until ctx is done. It follows the statistics of peers only while a client subscribes to
// them.
func (b *broadcast) run(ctx context.Context) {
	c := b.deps.Cluster
	var group sync.WaitGroup
	defer group.Wait()
	group.Go(func() { c.Collector.Supervise(ctx, c.Statistics.Run) })
	group.Go(func() { b.feed.Run(ctx, c.Watch(clusternode.ViewQueue)) })
	for b.awaitDemand(ctx, true) {
		c.Statistics.Wake()
		peers, stop := context.WithCancel(ctx)
		var following sync.WaitGroup
		following.Go(func() { c.FollowSamples(peers, b.Publish) })
		b.awaitDemand(ctx, false)
		stop()
		following.Wait()
	}
}

// awaitDemand waits until statisticsWanted equals wanted. It returns false if ctx is done first.
func (b *broadcast) awaitDemand(ctx context.Context, wanted bool) bool {
	cases := []reflect.SelectCase{{Dir: reflect.SelectRecv, Chan: reflect.ValueOf(ctx.Done())}}
	for _, a := range b.deps.Subscribers() {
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
	return slices.ContainsFunc(b.deps.Subscribers(), func(a base.Subscriber) bool {
		return a.Listens("hstats") || a.Listens("pstats")
	})
}
