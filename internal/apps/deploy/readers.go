package deploy

import (
	"context"

	"github.com/supvisors/supvisors/internal/apps/rollout"
	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/lib/transit"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/supervisor"
)

// soak monitors the processes of a new version for the roll-out's soak time. Before and after that, it renders
// the templates with the current service endpoints, and checks the processes that read the generated files. The
// second round soaks the processes that the last rendering added.
func (d *driver) soak(ctx context.Context, k subjectKind, r *rollout.Rollout, trial *openTrial) error {
	d.mu.Lock()
	ran := d.runningBefore[r.Subject]
	d.mu.Unlock()
	onSoak := func() {
		d.dispatch(func(c *rollout.Core) { c.SoakBegan(r.Subject) })
		d.reportSoak(r)
	}
	for range 2 {
		if trial.Err() == nil {
			if err := refreshTemplates(ctx, k, r.Subject.Name(), trial, ran); err != nil {
				return err
			}
		}
		if err := trial.soakAndJudge(ctx, r.Soak, onSoak); err != nil {
			return d.explainFailure(err)
		}
	}
	return nil
}

// refreshTemplates renders the templates of the new version again, and adds to the trial the processes that
// read a file which changed during the trial. The processes in ran were RUNNING before the roll-out.
func refreshTemplates(
	ctx context.Context, k subjectKind, name string, trial *openTrial, ran map[process.Namespec]bool,
) error {
	targets := k.targets(name)
	if len(targets) == 0 {
		return nil
	}
	readers := trial.PauseReaders()
	defer readers.Resume()
	if err := k.checkTemplates(ctx, name); err != nil {
		readers.Discard(targets)
		return err
	}
	readers.Include(targets, trial.began, ran)
	readers.Update(targets, nil)
	return nil
}

// restoreReaders is the last step of a rollback on a node. It renders the templates with the endpoints of the
// restored programs, and restarts the failed processes that read the generated files.
func restoreReaders(ctx context.Context, k subjectKind, name string, trial *supervisor.Trial) {
	targets := k.targets(name)
	if len(targets) == 0 {
		return
	}
	readers := trial.PauseReaders()
	defer readers.Resume()
	// The error is ignored, because other nodes may still publish the endpoints of the set that is being rolled
	// back.
	_ = k.checkTemplates(ctx, name)
	readers.Update(targets, nil)
	trial.RestartFailedReaders(targets)
}

// awaitEndpointsKnown waits until this node knows the service endpoints of the processes that the Master
// started for a roll-out. The Master's request to confirm can arrive before the endpoints. Each of the two
// waits ends after peerTimeout.
func (d *driver) awaitEndpointsKnown(ctx context.Context, r *rollout.Rollout) {
	d.awaitProcessesKnown(ctx, r.Nodes, r.Scope)
	ctx, cancel := transit.WithTimeout(ctx, peerTimeout)
	defer cancel()
	scope := newNameSet(r.Scope)
	d.waitWhile(ctx, func(v *cluster.View) bool { return hasStartingEndpoint(v, scope) })
}

// hasStartingEndpoint reports whether a process of a scope offers a service and is about to become RUNNING.
func hasStartingEndpoint(v *cluster.View, scope nameSet) bool {
	for _, application := range v.Applications {
		for _, p := range application.Processes {
			for _, at := range p.Infos {
				isStarting := at.Info.State == process.Starting && !at.Info.WaitsForOthers
				if isStarting && at.Info.Services != "" && scope.has(p.Namespec) {
					return true
				}
			}
		}
	}
	return false
}
