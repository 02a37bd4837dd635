package deploy

import (
	"context"
	"errors"
	"slices"
	"strings"
	"time"

	"github.com/supvisors/supvisors/internal/api"
	"github.com/supvisors/supvisors/internal/api/doctor"
	"github.com/supvisors/supvisors/internal/caller"
	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/cluster/rollout"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/supervisor"
)

// openTrial is a trial that outlives its task. It watches the processes of this node until the roll-out ends.
type openTrial struct {
	*supervisor.Trial
	began  time.Time
	cancel context.CancelFunc
}

// newTrial returns a trial that acts for the caller of ctx, but does not end with ctx. The processes in ran were
// RUNNING before the roll-out.
func (d *driver) newTrial(ctx context.Context, lenient bool, ran map[process.Namespec]bool) *openTrial {
	whole := caller.With(d.ctx, caller.From(ctx))
	v := d.view()
	cfg := supervisor.TrialConfig{
		Lenient: lenient, Ran: ran, Whole: whole, Unlocked: d.awaitUnlocked, Managed: d.isManaged,
		Drained: v != nil && v.Self.Standing == cluster.Draining,
		Sequenced: func(ns process.Namespec) bool {
			return d.isManaged(ns) && d.rulesInForce().Program(ns.Group, ns.Process).StartSequence > 0
		},
		OneShot: func(ns process.Namespec) bool {
			return d.isManaged(ns) && d.rulesInForce().Program(ns.Group, ns.Process).WaitExit
		},
	}
	trialCtx, cancel := context.WithCancel(whole)
	return &openTrial{Trial: d.base.Supervisor.NewTrial(trialCtx, cfg), began: time.Now(), cancel: cancel}
}

func (t *openTrial) close() {
	t.cancel()
	t.Close()
}

// keepWatching keeps a good trial open, and reports a later failure of its processes to the core.
func (d *driver) keepWatching(r *rollout.Rollout, trial *openTrial) {
	ctx, cancel := context.WithCancel(d.ctx)
	cancelTrial := trial.cancel
	trial.cancel = func() {
		cancel()
		cancelTrial()
	}
	d.mu.Lock()
	d.trials[r.Subject] = trial
	d.mu.Unlock()
	d.spawn(func() {
		select {
		case <-trial.Failed():
		case <-ctx.Done():
			return
		}
		// The core ignores the failure until it has the result of the task Try.
		_, err := d.await(ctx, func(now *snapshot) bool {
			held := now.Holdings[r.Subject].Trial
			return held != nil && held.Good
		})
		if err == nil {
			failure := d.explain(trial.Err())
			d.recordFailure(caller.With(ctx, r.By), r.Subject.Title(r.To)+" is not good", failure)
			d.do(func(c *rollout.Core) { c.ProcessFailed(r.Subject, r.ID, failure) })
		}
	})
}

// closeTrial stops watching the processes of a subject, if a trial is open.
func (d *driver) closeTrial(subject rollout.Subject) {
	d.mu.Lock()
	trial := d.trials[subject]
	delete(d.trials, subject)
	d.mu.Unlock()
	if trial != nil {
		trial.close()
	}
}

