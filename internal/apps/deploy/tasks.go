package deploy

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/supvisors/supvisors/internal/api/ops/progress"
	"github.com/supvisors/supvisors/internal/apps/rollout"
	"github.com/supvisors/supvisors/internal/lib/caller"
)

// runTask carries out a task of the roll-out core on behalf of the user who requested the roll-out.
func (d *driver) runTask(ctx context.Context, t rollout.Task) (o rollout.Outcome) {
	r := &t.Rollout
	k := d.kinds[t.Rollout.Subject.Kind()]
	// The task runs with the daemon's own rights, because a restart may include dependencies outside the user's
	// scope. authorizeTask checks the user's rights.
	by := caller.Caller{
		User:    r.By.User,
		Address: r.By.Address,
		API:     r.By.API,
		Program: r.By.Program,
		Rollout: causeOf(t),
	}
	ctx, title := caller.With(ctx, by), r.Subject.Title(t.Version)
	defer func() {
		o.Time = time.Now().Unix()
		o.IsSick = d.isSickAfter(t, o.Err)
	}()
	if t.Action == rollout.CheckSite { // The Master needs no version of its own for that.
		defer d.reportWaits(ctx, t)()
		return d.checkSite(ctx, r)
	}
	if t.Action == rollout.Commit {
		o.Failing = d.describeTolerated(k, r.Subject)
	}
	if t.Action != rollout.Launch && t.Action != rollout.Confirm {
		d.closeTrial(r.Subject)
		if t.Action == rollout.Rollback {
			defer d.endLinkTrial(r.Subject)
		} else {
			d.endLinkTrial(r.Subject)
		}
	}
	if reason := d.subjectSkipReason(r.Subject); reason != "" && t.Action != rollout.Launch {
		return rollout.Outcome{Err: errors.New(reason), Retained: t.Inventory.Retained}
	}
	if t.Inventory.IsDisplaced() && t.Action != rollout.Adopt && t.Action != rollout.Launch {
		return rollout.Outcome{Err: errNotSetAside, Retained: t.Inventory.Retained}
	}
	if err := d.authorizeTask(t); err != nil {
		d.recordResult(ctx, "", "the node refuses "+title, err)
		return rollout.Outcome{Err: err, Retained: t.Inventory.Retained}
	}
	displaced := d.displacedStore(r.Subject)
	if slices.Contains([]rollout.Action{rollout.Prepare, rollout.Try, rollout.Adopt, rollout.Prune}, t.Action) {
		if err := displaced.keep(k, r); err != nil {
			d.recordFailure(ctx, "the node cannot replace a version that was rolled out while the cluster was "+
				"split, because it cannot save a copy of that version first",
				err)
			return rollout.Outcome{Err: err, Retained: t.Inventory.Retained}
		}
	}
	stopReporting := d.reportWaits(ctx, t)
	defer stopReporting()
	defer d.beginCarrying(ctx, t)()
	// A rollback to an earlier release has no Prepare phase, but a node that joined later must still fetch that
	// release.
	if t.Action == rollout.Try && r.ReusesVersion && t.Version.Number > 0 {
		d.commands.output.discard(r.Subject)
		if err := k.prepare(ctx, t); err != nil {
			d.recordResult(ctx, "", "the node cannot prepare "+title, err)
			return rollout.Outcome{Err: err}
		}
	}
	switch t.Action {
	case rollout.Prepare:
		o.Err = d.adviseOnBadPages(ctx, r, k.prepare(ctx, t))
		d.recordFailure(ctx, title+" cannot be prepared", o.Err)
	case rollout.Migrate:
		o.Err = d.adviseOnBadPages(ctx, r, k.migrate(ctx, t))
		d.recordFailure(ctx, "the migration of "+title+" has failed", o.Err)
	case rollout.RunAfter:
		o.Err = k.runAfter(ctx, t)
		d.recordFailure(ctx, "the after command of "+title+" has failed", o.Err)
	case rollout.Try:
		d.recordResult(ctx, "the trial of "+title+" begins", "", nil)
		d.takeForcedStops(r.Subject) // Earlier stops do not belong to this roll-out.
		o = d.runTrial(ctx, k, t)
		d.recordResult(ctx, title+" is good", title+" has failed on this node", o.Err)
	case rollout.Rollback:
		o = d.rollback(ctx, k, t)
		d.recordResult(ctx, "the node rolled back to "+title, "the node could not roll back to "+title, o.Err)
	case rollout.Commit:
		d.recordFailure(ctx, "cannot remove the programs that are not in "+title,
			d.removeRetiredPrograms(ctx, k, t))
		if a, isApp := k.(*apps); isApp {
			a.settleLateWrites(ctx, t, &o)
		}
		d.recordResult(ctx, title+" is in use", "the rules of "+title+" cannot be applied", k.commit(t))
	case rollout.Adopt:
		o.Err = d.adopt(ctx, k, t)
		d.recordResult(ctx, "the node has caught up with "+title, "the node cannot prepare "+title, o.Err)
	case rollout.ReplaceSpared:
		d.recordFailure(ctx, "a replica cannot catch up with "+title, d.replaceSpared(ctx, r.Subject))
	case rollout.Prune:
		t.Inventory.Retained = slices.DeleteFunc(slices.Clone(t.Inventory.Retained), func(v rollout.Version) bool {
			return r.HasDisplaced(v) && !v.Is(t.Inventory.Committed)
		})
		o.Retained, o.Err = k.prune(t)
		o.Err = errors.Join(o.Err, displaced.prune(r.Displaced))
		if o.Err != nil {
			d.recordResult(ctx, "", "old versions of "+string(r.Subject)+" cannot be removed", o.Err)
		}
	case rollout.Launch:
		o = d.launch(ctx, r)
		d.recordFailure(ctx, "processes of "+causeOf(t)+" do not start", o.Err)
	case rollout.Confirm:
		o = d.confirm(ctx, k, t)
	}
	triesVersion := t.Action == rollout.Try || t.Action == rollout.Confirm
	hasPassedTrial := triesVersion && o.Err == nil
	// The Master ignores the notes of a failed task, so the rollback reports its forced stops.
	if t.Action == rollout.Rollback || hasPassedTrial {
		o.Notes = append(o.Notes, progress.Messages(d.takeForcedStops(r.Subject)...)...)
	}
	return o
}

// causeOf names the version that a task puts in use, as the history of a process shows it.
func causeOf(t rollout.Task) string {
	v := t.Version
	if t.Action == rollout.Launch && t.Rollout.Phase == rollout.RollingBack {
		v = t.Rollout.From
	}
	return titleWithFile(t.Rollout.Subject, v)
}

func titleWithFile(subject rollout.Subject, v rollout.Version) string {
	if v.File == "" {
		return subject.Title(v)
	}
	return subject.Title(v) + " (" + v.File + ")"
}
