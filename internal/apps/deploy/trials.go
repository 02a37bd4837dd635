package deploy

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"time"

	"github.com/supvisors/supvisors/internal/api/ops/progress"
	"github.com/supvisors/supvisors/internal/apps/appdir"
	"github.com/supvisors/supvisors/internal/apps/rollout"
	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/lib/caller"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/supervisor"
)

// openTrial is a trial (a monitored restart with a new version) that outlives its task. It monitors the
// processes of this node until the roll-out ends.
type openTrial struct {
	*supervisor.Trial
	began  time.Time
	cancel context.CancelFunc
	judges
	// setSoaking reports the beginning and the end of a soak to the roll-out core.
	setSoaking func(hasBegun bool)
}

// newTrial returns a trial that acts for the caller of ctx, but does not end with ctx. The processes in ran were
// RUNNING before the roll-out.
func (d *driver) newTrial(
	ctx context.Context, subject rollout.Subject, lenient bool, ran map[process.Namespec]bool,
) *openTrial {
	detached := caller.With(d.ctx, caller.From(ctx))
	locks := &lockWaiter{driver: d, subject: subject}
	cfg := supervisor.TrialConfig{
		Lenient: lenient, Ran: ran, DaemonCtx: detached, Managed: d.isManaged,
		WaitUnlocked: locks.awaitUnlocked,
		Drained: func() bool {
			v := d.view()
			return v != nil && v.Self.AvailabilityFor(v.DataPlacement(subject.Name())) == cluster.Draining
		},
		Sequenced: func(ns process.Namespec) bool {
			return d.isManaged(ns) && d.rulesInForce().Program(ns.Group, ns.Process).StartSequence > 0
		},
		OneShot: func(ns process.Namespec) bool {
			return d.isManaged(ns) && d.rulesInForce().Program(ns.Group, ns.Process).WaitExit
		},
	}
	trialCtx, cancel := context.WithCancel(detached)
	return &openTrial{
		Trial:      d.deps.Supervisor.NewTrial(trialCtx, cfg),
		began:      time.Now(),
		cancel:     cancel,
		setSoaking: func(hasBegun bool) { d.dispatch(func(c *rollout.Core) { c.SetSoaking(subject, hasBegun) }) },
	}
}

func (t *openTrial) close() {
	t.cancel()
	t.Close()
}

// keepWatching keeps monitoring the processes and requests of a trial that has passed, and reports a later failure to
// the roll-out core.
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
		cause := trial.awaitFailure(ctx)
		if ctx.Err() != nil {
			return
		}
		// Wait until the core has recorded the trial as passed, because the core ignores a process failure
		// before that.
		_, err := d.await(ctx, func(now *snapshot) bool {
			held := now.Inventories[r.Subject].Trial
			return held != nil && held.IsHealthy
		})
		if err == nil {
			failure := d.adviseOnUnstarted(r, d.explainFailure(cause))
			d.recordFailure(caller.With(ctx, r.By), r.Subject.Title(r.To)+" has failed on this node", failure)
			d.dispatch(func(c *rollout.Core) { c.ProcessFailed(r.Subject, r.ID, failure) })
		}
	})
}

// describeTolerated lists the failing processes of a subject if its open trial has tolerated a failure.
func (d *driver) describeTolerated(k subjectKind, subject rollout.Subject) []string {
	d.mu.Lock()
	trial := d.trials[subject]
	d.mu.Unlock()
	if trial == nil || len(trial.Result().Failing) == 0 {
		return nil
	}
	return d.describeFailing(k, subject, trial.Result())
}

// closeTrial stops watching the processes of a subject, if a trial is open.
func (d *driver) closeTrial(subject rollout.Subject) {
	d.mu.Lock()
	trial := d.trials[subject]
	delete(d.trials, subject)
	d.mu.Unlock()
	if trial != nil {
		d.setAsideUnlinked(subject)
		trial.close()
	}
}

