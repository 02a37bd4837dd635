package clustering

import (
	"context"
	"encoding/json"
	"sync"

	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/cluster/node"
	"github.com/supvisors/supvisors/internal/daemon/base"
	"github.com/supvisors/supvisors/internal/daemon/clusternode"
	"github.com/supvisors/supvisors/internal/supervisor"
	"github.com/supvisors/supvisors/internal/supervisor/event"
	"github.com/supvisors/supvisors/rules"
)

// StandalonePart is the part that schedules the replicas of a daemon without a cluster. It runs the cluster core with
// a single node.
type StandalonePart struct {
	base.Idle
	*sharedState
	node *node.Node
}

// NewStandalone returns the part that takes the place of NewNode and NewMembership if the plan has no cluster.
func NewStandalone(plan *PlanPart, manager *supervisor.Supervisor) *StandalonePart {
	plan.deps.Supervisor = manager
	return &StandalonePart{sharedState: plan.sharedState}
}

// Scheduler returns the scheduler of the daemon's replicas.
func (p *StandalonePart) Scheduler() clusternode.Scheduler { return p.node }

// Open implements base.Part.
func (p *StandalonePart) Open() (err error) {
	deps := p.deps
	name := clusternode.NodeName(deps.Config, nil)
	p.node, err = node.New(node.Config{
		Core: cluster.Config{
			Self:         name,
			Instances:    []cluster.Identity{{Identifier: name, Nick: name}},
			Sync:         cluster.SyncOptions{rules.SyncStrict: true},
			Settings:     deps.loadSettings(),
			IsStandalone: true,

			HoldsStopOfAll: deps.Supervisor.HoldsStopOfAll(),
			FollowsKill:    deps.ChildRecords.FollowsKill(),
		},
		Saved:        p.saved,
		Local:        p.local,
		Replicas:     deps.Supervisor,
		Started:      deps.Started,
		SaveSettings: deps.saveSettings,
		SaveTerm:     func(uint64) error { return nil }, // No other node compares terms with this one.
		Shutdown:     p.endDaemon,
		Logger:       deps.Log.Logger,
	})
	if err != nil {
		return err
	}
	p.local.attach(p.node)
	deps.OnChange(p.announceShutdown)
	return nil
}

// announceShutdown keeps the core from starting the replicas again that a shutdown or a reload stops.
func (p *StandalonePart) announceShutdown(ev event.Event) {
	if _, ok := ev.(event.SupervisorStopping); ok {
		manager := p.deps.Supervisor
		p.node.AnnounceShutdown(manager.State() == supervisor.Restarting, manager.EndedBy())
	}
}

// Run implements base.Part.
func (p *StandalonePart) Run(ctx context.Context) {
	var work sync.WaitGroup
	defer work.Wait()
	work.Go(func() { p.local.watchDependencies(ctx, p.node) })
	p.node.Run(ctx)
}

// Yielder returns the part that stops the scheduler for an upgrade in place. It must open after the HTTP server, so that
// no request finds the scheduler stopped.
func (p *StandalonePart) Yielder() base.Yielder { return standaloneYielder{part: p} }

type standaloneYielder struct {
	base.Idle
	part *StandalonePart
}

// Open implements base.Part.
func (standaloneYielder) Open() error { return nil }

// Yield implements base.Yielder.
func (y standaloneYielder) Yield(ctx context.Context) {
	p := y.part
	defer p.local.detach()
	p.saved = nil
	if p.node.IsDormant() {
		return
	}
	saved, err := p.node.Freeze(ctx)
	if err != nil {
		// The new binary then continues from the processes and the settings file.
		p.deps.Log.Error("upgrade: " + err.Error())
		return
	}
	p.saved = &saved
}

// FrozenAs implements base.Freezer.
func (p *StandalonePart) FrozenAs() string { return "scheduler" }

// Freeze implements base.Freezer.
func (p *StandalonePart) Freeze(context.Context) (json.RawMessage, error) {
	return json.Marshal(p.saved)
}

// Thaw implements base.Freezer.
func (p *StandalonePart) Thaw(frozen json.RawMessage) error { return json.Unmarshal(frozen, &p.saved) }
