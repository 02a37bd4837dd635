package fleet

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/cluster/rollout"
	"github.com/supvisors/supvisors/internal/daemon/base"
	"github.com/supvisors/supvisors/internal/history"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/process/caller"
	"github.com/supvisors/supvisors/internal/service"
	"github.com/supvisors/supvisors/internal/service/doctor"
	"github.com/supvisors/supvisors/internal/supervisor"
)

// launchLimit is how long the Master waits for the start of one new application.
const launchLimit = 10 * time.Minute

// carryOut does a task on behalf of the user that asked for the roll-out.
func (d *driver) carryOut(ctx context.Context, t rollout.Task) (o rollout.Outcome) {
	r, k := &t.Rollout, d.kinds[t.Rollout.Subject.Kind()]
	// The task runs with the daemon's own rights, because a restart may include dependencies that the user does not
	// have. authorizeTask checks the user's rights.
	by := caller.Caller{User: r.By.User, Address: r.By.Address, Door: r.By.Door, Program: r.By.Program}
	ctx, title := caller.With(ctx, by), r.Subject.Title(t.Version)
	defer func() { o.Time = time.Now().Unix() }()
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
	case rollout.Migrate:
		o.Err = k.migrate(ctx, t)
	case rollout.Try:
		d.record(ctx, "the trial of "+title+" begins", "", nil)
		o.Err = d.try(ctx, k, t)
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
		if o.Kept, o.Err = k.tidy(t); o.Err != nil {
			d.record(ctx, "", "old versions of "+string(r.Subject)+" cannot be removed", o.Err)
		}
	case rollout.Launch:
		o.Err = d.launch(ctx, r.Starts)
	}
	return o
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

func (d *driver) try(ctx context.Context, k kind, t rollout.Task) error {
	select {
	case <-d.base.Started:
	case <-ctx.Done():
		return ctx.Err()
	}
	d.mu.Lock()
	d.ran[t.Rollout.Subject] = d.running()
	d.mu.Unlock()
	trial := d.newTrial(ctx, nil)
	defer trial.Close()
	if err := k.change(t, trial); err != nil {
		return errors.Join(err, trial.Soak(ctx, 0))
	}
	return d.explain(trial.Soak(ctx, t.Rollout.Soak))
}

// revert goes back, and starts again what ran before the trial.
func (d *driver) revert(ctx context.Context, k kind, t rollout.Task) error {
	d.mu.Lock()
	ran := d.ran[t.Rollout.Subject]
	delete(d.ran, t.Rollout.Subject)
	d.mu.Unlock()
	if ran == nil {
		ran = d.running()
	}
	trial := d.newTrial(ctx, ran)
	defer trial.Close()
	return errors.Join(k.change(t, trial), k.settle(t), d.explain(trial.Soak(ctx, 0)))
}

// adopt takes a version that the other nodes have proven. A program that fails with it is no reason to stay behind.
func (d *driver) adopt(ctx context.Context, k kind, t rollout.Task) error {
	if t.Version.Number > 0 {
		if err := k.prepare(ctx, t); err != nil {
			return err
		}
	}
	trial := d.newTrial(ctx, d.running())
	defer trial.Close()
	err := k.change(t, trial)
	failed := d.explain(trial.Soak(ctx, 0))
	if err == nil {
		if failed = errors.Join(failed, k.settle(t)); failed != nil {
			d.record(ctx, "", t.Rollout.Subject.Title(t.Version)+" is not good", failed)
		}
	}
	return err
}

func (d *driver) running() map[process.Namespec]bool {
	all := map[process.Namespec]bool{}
	for _, p := range d.base.Supervisor.Processes() {
		if p.Info.State == process.Running && p.Spec.Schedule == "" {
			all[p.Info.Namespec()] = true
		}
	}
	return all
}

// newTrial returns a strict trial, or with ran a lenient one.
func (d *driver) newTrial(ctx context.Context, ran map[process.Namespec]bool) *supervisor.Trial {
	return d.base.Supervisor.NewTrial(ctx, supervisor.TrialConfig{Lenient: ran != nil, Ran: ran, Unlocked: d.awaitUnlocked, Whole: caller.With(d.ctx, caller.From(ctx)),
		Managed: func(ns process.Namespec) bool { return d.view() != nil && d.view().Elsewhere(ns) != "" }})
}

// awaitUnlocked waits until an application has given its update lock back, as long as the cluster's own stops do.
func (d *driver) awaitUnlocked(ctx context.Context, group string) {
	c := d.base.Cluster
	if c == nil || !slices.Contains(c.View().Self.Locks, group) {
		return
	}
	d.base.Log.Info("the roll-out waits for the update lock of " + group)
	watch := c.Watch(1)
	defer watch.Close()
	for limit := time.After(c.Options.LockLimit); slices.Contains(c.View().Self.Locks, group); {
		select {
		case <-watch.C:
		case <-limit:
			return
		case <-ctx.Done():
			return
		}
	}
}

// explain replaces the error for a process that is not good by the words of why.
func (d *driver) explain(err error) error {
	bad, ok := errors.AsType[*supervisor.NotGoodError](err)
	if !ok || bad.Reason != "" {
		return err
	}
	value, err := d.base.Table.Call(d.ctx, "ops.why", []any{bad.Info.Namespec().String(), true})
	why, _ := value.(service.Why)
	text, _, _ := strings.Cut(why.Text, "\n\n")
	if ending := doctor.Ending(&bad.Info); err != nil || why.State != bad.Info.State.String() && !strings.Contains(text, ending) { // it was started again meanwhile
		text = strings.TrimSuffix(bad.Error()+": "+ending, ": ") + "\n" + text
	}
	return errors.New(strings.TrimSpace(text))
}

// launch starts applications, one after the other.
func (d *driver) launch(ctx context.Context, applications []string) error {
	c := d.base.Cluster
	var failed []error
	for _, name := range applications {
		if c == nil || c.View().Application(name) == nil {
			continue
		}
		ctx, cancel := context.WithTimeout(ctx, launchLimit)
		_, err := c.Ask(ctx, cluster.StartApplication{Name: name, Strategy: c.Rules.Set().Application(name, c.Options.Starting).StartingStrategy, Wait: true})
		cancel()
		if refused, ok := errors.AsType[*cluster.RequestError](err); err != nil && (!ok || refused.Reason != cluster.AlreadyStarted) {
			failed = append(failed, fmt.Errorf("warning: the new application %s did not start: %w", name, err))
		}
	}
	return errors.Join(failed...)
}
