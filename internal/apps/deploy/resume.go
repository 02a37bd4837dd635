package deploy

import (
	"context"
	"encoding/json"
	"maps"
	"slices"
	"time"

	"github.com/supvisors/supvisors/internal/apps/deploy/pages"
	"github.com/supvisors/supvisors/internal/apps/rollout"
	"github.com/supvisors/supvisors/internal/process"
)

// handover is the state that an in-place upgrade passes to the new binary, in addition to the state file.
type handover struct {
	Trials map[rollout.Subject]trialOrigin `json:"trials,omitempty"`
	// OldPages has the responses of old versions, which may have stopped, by program.
	OldPages map[string]pages.OldPage `json:"old_pages,omitempty"`
}

// trialOrigin is the state of the node's processes just before the node started to try a new version.
type trialOrigin struct {
	Rollout rollout.ID         `json:"rollout"`
	Began   time.Time          `json:"began"`
	Ran     []process.Namespec `json:"ran,omitempty"` // Ran lists the processes that were RUNNING.
	// Failed lists the processes that had already failed. Their failure does not cause a rollback.
	Failed []process.Namespec `json:"failed,omitempty"`
}

// FrozenAs implements base.Freezer.
func (p *Part) FrozenAs() string { return "rollouts" }

// Freeze implements base.Freezer.
func (p *Part) Freeze(context.Context) (json.RawMessage, error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	trials := maps.Clone(p.origins)
	maps.DeleteFunc(trials, func(subject rollout.Subject, origin trialOrigin) bool {
		trial := p.snapshot().Inventories[subject].Trial
		return trial == nil || trial.Rollout != origin.Rollout
	})
	return json.Marshal(handover{Trials: trials, OldPages: p.pages.Save()})
}

// Thaw implements base.Freezer.
func (p *Part) Thaw(data json.RawMessage) error {
	p.handedOver = &handover{}
	return json.Unmarshal(data, p.handedOver)
}

// restoreTrials restores the state of the trials that were running before an in-place upgrade.
func (d *driver) restoreTrials() {
	d.origins = map[rollout.Subject]trialOrigin{}
	if d.handedOver == nil {
		return
	}
	d.pages.Restore(d.handedOver.OldPages)
	for subject, origin := range d.handedOver.Trials {
		d.origins[subject], d.runningBefore[subject] = origin, map[process.Namespec]bool{}
		for _, ns := range origin.Ran {
			d.runningBefore[subject][ns] = true
		}
	}
}

// interruptedOrigin returns the saved pre-trial state if t continues a trial that an in-place upgrade
// interrupted.
func (d *driver) interruptedOrigin(t rollout.Task) (origin trialOrigin, ok bool) {
	if d.handedOver != nil && t.Action == rollout.Try {
		origin, ok = d.handedOver.Trials[t.Rollout.Subject]
	}
	return origin, ok && origin.Rollout == t.Rollout.ID
}

// recordOrigin notes the state of the processes before a trial changes them.
func (d *driver) recordOrigin(t rollout.Task) {
	origin := trialOrigin{Rollout: t.Rollout.ID, Began: time.Now()}
	isFirstRelease := t.Rollout.Subject.Kind() == rollout.Release && t.Inventory.Committed.Number == 0
	for _, p := range d.deps.Supervisor.Processes() {
		state := p.Info.State
		hasFailed := state == process.Fatal || state == process.Backoff || state == process.Exited && !p.Info.Expected
		if state == process.Running && p.Spec.Schedule == "" {
			origin.Ran = append(origin.Ran, p.Info.Namespec())
		} else if hasFailed && !(isFirstRelease && d.deps.Supervisor.Autostarts(p.Spec)) {
			origin.Failed = append(origin.Failed, p.Info.Namespec())
		}
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	d.origins[t.Rollout.Subject] = origin
}

// changedSince returns the processes that are up and were started after a trial began.
func (d *driver) changedSince(origin trialOrigin) map[process.Namespec]bool {
	return d.processSet(func(info *process.Info) bool {
		return info.State.IsRunning() && !info.Start.Before(origin.Began)
	})
}

// restartedBeforeUpgrade returns the result of changedSince if t continues an interrupted trial, and otherwise nil.
func (d *driver) restartedBeforeUpgrade(t rollout.Task) map[process.Namespec]bool {
	origin, isResumed := d.interruptedOrigin(t)
	if !isResumed {
		return nil
	}
	return d.changedSince(origin)
}

// beginTrial runs before a trial activates the new version. After an in-place upgrade, it repeats the soak for
// the processes that already run the new version, so that a broken version reaches no further process.
func (d *driver) beginTrial(ctx context.Context, k subjectKind, t rollout.Task, trial *openTrial) error {
	origin, isResumed := d.interruptedOrigin(t)
	if !isResumed {
		d.recordOrigin(t)
		return nil
	}
	r := &t.Rollout
	affects := k.affects(r.Subject.Name())
	changed := d.changedSince(origin)
	tolerated := newNameSet(r.Tolerated)
	trial.began = origin.Began
	trial.Include(func(spec *process.Spec) bool { return changed[spec.Namespec()] && affects(spec) },
		func(ns process.Namespec) bool { return slices.Contains(origin.Failed, ns) || tolerated.has(ns) })
	d.deps.Log.Info("the trial of " + r.Subject.Title(t.Version) + " continues after the upgrade")
	return d.explainFailure(trial.soakAndJudge(ctx, r.Soak, func() {}))
}
