package legacyui

import (
	"context"
	"math"
	"net/http"

	"github.com/supvisors/supvisors/internal/daemon/base"
)

// Part serves Supervisor's web pages. In a cluster, it redirects the start page and the URLs of Supvisors'
// pages to the dashboard.
type Part struct{}

// Open implements base.Part.
func (Part) Open(b *base.Base) error {
	cfg := Config{
		Table:     b.Table,
		Processes: b.Supervisor.Processes,
		Version:   b.Service.SupervisorVersion,
		Log:       b.Log.Logger,
	}
	if o := b.Config.Supvisors; o != nil {
		cfg.TailLimit = int(min(o.TailLimit, math.MaxInt))
		cfg.Look = Look{SoftwareName: o.SoftwareName, SoftwareIcon: o.SoftwareIcon, CSSFiles: o.CSSFiles}
	}
	b.Look.Name = cfg.Look.SoftwareName
	b.Look.Icon, b.Look.Styles = New(cfg).Looks()
	b.HandleAt(base.Login|base.Judges, func(l *base.Listener) (http.Handler, error) {
		if l.Alone {
			return nil, nil
		}
		cfg := cfg
		cfg.GetActions = l.GetActions
		pages := New(cfg)
		if b.Cluster == nil {
			return pages, nil
		}
		self := b.Cluster.Options.Self
		return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			if to := redirectTarget(r, self); to != "" {
				w.Header().Set("Location", to) // relative, because a proxy may add a path prefix
				w.WriteHeader(http.StatusFound)
				return
			}
			pages.ServeHTTP(w, r)
		}), nil
	}, "*")
	return nil
}

// Run implements base.Part.
func (Part) Run(context.Context) {}

// Close implements base.Part.
func (Part) Close() error { return nil }
