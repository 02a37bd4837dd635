package deploy

import (
	"context"
	"errors"
	"time"

	"github.com/supvisors/supvisors/internal/caller"
	"github.com/supvisors/supvisors/internal/cluster/rollout"
	"github.com/supvisors/supvisors/internal/daemon/base"
	"github.com/supvisors/supvisors/internal/history"
)

// carryOut does a task on behalf of the user that asked for the roll-out.
func (d *driver) carryOut(ctx context.Context, t rollout.Task) (o rollout.Outcome) {
	r := &t.Rollout
	k := d.kinds[t.Rollout.Subject.Kind()]
	// The task runs with the daemon's own rights, because a restart may include dependencies that the user does not
	// have. authorizeTask checks the user's rights.
	by := caller.Caller{
		User:    r.By.User,
		Address: r.By.Address,
		Door:    r.By.Door,
		Program: r.By.Program,
		Rollout: causeOf(t),
	}
	ctx, title := caller.With(ctx, by), r.Subject.Title(t.Version)
	defer func() { o.Time = time.Now().Unix() }()
	if t.Action != rollout.Launch && t.Action != rollout.Confirm {
		d.closeTrial(r.Subject)
	}
	if why := d.refusal(r.Subject); why != "" && t.Action != rollout.Launch {
		return rollout.Outcome{Err: errors.New(why), Kept: t.Holding.Kept}
	}
	if err := d.authorizeTask(t); err != nil {
		d.record(ctx, "", "the node refuses "+title, err)
		return rollout.Outcome{Err: err, Kept: t.Holding.Kept}
	}
	if t.Action == rollout.Try && r.Again && t.Version.Number > 0 { // A node that came later lacks the earlier release.
		if err := k.prepare(ctx, t); err != nil {
			d.record(ctx, "", "the node cannot take "+title, err)
			return rollout.Outcome{Err: err}
		}
	}
	switch t.Action {
	case rollout.Prepare:
		o.Err = k.prepare(ctx, t)
		d.recordFailure(ctx, title+" cannot be prepared", o.Err)
	case rollout.Migrate:
		o.Err = k.migrate(ctx, t)
		d.recordFailure(ctx, "the migration of "+title+" has failed", o.Err)
	case rollout.Try:
		d.record(ctx, "the trial of "+title+" begins", "", nil)
		o = d.try(ctx, k, t)
		d.record(ctx, title+" is good", title+" is not good", o.Err)
	case rollout.Undo:
		o.Err = d.revert(ctx, k, t)
		d.record(ctx, "the node went back to "+title, "the node could not go back to "+title, o.Err)
	case rollout.Settle:
		d.record(ctx, title+" is in use", "the rules of "+title+" are not in force", k.settle(t))
	case rollout.Adopt:
		o.Err = d.adopt(ctx, k, t)
		d.record(ctx, "the node has caught up with "+title, "the node cannot take "+title, o.Err)
	case rollout.Tidy:
		o.Kept, o.Err = k.tidy(t)
		if o.Err != nil {
			d.record(ctx, "", "old versions of "+string(r.Subject)+" cannot be removed", o.Err)
		}
	case rollout.Launch:
		o = d.launch(ctx, r)
		d.recordFailure(ctx, "processes of "+causeOf(t)+" do not start", o.Err)
	case rollout.Confirm:
		o = d.confirm(ctx, k, t)
	}
	return o
}

// recordFailure puts an error into the log and the history. It ignores nil, and the errors of a cancelled task.
func (d *driver) recordFailure(ctx context.Context, text string, err error) {
	if err != nil && ctx.Err() == nil {
		d.record(ctx, "", text, err)
	}
}

// record puts the result of a task into the log and the history: text, or failure with the error.
func (d *driver) record(ctx context.Context, text, failure string, err error) {
	if d.ctx.Err() != nil {
		return
	}
	if err != nil {
		text = base.OneLine(failure + ": " + err.Error())
		d.base.Log.Error(text)
	} else {
		d.base.Log.Info(text)
	}
	d.base.History.Add(base.CausedBy(caller.From(ctx), history.Record{Kind: history.Config, Text: text}))
}

// causeOf names the version that a task puts in use, as the history of a process shows it.
func causeOf(t rollout.Task) string {
	v := t.Version
	if t.Action == rollout.Launch && t.Rollout.Phase == rollout.Reverting {
		v = t.Rollout.From
	}
	if v.File == "" {
		return t.Rollout.Subject.Title(v)
	}
	return t.Rollout.Subject.Title(v) + " (" + v.File + ")"
}
