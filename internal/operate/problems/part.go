package problems

import (
	"context"
	"sync"

	"github.com/supvisors/supvisors/internal/api/doctor"
	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/daemon/base"
	"github.com/supvisors/supvisors/internal/lib/caller"
)

// Part connects a lister to the checks and the peers of the daemon. It implements [doctor.Lister].
type Part struct {
	*lister
	deps           *Deps
	topology       topology
	collector      *symptomCollector
	probeReceivers func(context.Context) []doctor.Problem
	// fullFiles and logGrowth belong to hostProblems, whose runs never overlap.
	fullFiles doctor.FullFiles
	logGrowth doctor.LogGrowth
	// cancel ends the checks and requests that are under way.
	cancel context.CancelFunc
}

// NewPart returns a part that is ready to be opened.
func NewPart(deps Deps) *Part { return &Part{deps: &deps, topology: newTopology(deps)} }

// Connect supplies the function that probes the receivers of notifications. It must be called before Run.
func (m *Part) Connect(probe func(context.Context) []doctor.Problem) { m.probeReceivers = probe }

// Open implements base.Part.
func (m *Part) Open() error {
	deps := m.deps
	ctx, cancel := context.WithCancel(context.Background())
	m.cancel = cancel
	m.collector = newSymptomCollector(deps)
	m.collector.restoreLoops()
	deps.OnChange(m.collector.handleEvent)
	m.lister = newLister(ctx, sources{
		history: deps.History,
		view:    deps.Scheduler.View,
		watchViews: func() (<-chan *cluster.View, func()) {
			w := deps.Scheduler.Watch(1)
			return w.C, w.Close
		},
		requiresLogin: func() bool {
			_, err := deps.Gate.Admit(caller.Caller{Anonymous: true})
			return err != nil
		},
		checks:       m.ownChecks(),
		viewProblems: m.viewProblems,
		symptoms:     func() []doctor.Symptom { return m.collector.collect(ctx) },
		rollouts:     deps.LastRollouts,
	})
	if deps.Cluster != nil {
		e := newExchange(m.lister, clusterNetwork{Cluster: deps.Cluster})
		deps.Handle(peerPath, base.Peer, peerHandler(deps.Env, e))
	}
	return nil
}

// Run implements base.Part.
func (m *Part) Run(ctx context.Context) {
	var keeping sync.WaitGroup
	keeping.Go(func() { m.collector.keepLoops(ctx) })
	keeping.Go(func() { m.topology.timeWaits(ctx) })
	m.lister.Run(ctx)
	keeping.Wait()
}

// Close implements base.Part.
func (m *Part) Close() error {
	m.cancel()
	return nil
}
