package deploy

import (
	"context"

	"github.com/supvisors/supvisors/internal/apps/rollout"
	"github.com/supvisors/supvisors/internal/process"
)

// A rollback or a catch-up spares the replicas that the budget does not let it stop. The node replaces them later. It
// does not count as behind meanwhile, because it would then start no replicas and run no jobs.

// findDueSpared returns a spared replica of this node that belongs to a subject and should be replaced now.
func (d *driver) findDueSpared(subject rollout.Subject) (name process.Namespec, found bool) {
	v := d.deps.Scheduler.View()
	for _, p := range v.Programs {
		for _, r := range p.Replicas {
			if !p.IsReplacementDue(r) || r.Identifier != v.Self.Identifier || d.subjectSkipReason(subject) != "" {
				continue
			}
			held, err := d.deps.Supervisor.Process(r.Name)
			if err == nil && d.kinds[subject.Kind()].affects(subject.Name())(held.Spec) {
				return r.Name, true
			}
		}
	}
	return process.Namespec{}, false
}

// retrySpared requests the ReplaceSpared tasks that are due. It runs on the daemon's tick, which paces the attempts.
func (d *driver) retrySpared() {
	now := d.snapshot()
	if !now.isReady {
		return
	}
	for subject := range now.Inventories {
		if _, found := d.findDueSpared(subject); found {
			d.dispatch(func(c *rollout.Core) { c.RetrySpared(subject) })
		}
	}
}

// replaceSpared carries out the ReplaceSpared task for one replica.
func (d *driver) replaceSpared(ctx context.Context, subject rollout.Subject) error {
	name, found := d.findDueSpared(subject)
	if !found {
		return nil
	}
	trial := d.newTrial(ctx, subject, true, d.runningProcesses())
	defer trial.close()
	stopCancelling := context.AfterFunc(ctx, trial.cancel)
	defer stopCancelling()
	trial.ReplaceSpared(name)
	return d.explainFailure(trial.Soak(ctx, 0))
}
