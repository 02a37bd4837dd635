package dashboard

import (
	"context"
	"errors"

	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/cluster/node"
)

// topology has the operations of a Dashboard that differ between a cluster and a standalone daemon. Its
// implementations are clustered and standalone.
type topology interface {
	// newest returns an up-to-date View, which the dashboard may not have applied yet.
	newest() *cluster.View
	// watchViews returns a channel that receives the Views of the cluster until stop is called. It buffers up to size
	// Views. On a standalone daemon, the channel never receives.
	watchViews(size int) (views <-chan *cluster.View, stop func())
	// waitForView waits until a View satisfies check, and reports whether that happened before ctx was done.
	waitForView(ctx context.Context, check func(*cluster.View) bool) bool
	// predictDrain returns the processes that stop and start when a node is drained or undrained.
	predictDrain(ctx context.Context, r JobRequest) (Forecast, error)
	// predictShutdown returns the processes that stop and start when a node shuts down or restarts. The argument f
	// lists the processes that run on that node.
	predictShutdown(ctx context.Context, f Forecast, ends cluster.WhatIfEnds) Forecast
	// setVersions fills in the release that each of the nodes runs.
	setVersions(nodes []Node)
}

func newTopology(d *Dashboard) topology {
	if d.cfg.Node == nil {
		return standalone{dashboard: d}
	}
	return clustered{node: d.cfg.Node}
}

// clustered is the topology of a node in a cluster.
type clustered struct {
	node *node.Node
}

func (c clustered) newest() *cluster.View { return c.node.View() }

func (c clustered) watchViews(size int) (views <-chan *cluster.View, stop func()) {
	watch := c.node.Watch(size)
	return watch.C, watch.Close
}

func (c clustered) waitForView(ctx context.Context, check func(*cluster.View) bool) bool {
	views, stop := c.watchViews(1)
	defer stop()
	for {
		select {
		case v := <-views:
			if check(v) {
				return true
			}
		case <-ctx.Done():
			return false
		}
	}
}

func (c clustered) predictDrain(ctx context.Context, r JobRequest) (Forecast, error) {
	value, err := c.node.Ask(ctx, cluster.WhatIfDrained{Node: r.Node, On: r.Action == "drain"})
	if err != nil {
		return Forecast{}, err
	}
	return forecastOf(value.([]cluster.Move)), nil
}

func (c clustered) predictShutdown(ctx context.Context, f Forecast, ends cluster.WhatIfEnds) Forecast {
	value, err := c.node.Ask(ctx, ends)
	if err != nil {
		return f
	}
	return forecastOf(value.([]cluster.Move))
}

func (c clustered) setVersions(nodes []Node) {
	if len(nodes) == 0 {
		return
	}
	versions, commits := c.node.Builds()
	for i := range nodes {
		n := &nodes[i]
		n.Version, n.Commit = versions[n.ID], commits[n.ID]
	}
}

// standalone is the topology of a daemon without a cluster. The dashboard builds its Views from the local processes.
type standalone struct {
	dashboard *Dashboard
}

func (s standalone) newest() *cluster.View { return s.dashboard.standaloneView(s.dashboard.current()) }

func (standalone) watchViews(int) (<-chan *cluster.View, func()) { return nil, func() {} }

// waitForView waits only for changes that have been announced. A request for a replica ends with the event of its
// change, a moment before the supervisor shows the new state.
func (s standalone) waitForView(ctx context.Context, check func(*cluster.View) bool) bool {
	if check(s.newest()) {
		return true
	}
	s.dashboard.cfg.Supervisor.AwaitAnnouncedChanges(ctx)
	return check(s.newest())
}

func (standalone) predictDrain(_ context.Context, r JobRequest) (Forecast, error) {
	return Forecast{}, needsClusterNodeError(r)
}

func (standalone) predictShutdown(_ context.Context, f Forecast, ends cluster.WhatIfEnds) Forecast {
	for _, ns := range ends.Autostart {
		f.Starts = append(f.Starts, Place{Process: ns.String(), Node: ends.Node})
	}
	return f
}

func (s standalone) setVersions(nodes []Node) {
	for i := range nodes {
		nodes[i].Version = s.dashboard.cfg.Version
	}
}

func needsClusterNodeError(r JobRequest) error {
	return errors.New(r.Action + " needs a node of a cluster")
}
