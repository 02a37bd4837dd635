package clustertest

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/supvisors/supvisors/internal/apps/rollout"
	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/cluster/settings"
	"github.com/supvisors/supvisors/internal/process"
)

// This file simulates the tasks for an app. It follows trials.go and replicatasks.go in internal/apps/deploy.

// These limits equal assignTimeout, startTimeout and stuckGrace of the real driver.
const (
	assignTimeout = time.Minute
	settleTimeout = 10 * time.Minute
	stuckGrace    = 3 * time.Second
)

func (d *appDriver) runTask(r *routine, task rollout.Task) rollout.Outcome {
	ro := &task.Rollout
	outcome := rollout.Outcome{Retained: task.Inventory.Retained}
	switch task.Action {
	case rollout.Try:
		return d.try(r, task)
	case rollout.Launch:
		return d.settleReplicas(r, ro)
	case rollout.Confirm:
		return d.confirm(r, ro)
	case rollout.Prepare:
		r.sleep(d.w.between(0, time.Second))
	case rollout.Rollback:
		outcome.Err = d.rollBack(r, task)
	case rollout.ReplaceSpared:
		d.replaceSpared(r)
	case rollout.Commit:
		d.dropPrograms(r, func(*child) bool { return false })
	case rollout.Adopt:
		r.sleep(d.w.between(0, 8*time.Second)) // The node fetches and prepares the version.
		d.trial = &trial{isLenient: true}
		d.activate(r, task)
	}
	d.trial = nil
	return outcome
}

func (d *appDriver) try(r *routine, task rollout.Task) rollout.Outcome {
	ro := &task.Rollout
	d.trial = &trial{startedAt: d.w.now, isLenient: ro.IsFinal}
	d.activate(r, task)
	outcome := rollout.Outcome{Err: d.trial.err}
	if outcome.Err == nil {
		outcome = d.confirm(r, ro)
	}
	if ro.IsFinal {
		outcome.Err = nil
	}
	if d.isCancelled && outcome.Err == nil {
		outcome.Err = context.Canceled // The node may not have replaced all its replicas.
	}
	d.trial.isOpen = outcome.Err == nil
	return outcome
}

// confirm waits for the node's new replicas, and soaks those that the trial has not judged yet.
func (d *appDriver) confirm(r *routine, ro *rollout.Rollout) rollout.Outcome {
	if d.trial == nil { // The node was restarted after its turn.
		d.trial = &trial{isOpen: true}
	}
	if b := d.awaitReplicas(r, ro, assignTimeout, findUnstarted); b.err() != nil {
		return rollout.Outcome{Err: b.err()}
	}
	before := len(d.trial.watched)
	for _, ch := range d.procs {
		counts := ch.shouldRun && ro.ChangeOf(ch.spec()) != nil && !ro.IsSurplus(d.label, ch.spec())
		isJudged := ch.hasFailed() && d.trial.err != nil
		if counts && !isJudged && ch.launched >= d.trial.startedAt {
			d.trial.watch(ch, false)
		}
	}
	checked := len(d.trial.watched) - before
	if err := d.soak(r, ro.Soak); err != nil {
		return rollout.Outcome{Err: err}
	}
	return rollout.Outcome{Checked: checked}
}

func (d *appDriver) rollBack(r *routine, task rollout.Task) error {
	d.trial = &trial{isLenient: true}
	d.activate(r, task)
	if !d.rollouts.Ready() || task.Rollout.Phase != rollout.RollingBack {
		return d.trial.err
	}
	b := d.awaitReplicas(r, &task.Rollout, assignTimeout, findUnstarted)
	return errors.Join(b.err(), d.trial.err)
}

// settleReplicas performs the task Launch.
func (d *appDriver) settleReplicas(r *routine, ro *rollout.Rollout) (o rollout.Outcome) {
	timeout := settleTimeout
	if ro.RollbackErrors != "" || ro.IsFinal && len(ro.Failing) > 0 {
		timeout = stuckGrace
	}
	b := d.awaitReplicas(r, ro, timeout, findUnsettled)
	if ro.Phase == rollout.Launching {
		o.Failing = slices.Concat(b.stuck, b.changing, b.tolerated)
		if err := d.storeCounts(r, ro); err != nil {
			o.Failing = append(o.Failing, err.Error())
		}
	} else if !ro.IsFinal {
		o.Err = b.err()
	}
	return o
}

func (d *appDriver) storeCounts(r *routine, ro *rollout.Rollout) error {
	request := cluster.ChangeSettings{Clock: ro.Clock}
	for _, change := range ro.Replicas {
		if record, ok := change.ScaleUpdate(d.core.View().Settings); ok {
			request.Records = append(request.Records, record)
		}
	}
	if ro.IsRemoval() {
		request.Records = []settings.Record{{Key: settings.Key{Application: d.story.subject.Name(), Kind: settings.Reset}}}
	}
	if len(request.Records) == 0 {
		return nil
	}
	return d.ask(r, request)
}

