package deploy

import (
	"context"
	"slices"

	"github.com/supvisors/supvisors/internal/apps/rollout"
	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/process"
)

// This file stores the stops of rollout.Request.CarriedStops. The cluster's stores get them before any node has the new
// rules or programs. A node's own stores get them when a trial creates the processes, and when the rules have changed.

// beginCarrying runs before a task. It returns a function that must run after it.
func (d *driver) beginCarrying(ctx context.Context, t rollout.Task) (end func()) {
	r := &t.Rollout
	if len(r.CarriedStops) == 0 {
		return func() {}
	}
	switch t.Action {
	case rollout.Prepare:
		d.shareCarriedStops(ctx, r, false)
	case rollout.Commit, rollout.Rollback, rollout.Adopt, rollout.Prune:
	default: // No other task changes the rules.
		return func() {}
	}
	return func() {
		d.deps.Supervisor.CarryStops(ctx, d.findCarried(ctx, t))
		if t.Action == rollout.Prune && r.Phase == rollout.RolledBack {
			d.shareCarriedStops(ctx, r, true)
		}
	}
}

// shareCarriedStops writes the stops of the new kinds that the cluster keeps. After a rollback it withdraws them, so
// that they do not hold back a later set. Every node writes the same records, and so has them before it needs them.
func (d *driver) shareCarriedStops(ctx context.Context, r *rollout.Rollout, isWithdrawn bool) {
	ctx, cancel := context.WithTimeout(ctx, peerTimeout)
	defer cancel()
	for _, c := range r.CarriedStops {
		request := cluster.CarryStop{Processes: c.Processes, Clock: r.Clock, IsWithdrawn: isWithdrawn}
		var err error
		switch {
		case c.To == rollout.QuorumJob && !isWithdrawn:
			d.deps.Supervisor.PauseClusterJobs(c.Processes)
		case c.To == rollout.ManagedProgram:
			_, err = d.deps.Scheduler.Ask(ctx, request)
		case c.To.HasReplicas() && !(isWithdrawn && c.From.HasReplicas()):
			_, err = d.deps.Scheduler.Ask(ctx, request.ForReplicas(c.Program))
		}
		if err != nil {
			d.deps.Log.Warn("not all nodes have confirmed the stop", "program", c.Program.String(), "error", err)
		}
	}
}

// findCarried returns a predicate for the processes that a task must keep stopped. A node may catch up long after the
// roll-out, so it leaves out the programs that have been started on another node since.
func (d *driver) findCarried(ctx context.Context, t rollout.Task) func(*process.Spec) bool {
	isCarried := map[process.Namespec]bool{}
	var scope []string
	for _, c := range t.Rollout.CarriedStops {
		isCarried[c.Program] = true
		scope = append(scope, wholeGroup(c.Program.Group))
	}
	if t.Action == rollout.Adopt || t.Action == rollout.Prune {
		peers := slices.DeleteFunc(slices.Clone(t.Rollout.Nodes), func(node string) bool { return !d.canBePeer(node) })
		d.awaitProcessesKnown(ctx, peers, scope)
		for program := range isCarried {
			isCarried[program] = !isActiveElsewhere(d.view(), program)
		}
	}
	return func(spec *process.Spec) bool { return isCarried[programOf(spec)] }
}

// isActiveElsewhere reports whether a program runs or has an active schedule on another node. v may be nil.
func isActiveElsewhere(v *cluster.View, program process.Namespec) bool {
	if v == nil || v.Application(program.Group) == nil {
		return false
	}
	isActive := func(at cluster.ProcessAt) bool {
		return at.Identifier != v.Self.Identifier && at.Info.Program == program.Process &&
			(at.Info.State.IsRunning() || at.Info.NextRun > 0)
	}
	return slices.ContainsFunc(v.Application(program.Group).Processes, func(p *cluster.ProcessView) bool {
		return slices.ContainsFunc(p.Infos, isActive)
	})
}
