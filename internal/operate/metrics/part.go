package metrics

import (
	"context"
	"net/http"

	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/daemon/base"
	"github.com/supvisors/supvisors/internal/lib/build"
)

// Part serves /metrics on the node's ports and on REST listeners with metrics=true. It includes the collectors
// of all parts that were opened before it.
type Part struct {
	deps *Deps
}

// Open implements base.Part.
func (p *Part) Open() error {
	deps := p.deps
	cfg := Config{
		Supervisor: deps.Supervisor,
		Health:     deps.Health,
		Programs:   func() []*cluster.ProgramView { return deps.Scheduler.View().Programs },
		Problems:   deps.ProblemList,
		More:       deps.Metrics(),
		Version:    build.Version,
		Log:        deps.Log.Logger,
	}
	if c := deps.Cluster; c != nil {
		cfg.Node = c.Node
		cfg.Statistics = c.Statistics
		cfg.Period = deps.Config.Supvisors.StatsPeriods[0]
	}
	cfg.Versions = deps.Versions
	cfg.Credentials = deps.Credentials
	cfg.CertificateExpiries = deps.CertificateExpiries
	cfg.CopyAges = deps.CopyAges
	cfg.Requests = deps.Requests
	m := New(cfg)
	deps.OnCall(m.ObserveRPC)
	scrape := m.Handler()
	deps.HandleAt(base.Login|base.SelfAuthorizing, func(l *base.Listener) (http.Handler, error) {
		if l.IsRESTOnly && !l.Rest.Metrics {
			return nil, nil
		}
		return scrape, nil
	}, "/metrics")
	return nil
}

// Run implements base.Part.
func (*Part) Run(context.Context) {}

// Close implements base.Part.
func (*Part) Close() error { return nil }