// replicaBacklog lists the replicas that have not reached the state that a roll-out plans for them. Each entry is a
// message that names a replica or its program, and gives the reason.
type replicaBacklog struct {
	// changing lists the replicas that have yet to start, stop or move.
	changing []string
	// stuck lists the replicas that cannot make progress.
	stuck []string
	// tolerated lists the failing replicas that were already down before the roll-out, which does not wait for them.
	tolerated []string
}

func (b *replicaBacklog) size() int { return len(b.changing) + len(b.stuck) }

func (b *replicaBacklog) err() error {
	if b.size() == 0 {
		return nil
	}
	return fmt.Errorf("stuck %q, changing %q", b.stuck, b.changing)
}

// awaitReplicas waits until find returns an empty backlog, a replica stays stuck, or the timeout has passed.
func (d *appDriver) awaitReplicas(
	r *routine, ro *rollout.Rollout, timeout time.Duration, find func(*cluster.View, *rollout.Rollout) replicaBacklog,
) (b replicaBacklog) {
	end := d.w.now + timeout
	isOver := func() bool {
		b = find(d.core.View(), ro)
		return b.size() == 0 || d.isCancelled || d.w.now >= end
	}
	for !isOver() {
		if len(b.stuck) == 0 {
			r.await(func() bool { return isOver() || len(b.stuck) > 0 })
			continue
		}
		r.awaitFor(stuckGrace, func() bool { return isOver() || len(b.stuck) == 0 })
		if len(b.stuck) > 0 {
			break
		}
	}
	return b
}

// findUnstarted returns the replicas that the Master has yet to start on the local node.
func findUnstarted(v *cluster.View, ro *rollout.Rollout) (b replicaBacklog) {
	isLocal := func(o cluster.Offer) bool { return o.Identifier == v.Self.Identifier }
	for _, change := range ro.Replicas {
		p := v.Program(change.Program)
		if p == nil || !slices.ContainsFunc(p.Offers, isLocal) {
			continue
		}
		for _, r := range p.Replicas {
			isHere := r.Nick == v.Self.Nick || r.Destination == v.Self.Nick
			if isHere && !r.IsStopped && (r.Info == nil || r.Info.State == process.Stopped) {
				b.changing = append(b.changing, r.Name.Process+": "+r.Reason)
			}
		}
	}
	return b
}

// findUnsettled compares the replicas of a roll-out in the whole cluster with their plans.
func findUnsettled(v *cluster.View, ro *rollout.Rollout) (b replicaBacklog) {
	for _, change := range ro.Replicas {
		wanted := change.After
		if ro.Phase == rollout.RollingBack {
			wanted = change.Before
		}
		p := v.Program(change.Program)
		if wanted != nil && (p == nil || ro.Phase == rollout.RollingBack && v.ContradictsScale(p)) {
			b.stuck = append(b.stuck, "no node has the wanted section of "+change.Program.Process)
		}
		if p == nil {
			continue
		}
		for _, r := range p.Surplus {
			if !r.IsStandIn {
				b.changing = append(b.changing, r.Name.Process+": "+r.Reason)
			}
		}
		for _, r := range p.Replicas {
			switch {
			case !r.AwaitsCatchUp:
				b.addReplica(v, &change, r)
			case ro.Phase == rollout.Launching && r.Nick != "" && !r.IsStopped:
				b.changing = append(b.changing, r.Name.Process+": its node has not caught up")
			}
		}
	}
	return b
}

func (b *replicaBacklog) addReplica(v *cluster.View, change *cluster.ReplicaChange, r cluster.ReplicaView) {
	holder := v.Instance(r.Identifier)
	isStuck := r.Progress == cluster.ReplicaStuck && (holder == nil || holder.State == cluster.InstanceRunning)
	isCrashing := r.Info != nil && (r.Info.State == process.Backoff || r.Info.State == process.Exited)
	switch text := r.Name.Process + ": " + r.Reason; {
	case r.IsStopped, r.Progress == cluster.ReplicaReady && !r.WillMove:
	case r.Nick == "" && slices.Contains(change.Pending, r.Index):
	case r.HeldBack != "":
		b.stuck = append(b.stuck, r.Name.Process+" cannot leave "+r.Nick+": "+r.HeldBack)
	case (isStuck || isCrashing) && slices.Contains(change.Down, r.Index):
		b.tolerated = append(b.tolerated, text)
	case isStuck:
		b.stuck = append(b.stuck, text)
	default:
		b.changing = append(b.changing, text)
	}
}