// runTrial carries out the Try task: it activates the new version, and monitors the processes for the soak
// time.
func (d *driver) runTrial(ctx context.Context, k subjectKind, t rollout.Task) rollout.Outcome {
	select {
	case <-d.deps.Started:
	case <-ctx.Done():
		return rollout.Outcome{Err: ctx.Err()}
	}
	r := &t.Rollout
	d.mu.Lock()
	var ranBeforeUpgrade map[process.Namespec]bool
	if t.Inventory.Trial != nil {
		ranBeforeUpgrade = d.runningBefore[r.Subject]
	}
	if ranBeforeUpgrade == nil {
		d.runningBefore[r.Subject] = d.runningProcesses()
	}
	ran := d.runningBefore[r.Subject]
	d.mu.Unlock()

	before := d.allProcesses()
	mustRun := ranBeforeUpgrade
	if r.IsFinal {
		mustRun = d.processesThatShouldRun()
	}
	trial := d.newTrial(ctx, t.Rollout.Subject, r.IsFinal, mustRun)
	trial.SkipSurplus(func(spec *process.Spec) bool { return r.IsSurplus(d.deps.NodeName, spec) })
	trial.CarryStops(d.findCarried(ctx, t))
	d.keepServingUntilTurn(t, trial)
	if r.To.Restores != 0 {
		d.skipChangedSteps(ctx, r)
	}
	if !r.Prelude.IsZero() {
		trial.BeforeUpdate(func() { trial.Reject(d.runPrelude(ctx, r, trial)) })
	}
	if !r.ReusesVersion && !r.IsFinal && t.Version.Number > 0 {
		d.beginLinkTrial(r.Subject, k.guardLinks(t), trial.Trial)
	} else {
		d.endLinkTrial(r.Subject)
	}
	former, _ := d.deps.Supervisor.Loaded().App(r.Subject.Name())
	trial.judges = d.newJudges(r)
	spares := &spareTrial{driver: d, rollout: r, trial: trial}
	spares.register(ctx)
	stopCancelling := context.AfterFunc(ctx, trial.cancel)
	trial.pages.AskOldVersion(ctx, trial.Trial)
	err := d.beginTrial(ctx, k, t, trial)
	if err == nil || r.IsFinal {
		err = k.activate(t, trial.Trial)
	}
	isActive := err == nil
	if err == nil && trial.Err() == nil {
		d.restartFailed(k, r.Subject, trial)
		d.startReplacements(ctx, r, before, ran)
		d.includeStarted(k, r, trial, false)
		err = d.includeReplicas(ctx, r, trial)
	}
	if err == nil {
		err = d.soak(ctx, k, r, trial)
	}
	if r.IsFinal && isActive {
		err = nil // The node keeps the version. The Confirm task reports what has failed.
	}
	if !stopCancelling() && err == nil {
		err = ctx.Err()
	}
	// After an upgrade in place, the trial does not know what has run before.
	if err != nil && t.Inventory.Trial == nil && !trial.HasServed() && !spares.hasOptionalServed.Load() {
		d.failedStarts.Store(r.Subject, r.ID)
	}
	linkErr := trial.links.check(d.ctx)
	if errors.Is(trial.Err(), appdir.ErrLostLink) {
		trial.close()
		return rollout.Outcome{Err: cmp.Or(linkErr, trial.Err())}
	}
	if linkErr != nil { // A lost link may also be the cause of another failure.
		err = errors.Join(linkErr, err)
	}
	if err != nil {
		trial.close()
		return rollout.Outcome{Err: d.adviseOnUnstarted(r, spares.advise(err))}
	}
	result := trial.Result()
	warnings := progress.Messages(d.warnAboutChecks(ctx, result.Checked)...)
	pageNotes := limitNotes(trial.pages.Describe(ctx, result.Checked))
	d.keepWatching(r, trial)
	templates := k.writtenTargets(r.Subject.Name())
	requestNotes := limitNotes(trial.requests.Describe(ctx, true))
	sharing := d.describeData(ctx, r, former)
	return rollout.Outcome{
		Notes:   slices.Concat(d.describeTrial(k, r, result, templates), requestNotes, pageNotes, warnings, sharing),
		Checked: len(result.Checked) + len(templates),
	}
}

