package dashboard

import (
	"context"
	"sync"

	"github.com/supvisors/supvisors/internal/daemon/base"
	"github.com/supvisors/supvisors/internal/daemon/statedir"
	"github.com/supvisors/supvisors/internal/lib/build"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/state/history/usage"
	"github.com/supvisors/supvisors/internal/supervisor/stats"
	"github.com/supvisors/supvisors/rules"
)

// Part serves the dashboard below /ui/ and handles requests from the dashboards of other nodes.
type Part struct {
	*Dashboard
	recorder *usage.Recorder // nil if usage recording is off
	deps     *Deps
}

// Open implements base.Part.
func (p *Part) Open() error {
	deps := p.deps
	cfg := Config{
		Table:      deps.Table,
		Supervisor: deps.Supervisor,
		Replicas:   deps.Scheduler.View,
		Problems:   deps.ProblemList,
		Logs:       deps.Logs,
		MainLog:    deps.Log.Path,
		Version:    build.Version,
		Log:        deps.Log.Logger,
		Theme:      deps.Theme,
		Rules:      func() *rules.Set { return nil },
	}
	if c := deps.Cluster; c != nil {
		o := deps.Config.Supvisors
		cfg.Node = c.Node
		cfg.Options = c.Options
		cfg.Statistics = c.Statistics
		cfg.Rules = c.Rules.Set
		cfg.RulesRead = func() ([]string, []rules.Problem) { return c.Rules.Paths(), *c.Rules.Problems() }
		cfg.Period = o.StatsPeriods[0]
		cfg.Irix = o.IrixMode
	} else {
		cfg.WatchReplicas = deps.Scheduler.Watch
	}
	cfg.Versions = deps.Versions
	cfg.Usage = p.newUsageRecorder(deps)
	cfg.Rollouts = deps.Rollouts
	p.Dashboard = New(cfg)
	deps.Handle("/ui", base.Site|base.SelfAuthorizing, p)
	deps.Handle("/ui/*", base.Site|base.SelfAuthorizing, p)
	if deps.Cluster == nil {
		deps.OnChange(p.HandleEvent)
		deps.OnWait(func(i process.Info, _ *process.Spec) { p.HandleWait(i) })
		return nil
	}
	deps.Handle(PeerPath+"*", base.Peer, p.Peers())
	deps.OnMajority(p.publishMajority)
	deps.AddSubscriber(statsSubscriber{Dashboard: p.Dashboard})
	return nil
}

// statsSubscriber subscribes the dashboard to statistics messages on behalf of its open pages.
type statsSubscriber struct{ *Dashboard }

func (a statsSubscriber) Listens(header string) bool { return a.Wants(header) }

// newUsageRecorder sets up the recording of program and host resource usage. It returns nil if history is
// disabled or there is no TCP server to display it.
func (p *Part) newUsageRecorder(deps *Deps) *usage.Recorder {
	if !deps.Config.Supervisord.History || len(deps.Config.Inet) == 0 {
		return nil
	}
	meter := &stats.Meter{}
	p.recorder = usage.New(usage.Config{
		Path:        deps.State.Path("usage.jsonl"),
		Claim:       func() error { return statedir.Claim(deps.Config, deps.State) },
		Logger:      deps.Log.Logger,
		MeasureHost: stats.NewHostMeter().Measure,
		Measure: func() (map[string]stats.Usage, error) {
			return meter.Measure(base.StatsTargets(deps.Supervisor))
		},
	})
	// After an in-place upgrade of the daemon, some processes are already running.
	for _, known := range deps.Supervisor.Processes() {
		p.recorder.SetState(known.Info)
	}
	deps.OnChange(p.recorder.HandleEvent)
	return p.recorder
}

// UsageRecorder returns the recorder of usage statistics, or nil if recording is off.
func (p *Part) UsageRecorder() *usage.Recorder { return p.recorder }

// Run implements base.Part.
func (p *Part) Run(ctx context.Context) {
	var work sync.WaitGroup
	defer work.Wait()
	if p.recorder != nil {
		work.Go(func() { p.recorder.Run(ctx) })
	}
	p.Dashboard.Run(ctx)
}

// Close implements base.Part.
func (p *Part) Close() error {
	if p.recorder == nil {
		return nil
	}
	closed := make(chan error, 1)
	if err := statedir.AwaitDisk(p.deps.State, func() { closed <- p.recorder.Close() }); err != nil {
		return err
	}
	return <-closed
}
