package ingress

import (
	"context"
	"time"

	"github.com/supvisors/supvisors/internal/apps/ingress/launch"
	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/daemon/statedir"
	"github.com/supvisors/supvisors/internal/supervisor"
)

// updateTimeout is how long the update command waits for a change of [ingress].
const updateTimeout = 15 * time.Second

// openProcess takes over the ingress of the previous daemon, and makes the update command apply [ingress].
func (p *Part) openProcess() {
	deps := p.deps
	cfg := launch.Config{
		Spawner:  deps.Children,
		Log:      deps.Log.Logger,
		Options:  deps.Supervisor.Loaded().Ingress,
		OnCounts: p.recordCounts,
	}
	if deps.IsExclusive && statedir.IsAvailable(deps.Config) {
		cfg.Dir = deps.State.Path("")
	}
	p.process = launch.Open(cfg)
	deps.OnReread(func(cfg *config.Config) { p.process.SetOptions(cfg.Ingress) })
	deps.AddRereadWait(func() {
		ctx, cancel := context.WithTimeout(context.Background(), updateTimeout)
		defer cancel()
		_ = p.process.Sync(ctx) // The client learns of a failure from AppliedOptions.
	})
	if deps.Port != nil {
		go p.process.ServeHops(deps.Port.Hops) // It ends when the port closes.
	}
}

// AppliedOptions provides api.Deps.AppliedIngress.
func (p *Part) AppliedOptions() (options config.Ingress, obstacle string) {
	return p.process.AppliedOptions()
}

// TryPorts returns an error that names the port and its option if this node cannot open a port of [ingress].
func (p *Part) TryPorts(ctx context.Context) error { return p.process.TryPorts(ctx) }

// Finish implements base.Finisher. It closes the ports, and waits for the open requests.
func (p *Part) Finish(ctx context.Context) { p.process.Shutdown(ctx) }

// closeProcess leaves the ingress to the next daemon, except at a shutdown, which may have overridden a reload.
func (p *Part) closeProcess() {
	if p.process == nil {
		return
	}
	if p.deps.Supervisor.State() == supervisor.Shutdown {
		p.process.Shutdown(context.Background())
	}
	p.process.Close()
}
