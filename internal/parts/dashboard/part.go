package dashboard

import (
	"context"
	"sync"

	"github.com/supvisors/supvisors/internal/build"
	"github.com/supvisors/supvisors/internal/daemon/base"
	"github.com/supvisors/supvisors/internal/history/usage"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/supervisor/stats"
	"github.com/supvisors/supvisors/rules"
)

// Part serves the dashboard below /ui/ and handles requests from the dashboards of other nodes.
type Part struct {
	*Dashboard
	recorder *usage.Recorder // nil if usage recording is off
	base     *base.Base
}

// Open implements base.Part.
func (p *Part) Open(b *base.Base) error {
	p.base = b
	cfg := Config{
		Table:      b.Table,
		Supervisor: b.Supervisor,
		MainLog:    b.Log.Path,
		Version:    build.Version,
		Log:        b.Log.Logger,
		Look:       Look(b.Look),
		Rules:      func() *rules.Set { return nil },
	}
	if c := b.Cluster; c != nil {
		o := b.Config.Supvisors
		cfg.Node = c.Node
		cfg.Options = c.Options
		cfg.Statistics = c.Statistics
		cfg.Rules = c.Rules.Set
		cfg.RulesRead = func() ([]string, []rules.Problem) { return c.Rules.Paths(), *c.Rules.Problems() }
		cfg.Period = o.StatsPeriods[0]
		cfg.Irix = o.IrixMode
	}
	cfg.Usage = p.newUsageRecorder(b)
	cfg.Rollouts = b.Service.Rollouts
	p.Dashboard = New(cfg)
	b.Handle("/ui", base.Site|base.Judges, p)
	b.Handle("/ui/*", base.Site|base.Judges, p)
	if b.Cluster == nil {
		b.OnChange(p.Heard)
		b.OnWait(func(i process.Info, _ *process.Spec) { p.Waits(i) })
		return nil
	}
	b.Handle(PeerPath+"*", base.Peer, p.Peers())
	b.OnMajority(p.publishMajority)
	b.AddAudience(statsSubscriber{p.Dashboard})
	return nil
}

// statsSubscriber subscribes the dashboard to statistics messages on behalf of its open pages.
type statsSubscriber struct{ *Dashboard }

func (a statsSubscriber) Listens(header string) bool { return a.Wants(header) }

// newUsageRecorder sets up the recording of program and host resource usage. It returns nil if history is
// disabled or there is no TCP server to display it.
func (p *Part) newUsageRecorder(b *base.Base) *usage.Recorder {
	if !b.Config.Supervisord.History || len(b.Config.Inet) == 0 {
		return nil
	}
	meter := &stats.Meter{}
	p.recorder = usage.New(usage.Config{
		Path:        b.State.Path("usage.jsonl"),
		Claim:       b.ClaimState,
		Logger:      b.Log.Logger,
		MeasureHost: stats.NewHostMeter().Measure,
		Measure:     func() (map[string]stats.Use, error) { return meter.Measure(b.Targets()) },
	})
	// After an in-place upgrade of the daemon, some processes are already running.
	for _, known := range b.Supervisor.Processes() {
		p.recorder.State(known.Info)
	}
	b.OnChange(p.recorder.Heard)
	return p.recorder
}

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
	if err := p.base.InTime(func() { closed <- p.recorder.Close() }); err != nil {
		return err
	}
	return <-closed
}