// try carries out the task Try: it changes to the new version, and judges the processes for the soak.
func (d *driver) try(ctx context.Context, k kind, t rollout.Task) rollout.Outcome {
	select {
	case <-d.base.Started:
	case <-ctx.Done():
		return rollout.Outcome{Err: ctx.Err()}
	}
	r := &t.Rollout
	d.mu.Lock()
	var ranBeforeUpgrade map[process.Namespec]bool
	if t.Holding.Trial != nil {
		ranBeforeUpgrade = d.ran[r.Subject]
	}
	if ranBeforeUpgrade == nil {
		d.ran[r.Subject] = d.running()
	}
	ran := d.ran[r.Subject]
	d.mu.Unlock()

	before := d.allProcesses()
	trial := d.newTrial(ctx, false, ranBeforeUpgrade)
	stopCancelling := context.AfterFunc(ctx, trial.cancel)
	err := d.beginTrial(ctx, k, t, trial)
	if err == nil {
		err = k.change(t, trial.Trial)
	}
	if err == nil && trial.Err() == nil {
		d.restartFailed(k, r.Subject, trial)
		d.startReplacements(ctx, r, before, ran)
		d.includeStarted(k, r, trial, false)
	}
	if err == nil {
		err = d.soak(ctx, k, r, trial)
	}
	if !stopCancelling() && err == nil {
		err = ctx.Err()
	}
	if err != nil {
		trial.close()
		return rollout.Outcome{Err: err}
	}
	result := trial.Result()
	d.keepWatching(r, trial)
	templates := k.writtenTargets(r.Subject.Name())
	return rollout.Outcome{
		Notes:  d.describeTrial(k, r.Subject, result, templates),
		Judged: len(result.Judged) + len(templates),
	}
}

// restartFailed starts the FATAL programs of a set again whose sections have not changed. A release has restarted
// all of its programs already.
func (d *driver) restartFailed(k kind, subject rollout.Subject, trial *openTrial) {
	if subject.Kind() != rollout.Set {
		return
	}
	affects := k.affects(subject.Name())
	result := trial.Result()
	isFatal := d.processSet(func(info *process.Info) bool { return info.State == process.Fatal })
	for _, ns := range slices.Concat(result.Restarted, result.Started) {
		delete(isFatal, ns)
	}
	trial.Restart(func(spec *process.Spec) bool { return isFatal[spec.Namespec()] && affects(spec) }, false)
}

// includeStarted makes a trial watch the affected processes that the Master has started on this node since the trial
// began. With autostarted, it also watches those that the daemon starts by itself.
func (d *driver) includeStarted(k kind, r *rollout.Rollout, trial *openTrial, autostarted bool) {
	affects := k.affects(r.Subject.Name())
	scope := newNameSet(r.Scope)
	isNew := d.processSet(func(info *process.Info) bool { return !info.Start.Before(trial.began) })
	wanted := func(spec *process.Spec) bool {
		ns := spec.Namespec()
		return isNew[ns] && spec.Schedule == "" && (scope.has(ns) || autostarted && spec.Autostart && affects(spec))
	}
	trial.Include(wanted, newNameSet(r.Tolerated).has)
}

// confirm carries out the task Confirm: it judges the processes that have started here since the node's turn, and the
// templates with the endpoints of all nodes. It lists the processes that should run and do not.
func (d *driver) confirm(ctx context.Context, k kind, t rollout.Task) rollout.Outcome {
	select {
	case <-d.base.Started:
	case <-ctx.Done():
		return rollout.Outcome{Err: ctx.Err()}
	}
	r := &t.Rollout
	d.mu.Lock()
	trial := d.trials[r.Subject]
	d.mu.Unlock()
	wasRestarted := trial == nil // the daemon was restarted or upgraded after its turn
	if wasRestarted {
		trial = d.newTrial(ctx, false, nil)
		trial.began = time.UnixMilli(r.ID.Began)
		d.keepWatching(r, trial)
	}
	judgedBefore := trial.Result().Judged
	d.includeStarted(k, r, trial, wasRestarted)
	if len(k.targets(r.Subject.Name())) > 0 {
		d.awaitEndpointsKnown(ctx, r)
	}
	if err := d.soak(ctx, k, r, trial); err != nil {
		return rollout.Outcome{Err: err}
	}
	result := trial.Result()
	outcome := rollout.Outcome{Failing: d.describeFailing(k, r.Subject, result)}
	judged := slices.DeleteFunc(slices.Clone(result.Judged), func(ns process.Namespec) bool {
		return slices.Contains(judgedBefore, ns)
	})
	if len(judged) > 0 {
		outcome.Notes = []string{"judged " + listProcesses(judged)}
		outcome.Judged = len(judged)
	}
	return outcome
}

