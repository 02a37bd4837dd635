package metrics

import (
	"context"
	"net/http"

	"github.com/supvisors/supvisors/internal/build"
	"github.com/supvisors/supvisors/internal/daemon/base"
)

// Part serves /metrics on the node's ports and on REST listeners with metrics=true. It includes the collectors
// of all parts that were opened before it.
type Part struct{}

// Open implements base.Part.
func (Part) Open(b *base.Base) error {
	cfg := Config{
		Supervisor: b.Supervisor,
		Health:     b.Health,
		More:       b.Metrics(),
		Version:    build.Version,
		Log:        b.Log.Logger,
	}
	if c := b.Cluster; c != nil {
		cfg.Node = c.Node
		cfg.Statistics = c.Statistics
		cfg.Period = b.Config.Supvisors.StatsPeriods[0]
	}
	if r := b.Service.Rollouts; r != nil {
		cfg.Versions = r.LocalVersions
	}
	m := New(cfg)
	b.OnCall(m.ObserveRPC)
	scrape := m.Handler()
	b.HandleAt(base.Login|base.Judges, func(l *base.Listener) (http.Handler, error) {
		if l.Alone && !l.Rest.Metrics {
			return nil, nil
		}
		return scrape, nil
	}, "/metrics")
	return nil
}

// Run implements base.Part.
func (Part) Run(context.Context) {}

// Close implements base.Part.
func (Part) Close() error { return nil }