// restartFailed starts the FATAL programs of a set again whose sections have not changed, and the replicas that
// alive_action=stop has stopped. A release has restarted all of its programs already.
func (d *driver) restartFailed(k subjectKind, subject rollout.Subject, trial *openTrial) {
	if subject.Kind() != rollout.Set {
		return
	}
	affects := k.affects(subject.Name())
	result := trial.Result()
	hasFailed := d.processSet(func(info *process.Info) bool { return info.State == process.Fatal })
	for _, p := range d.deps.Supervisor.Processes() {
		if p.Spec.Replica != nil && p.Info.IsStoppedAsUnhealthy(p.Spec) {
			hasFailed[p.Info.Namespec()] = true
		}
	}
	for _, ns := range slices.Concat(result.Restarted, result.Started) {
		delete(hasFailed, ns)
	}
	trial.Retry(func(spec *process.Spec) bool { return hasFailed[spec.Namespec()] && affects(spec) })
}

// includeStarted makes a trial watch the affected processes that the Master has started on this node since the trial
// began. With autostarted, it also watches those that the daemon starts by itself.
func (d *driver) includeStarted(k subjectKind, r *rollout.Rollout, trial *openTrial, autostarted bool) {
	affects := k.affects(r.Subject.Name())
	scope := newNameSet(r.Scope)
	isNew := d.processSet(func(info *process.Info) bool { return !info.Start.Before(trial.began) })
	wanted := func(spec *process.Spec) bool {
		ns := spec.Namespec()
		return isNew[ns] && spec.Schedule == "" && spec.Replica == nil &&
			(scope.has(ns) || autostarted && d.deps.Supervisor.Autostarts(spec) && affects(spec))
	}
	trial.Include(wanted, findTolerated(d.view(), r))
}

// confirm carries out the Confirm task. It checks the processes that have started here since this node's trial,
// and renders the templates with the endpoints of all nodes. The outcome lists the processes that should be
// running but are not.
func (d *driver) confirm(ctx context.Context, k subjectKind, t rollout.Task) rollout.Outcome {
	select {
	case <-d.deps.Started:
	case <-ctx.Done():
		return rollout.Outcome{Err: ctx.Err()}
	}
	r := &t.Rollout
	d.mu.Lock()
	trial := d.trials[r.Subject]
	d.mu.Unlock()
	// A missing trial means that the daemon was restarted or upgraded after it activated the version.
	wasRestarted := trial == nil
	if wasRestarted {
		trial = d.newTrial(ctx, t.Rollout.Subject, false, nil)
		trial.began = time.UnixMilli(r.ID.StartedAt)
		trial.judges = d.newJudges(r)
		d.keepWatching(r, trial)
	}
	checkedBefore := trial.Result().Checked
	d.includeStarted(k, r, trial, wasRestarted)
	if err := d.includeReplicas(ctx, r, trial); err != nil {
		return rollout.Outcome{Err: err}
	}
	if len(k.targets(r.Subject.Name())) > 0 {
		d.awaitEndpointsKnown(ctx, r)
	}
	if err := cmp.Or(d.soak(ctx, k, r, trial), trial.links.check(ctx)); err != nil {
		return rollout.Outcome{Err: err}
	}
	// Requests that hang at a spare fail just before it is gone, and so just before this task.
	if err := trial.requests.Review(ctx); err != nil {
		return rollout.Outcome{Err: err}
	}
	if err := d.checkSuccessors(ctx, r); err != nil {
		return rollout.Outcome{Err: err}
	}
	result := trial.Result()
	outcome := rollout.Outcome{Failing: d.describeFailing(k, r.Subject, result)}
	checked := slices.DeleteFunc(slices.Clone(result.Checked), func(ns process.Namespec) bool {
		return slices.Contains(checkedBefore, ns)
	})
	outcome.Notes = limitNotes(trial.requests.Describe(ctx, len(checked) > 0))
	if len(checked) > 0 {
		summary := progress.Summarize(newAction(progress.Checked, process.Names(checked)))
		warnings := progress.Messages(d.warnAboutChecks(ctx, checked)...)
		pageNotes := limitNotes(trial.pages.Describe(ctx, checked))
		outcome.Notes = slices.Concat([]progress.Note{summary}, outcome.Notes, pageNotes, warnings)
		outcome.Checked = len(checked)
	}
	return outcome
}

