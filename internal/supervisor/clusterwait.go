package supervisor

import (
	"context"

	"github.com/supvisors/supvisors/internal/intent/carrier"
	"github.com/supvisors/supvisors/internal/process"
)

// A clusterWait delays the stop signal of a process for the dependents that the dependency graph of this node does not
// show as stopping: those on other nodes, and those whose own stops have yet to arrive.
type clusterWait struct {
	// run returns when those dependents have stopped, the wait has timed out, or cancel is called.
	run    func()
	cancel context.CancelFunc
}

// newClusterWait returns the wait for a stop of m, or nil if the stop needs none.
func (s *Supervisor) newClusterWait(ctx context.Context, m *proc) *clusterWait {
	if info := m.Info(); s.deps.Replicas == nil || info.PID == 0 || info.State == process.Stopping {
		return nil
	}
	await := s.deps.Replicas.WatchDependents(m.namespec(), carrier.Stopping(ctx))
	if await == nil {
		return nil
	}
	// The wait outlasts the request, and also continues during a shutdown.
	waitCtx, cancel := context.WithCancel(context.Background())
	return &clusterWait{run: func() { await(waitCtx) }, cancel: cancel}
}

// stopAfterCluster calls stop, and makes that stop wait if isHeld is true or the process needs a clusterWait.
func (s *Supervisor) stopAfterCluster(ctx context.Context, m *proc, isHeld bool, stop func(hold bool) error) error {
	w := s.newClusterWait(ctx, m)
	if w == nil {
		return stop(isHeld)
	}
	m.clusterWait.CompareAndSwap(nil, w) // If two stops arrive together, the wait of the first one counts.
	err := stop(true)
	if err != nil && m.Info().State != process.Stopping {
		w.cancel()
	}
	go func() {
		w.run()
		w.cancel()
		m.clusterWait.CompareAndSwap(w, nil)
		s.releaseStop(m)
	}()
	return err
}

// cancelClusterWait ends the clusterWait of a process, and reports whether there was one.
func (m *proc) cancelClusterWait() bool {
	w := m.clusterWait.Swap(nil)
	if w != nil {
		w.cancel()
	}
	return w != nil
}

// releaseStop continues the delayed stop of a process once it has no clusterWait, and no dependent on this node is
// stopping.
func (s *Supervisor) releaseStop(m *proc) {
	if info := m.Info(); !info.Needy || info.State != process.Stopping || m.clusterWait.Load() != nil {
		return
	}
	if p, i, active := s.findInGraph(m); !active || !p.hasStoppingDependent(i) {
		m.DependentsStopped()
	}
}
