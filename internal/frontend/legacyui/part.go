package legacyui

import (
	"context"
	"math"
	"net/http"

	"github.com/supvisors/supvisors/internal/api"
	"github.com/supvisors/supvisors/internal/daemon/base"
	"github.com/supvisors/supvisors/internal/supervisor"
)

// Part serves Supervisor's web pages. In a cluster, it redirects the start page and the URLs of Supvisors'
// pages to the dashboard.
type Part struct {
	deps *Deps

	themeName   string
	themeIcon   string
	themeStyles []string
}

// Open implements base.Part.
func (p *Part) Open() error {
	deps := p.deps
	cfg := Config{
		Table:      deps.Table,
		Processes:  deps.Supervisor.Processes,
		Supervisor: deps.Supervisor,
		View:       deps.Scheduler.View,
		Version:    base.SupervisorVersion,
		Log:        deps.Log.Logger,
	}
	if deps.Cluster != nil {
		cfg.Processes = func() []supervisor.Process { return api.ListedProcesses(deps.Supervisor, deps.Cluster.View()) }
	}
	if o := deps.Config.Supvisors; o != nil {
		cfg.TailLimit = int(min(o.TailLimit, math.MaxInt))
		cfg.Theme = Theme{SoftwareName: o.SoftwareName, SoftwareIcon: o.SoftwareIcon, CSSFiles: o.CSSFiles}
	}
	p.themeName = cfg.Theme.SoftwareName
	p.themeIcon, p.themeStyles = New(cfg).ThemePaths()
	deps.HandleAt(base.Login|base.SelfAuthorizing, func(l *base.Listener) (http.Handler, error) {
		if l.IsRESTOnly {
			return nil, nil
		}
		cfg := cfg
		cfg.GetActions = l.GetActions
		pages := New(cfg)
		if deps.Cluster == nil {
			return pages, nil
		}
		self := deps.Cluster.Options.Self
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
func (*Part) Run(context.Context) {}

// Close implements base.Part.
func (*Part) Close() error { return nil }