// revert carries out the task Undo: it changes back, and starts again what ran before the trial.
func (d *driver) revert(ctx context.Context, k kind, t rollout.Task) error {
	subject := t.Rollout.Subject
	d.mu.Lock()
	ran := d.ran[subject]
	delete(d.ran, subject)
	d.mu.Unlock()
	if ran == nil {
		ran = d.running()
	}
	before := d.allProcesses()
	ranInTrial := d.running()
	trial := d.newTrial(ctx, true, ran)
	defer trial.close()
	err := k.change(t, trial.Trial)
	if err != nil {
		err = unchangedError{err}
	} else {
		restoreReaders(ctx, k, subject.Name(), trial.Trial)
	}
	err = errors.Join(err, k.settle(t))
	if d.snapshot().ready { // a node that catches up at its start has not joined in the cluster's work yet
		d.restoreManaged(ctx, before, ran)
		if t.Rollout.Phase != rollout.Reverting { // otherwise the stage Starting follows
			d.startReplacements(ctx, &t.Rollout, before, ranInTrial)
		}
	}
	return errors.Join(err, d.explain(trial.Soak(ctx, 0)))
}

// unchangedError marks an error as rollout.ErrUnchanged, and keeps its text.
type unchangedError struct{ error }

func (e unchangedError) Unwrap() []error { return []error{e.error, rollout.ErrUnchanged} }

// adopt carries out the task Adopt: it takes a version that the other nodes have proven. A program that fails with
// that version is no reason to stay behind.
func (d *driver) adopt(ctx context.Context, k kind, t rollout.Task) error {
	if t.Version.Number > 0 {
		if err := k.prepare(ctx, t); err != nil {
			return err
		}
	}
	before, ran := d.allProcesses(), d.running()
	trial := d.newTrial(ctx, true, ran)
	defer trial.close()
	if err := k.change(t, trial.Trial); err != nil {
		return err
	}
	failure := errors.Join(d.explain(trial.Soak(ctx, 0)), k.settle(t))
	if failure != nil {
		d.record(ctx, "", t.Rollout.Subject.Title(t.Version)+" is not good", failure)
	}
	if d.snapshot().ready {
		d.startReplacements(ctx, &t.Rollout, before, ran)
		d.askMasterToStart(ctx, startRequest{Scope: d.failedManaged(k, t.Rollout.Subject)})
	}
	return nil
}

// failedManaged returns the managed processes of a subject that are FATAL on this node.
func (d *driver) failedManaged(k kind, subject rollout.Subject) []string {
	var names []string
	affects := k.affects(subject.Name())
	for _, p := range d.base.Supervisor.Processes() {
		if p.Info.State == process.Fatal && affects(p.Spec) && d.isManaged(p.Info.Namespec()) {
			names = append(names, fullName(p.Info.Namespec()))
		}
	}
	return names
}

// processSet returns the processes of this node that match, except jobs.
func (d *driver) processSet(matches func(*process.Info) bool) map[process.Namespec]bool {
	set := map[process.Namespec]bool{}
	for _, p := range d.base.Supervisor.Processes() {
		if p.Spec.Schedule == "" && matches(&p.Info) {
			set[p.Info.Namespec()] = true
		}
	}
	return set
}

func (d *driver) allProcesses() map[process.Namespec]bool {
	return d.processSet(func(*process.Info) bool { return true })
}

func (d *driver) running() map[process.Namespec]bool {
	return d.processSet(func(info *process.Info) bool { return info.State == process.Running })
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
	why, _ := value.(api.Why)
	text, _, _ := strings.Cut(why.Text, "\n\n")
	if ending := doctor.Ending(&bad.Info); err != nil ||
		why.State != bad.Info.State.String() && !strings.Contains(text, ending) { // it was started again meanwhile
		text = strings.TrimSuffix(bad.Error()+": "+ending, ": ") + "\n" + text
	}
	return errors.New(strings.TrimSpace(text))
}