// adopt carries out the Adopt task: the node catches up with a version that the other nodes already use. A
// program that fails with that version is logged, but causes no rollback.
func (d *driver) adopt(ctx context.Context, k subjectKind, t rollout.Task) error {
	if t.Version.Number > 0 {
		if err := k.prepare(ctx, t); err != nil {
			return err
		}
	}
	if t.InstallsApp() { // The daemon may be starting its other programs at this moment.
		select {
		case <-d.deps.Started:
		case <-ctx.Done():
			return ctx.Err()
		}
	}
	before, ran := d.allProcesses(), d.runningProcesses()
	trial := d.newTrial(ctx, t.Rollout.Subject, true, ran)
	defer trial.close()
	trial.CarryStops(d.findCarried(ctx, t))
	if err := k.activate(t, trial.Trial); err != nil {
		return err
	}
	failure := errors.Join(d.explainFailure(trial.Soak(ctx, 0)), k.commit(t))
	if failure != nil {
		d.recordResult(ctx, "", t.Rollout.Subject.Title(t.Version)+" has failed on this node", failure)
	}
	if d.snapshot().isReady {
		d.startReplacements(ctx, &t.Rollout, before, ran)
		d.askMasterToStart(ctx, startRequest{Scope: d.failedManagedProcesses(k, t.Rollout.Subject)})
	}
	return nil
}

// failedManagedProcesses returns the managed processes of a set or release that are FATAL on this node.
func (d *driver) failedManagedProcesses(k subjectKind, subject rollout.Subject) []string {
	var names []string
	affects := k.affects(subject.Name())
	for _, p := range d.deps.Supervisor.Processes() {
		if p.Info.State == process.Fatal && affects(p.Spec) && d.isManaged(p.Info.Namespec()) {
			names = append(names, fullName(p.Info.Namespec()))
		}
	}
	return names
}

// processSet returns the processes of this node that match, except jobs.
func (d *driver) processSet(matches func(*process.Info) bool) map[process.Namespec]bool {
	set := map[process.Namespec]bool{}
	for _, p := range d.deps.Supervisor.Processes() {
		if p.Spec.Schedule == "" && matches(&p.Info) {
			set[p.Info.Namespec()] = true
		}
	}
	return set
}

func (d *driver) allProcesses() map[process.Namespec]bool {
	return d.processSet(func(*process.Info) bool { return true })
}

func (d *driver) runningProcesses() map[process.Namespec]bool {
	return d.processSet(func(info *process.Info) bool { return info.State == process.Running })
}

// processesThatShouldRun returns the processes that are RUNNING, and the services that are trying or have failed to.
func (d *driver) processesThatShouldRun() map[process.Namespec]bool {
	set := d.runningProcesses()
	for _, p := range d.deps.Supervisor.Processes() {
		isService := p.Spec.Schedule == "" && (d.deps.Supervisor.Autostarts(p.Spec) || p.Spec.Replica != nil)
		if isService && (p.Info.State.IsRunning() || p.Info.State == process.Fatal) {
			set[p.Info.Namespec()] = true
		}
	}
	return set
}
