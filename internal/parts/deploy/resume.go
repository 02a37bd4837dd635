package deploy

import (
	"context"
	"encoding/json"
	"maps"
	"slices"
	"time"

	"github.com/supvisors/supvisors/internal/cluster/rollout"
	"github.com/supvisors/supvisors/internal/process"
)

// handover is what an upgrade in place passes on to the next image besides the state file.
type handover struct {
	Trials map[rollout.Subject]trialOrigin `json:"trials,omitempty"`
}

// trialOrigin is the state of the node just before it changed to a version on trial.
type trialOrigin struct {
	Rollout rollout.ID         `json:"rollout"`
	Began   time.Time          `json:"began"`
	Ran     []process.Namespec `json:"ran,omitempty"`    // the processes that were RUNNING
	Failed  []process.Namespec `json:"failed,omitempty"` // those that had failed, and whose failure causes no rollback
}

// FrozenAs implements base.Freezer.
func (p *Part) FrozenAs() string { return "rollouts" }

// Freeze implements base.Freezer.
func (p *Part) Freeze(context.Context) (json.RawMessage, error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	trials := maps.Clone(p.origins)
	maps.DeleteFunc(trials, func(subject rollout.Subject, origin trialOrigin) bool {
		trial := p.snapshot().Holdings[subject].Trial
		return trial == nil || trial.Rollout != origin.Rollout
	})
	return json.Marshal(handover{Trials: trials})
}

// Thaw implements base.Freezer. An earlier release hands nothing over, so its interrupted tasks count as failed.
func (p *Part) Thaw(data json.RawMessage) error {
	p.handedOver = &handover{}
	return json.Unmarshal(data, p.handedOver)
}

// restoreTrials takes over the origins of the trials that the image before has begun.
func (d *driver) restoreTrials() {
	d.origins = map[rollout.Subject]trialOrigin{}
	if d.handedOver == nil {
		return
	}
	for subject, origin := range d.handedOver.Trials {
		d.origins[subject], d.ran[subject] = origin, map[process.Namespec]bool{}
		for _, ns := range origin.Ran {
			d.ran[subject][ns] = true
		}
	}
}

// interruptedOrigin returns the origin of the trial if a task continues a trial that an upgrade has interrupted.
func (d *driver) interruptedOrigin(t rollout.Task) (origin trialOrigin, ok bool) {
	if d.handedOver != nil && t.Action == rollout.Try {
		origin, ok = d.handedOver.Trials[t.Rollout.Subject]
	}
	return origin, ok && origin.Rollout == t.Rollout.ID
}

// recordOrigin notes the state of the processes before a trial changes them.
func (d *driver) recordOrigin(t rollout.Task) {
	origin := trialOrigin{Rollout: t.Rollout.ID, Began: time.Now()}
	isFirstRelease := t.Rollout.Subject.Kind() == rollout.Release && t.Holding.Settled.Number == 0
	for _, p := range d.base.Supervisor.Processes() {
		state := p.Info.State
		hasFailed := state == process.Fatal || state == process.Backoff || state == process.Exited && !p.Info.Expected
		if state == process.Running && p.Spec.Schedule == "" {
			origin.Ran = append(origin.Ran, p.Info.Namespec())
		} else if hasFailed && !(isFirstRelease && p.Spec.Autostart) {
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

// beginTrial comes before the change of a trial. After an upgrade in place, it repeats the soak for the processes that
// have the new version already, so that a broken version reaches no further process.
func (d *driver) beginTrial(ctx context.Context, k kind, t rollout.Task, trial *openTrial) error {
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
	d.base.Log.Info("the trial of " + r.Subject.Title(t.Version) + " continues after the upgrade")
	return d.explain(trial.Soak(ctx, r.Soak))
}
