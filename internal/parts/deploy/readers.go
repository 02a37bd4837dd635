package deploy

import (
	"context"

	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/cluster/rollout"
	"github.com/supvisors/supvisors/internal/daemon/base"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/supervisor"
)

// soak soaks the processes of a trial. Before and after that, it judges the templates with the endpoints of that
// moment, and the processes that read their targets. A reader that joins the trial at the end has a soak of its own.
func (d *driver) soak(ctx context.Context, k kind, r *rollout.Rollout, trial *openTrial) error {
	d.mu.Lock()
	ran := d.ran[r.Subject]
	d.mu.Unlock()
	for range 2 {
		if trial.Err() == nil {
			if err := refreshTemplates(ctx, k, r.Subject.Name(), trial, ran); err != nil {
				return err
			}
		}
		if err := trial.Soak(ctx, r.Soak); err != nil {
			return d.explain(err)
		}
	}
	return nil
}

// refreshTemplates writes the templates of the version on trial again, and adds the readers of the targets that have
// changed during the trial. The processes in ran were RUNNING before the roll-out.
func refreshTemplates(ctx context.Context, k kind, name string, trial *openTrial, ran map[process.Namespec]bool) error {
	targets := k.targets(name)
	if len(targets) == 0 {
		return nil
	}
	readers := trial.PauseReaders()
	defer readers.Resume()
	if err := k.judgeTemplates(ctx, name); err != nil {
		readers.Discard(targets)
		return err
	}
	readers.Include(targets, trial.began, ran)
	readers.Update(targets, nil)
	return nil
}

// restoreReaders ends the rollback of a node. It writes the templates with the endpoints of the restored programs, and
// starts the readers that have failed with other endpoints.
func restoreReaders(ctx context.Context, k kind, name string, trial *supervisor.Trial) {
	targets := k.targets(name)
	if len(targets) == 0 {
		return
	}
	readers := trial.PauseReaders()
	defer readers.Resume()
	_ = k.judgeTemplates(ctx, name) // The endpoints on other nodes may still be those of the withdrawn set.
	readers.Update(targets, nil)
	trial.RestartFailedReaders(targets)
}

// awaitEndpointsKnown waits until this node knows the endpoints of the processes that the Master has started for a
// roll-out. The Master's request to confirm can arrive before them. Each of the two waits ends after peerPatience.
func (d *driver) awaitEndpointsKnown(ctx context.Context, r *rollout.Rollout) {
	if d.base.Cluster == nil {
		return
	}
	d.awaitProcessesKnown(ctx, r.Nodes, r.Scope)
	ctx, cancel := context.WithTimeout(ctx, peerPatience)
	defer cancel()
	watch := d.base.Cluster.Watch(base.ViewQueue)
	defer watch.Close()
	for scope := newNameSet(r.Scope); hasStartingEndpoint(d.view(), scope); {
		select {
		case <-watch.C:
		case <-ctx.Done():
			return
		}
	}
}

// hasStartingEndpoint reports whether a process of a scope offers a service and is about to become RUNNING.
func hasStartingEndpoint(v *cluster.View, scope nameSet) bool {
	for _, application := range v.Applications {
		for _, p := range application.Processes {
			for _, at := range p.Infos {
				isStarting := at.Info.State == process.Starting && !at.Info.Needy
				if isStarting && at.Info.Services != "" && scope.has(p.Namespec) {
					return true
				}
			}
		}
	}
	return false
}
