package deploy

import (
	"context"
	"errors"
	"slices"
	"strings"
	"time"

	"github.com/supvisors/supvisors/internal/api/ops/progress"
	"github.com/supvisors/supvisors/internal/apps/rollout"
	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/cluster/settings"
	"github.com/supvisors/supvisors/internal/daemon/clusternode"
	"github.com/supvisors/supvisors/internal/process"
)

// This file has the steps in which the tasks of a roll-out wait for the scheduler.

const (
	// assignTimeout is how long a node waits for the Master to start the next of its new replicas.
	assignTimeout = time.Minute
	// stuckGrace is how long a replica must stay stuck before the Master gives up on it. The report of a node can
	// arrive before the states of its processes.
	stuckGrace = 3 * time.Second
	// failoverWait is how long after a node's last tick a roll-out still waits for the replicas of that node. By then
	// the node is lost, or a Master that reaches it has taken over, unless several links are cut.
	failoverWait = time.Minute
	// catchUpWait is how long a committed roll-out waits for a left-out node to catch up and replace its replicas.
	catchUpWait = time.Minute
)

// replicaBacklog lists the replicas that have not reached the state that a roll-out plans for them. Each entry is a
// message for users.
type replicaBacklog struct {
	// changing describes the replicas that the cluster is still starting, moving or stopping. stuck describes the
	// failures that the cluster cannot repair.
	changing, stuck []string
	// tolerated holds the replicas that do not run, and did not run before the roll-out either. It also holds those
	// that are out of the Master's reach.
	tolerated []string
	// unleased holds the exclusive replicas of an app that wait for a majority of the voters. No version changes that.
	unleased []string
}

func (b replicaBacklog) size() int { return len(b.changing) + len(b.stuck) }

func (b replicaBacklog) err() error {
	if b.size() == 0 {
		return nil
	}
	return errors.New(strings.Join(limitLines(slices.Concat(b.stuck, b.changing)), "\n"))
}

func describeReplica(r cluster.ReplicaView) string {
	return missingProcess{Name: r.Name.String(), Reason: r.Reason}.String()
}

func describeUnstopped(r cluster.ReplicaView) string {
	switch {
	case !r.IsSpare || r.Info == nil:
	case r.Info.State == process.Running:
		return "the spare " + r.Name.String() + " still serves on " + r.Nick
	case r.Info.State == process.Stopping:
		return "the spare " + r.Name.String() + " finishes its requests and stops on " + r.Nick
	}
	return r.Name.String() + " has not stopped on " + r.Nick
}

// findUnstarted returns the replicas that the Master has yet to start on the local node.
func findUnstarted(v *cluster.View, r *rollout.Rollout) (b replicaBacklog) {
	isLocal := func(o cluster.Offer) bool { return o.Identifier == v.Self.Identifier }
	for _, change := range r.Replicas {
		p := v.Program(change.Program)
		isRemoved := change.After == nil && r.Phase != rollout.RollingBack
		if p == nil || isRemoved || !p.IsService() || !slices.ContainsFunc(p.Offers, isLocal) {
			continue
		}
		for _, replica := range p.RegularReplicas() {
			isHere := replica.Nick == v.Self.Nick || replica.Destination == v.Self.Nick
			isUnstarted := replica.Info == nil || replica.Info.State == process.Stopped
			if isHere && isUnstarted && !replica.IsStopped {
				b.changing = append(b.changing, describeReplica(replica))
			}
		}
	}
	return b
}

// findUnsettled compares the replicas of a roll-out in the whole cluster with their plans.
func findUnsettled(v *cluster.View, r *rollout.Rollout) (b replicaBacklog) {
	for _, change := range r.Replicas {
		wanted := change.After
		if r.Phase == rollout.RollingBack {
			wanted = change.Before
		}
		p := v.Program(change.Program)
		if p == nil {
			if wanted != nil {
				b.stuck = append(b.stuck, "no node has the program "+change.Program.String())
			}
			continue
		}
		// Without the plan, the scheduler would take the count of the withdrawn version for a reason to drop the scale.
		if r.Phase == rollout.RollingBack && wanted != nil && v.ContradictsScale(p) {
			b.stuck = append(b.stuck, "no node has restored the replicas option of "+p.Name.String())
		}
		for _, surplus := range p.Surplus {
			if !surplus.Info.IsRunOfApp() && !surplus.IsRunningTask && !surplus.IsStandIn {
				b.addUnstopped(v, surplus)
			}
		}
		switch spare := p.Spare(); {
		case spare == nil:
		case p.SpareFailure != "":
			b.stuck = append(b.stuck, p.SpareFailure)
		default:
			b.addUnstopped(v, *spare)
		}
		if p.IsService() {
			for _, replica := range p.RegularReplicas() {
				switch {
				case staysOnSickNode(r, replica), replica.AwaitsCatchUp:
				case r.Subject.Kind() == rollout.App && lacksMajority(replica):
					b.addUnleased(&change, replica)
				default:
					b.addReplica(v, &change, replica)
				}
			}
		}
	}
	return b
}

// findLeftBehind returns the replicas that keep their version on a node that the roll-out could not reach in time. Unlike
// a sick node, such a node is expected to catch up as soon as the version is committed.
func findLeftBehind(v *cluster.View, r *rollout.Rollout) (b replicaBacklog) {
	for _, change := range r.Replicas {
		p := v.Program(change.Program)
		if p == nil || p.IsManualTask {
			continue
		}
		for _, replica := range p.RegularReplicas() {
			if replica.AwaitsCatchUp && replica.Nick != "" && !replica.IsStopped && !r.IsSick(replica.Nick) {
				b.changing = append(b.changing, describeStranded(replica.Name, replica.Nick))
			}
		}
	}
	return b
}

// lacksMajority reports whether an exclusive replica waits for a lease that no majority can grant.
func lacksMajority(r cluster.ReplicaView) bool {
	return !r.IsStopped && r.Info != nil && r.Info.BlockedBy == process.Majority &&
		r.Info.WaitKind == process.WaitForLease
}

// addUnleased adds a replica that lacks a majority. If the version brings its program, the result is degraded.
func (b *replicaBacklog) addUnleased(change *cluster.ReplicaChange, r cluster.ReplicaView) {
	text := missingProcess{Name: r.Name.String(), Reason: "it is exclusive, and the voters have no majority"}.String()
	b.unleased = append(b.unleased, text)
	if change.Before == nil {
		b.tolerated = append(b.tolerated, text)
	}
}

// isOutOfReach reports whether the node of a replica has been silent for failoverWait, without being lost.
func isOutOfReach(v *cluster.View, r cluster.ReplicaView) bool {
	holder := v.Instance(r.Identifier)
	return holder != nil && holder.State != cluster.InstanceRunning && v.Self.TickAt.Sub(holder.TickAt) >= failoverWait
}

func describeOutOfReach(r cluster.ReplicaView) string {
	return r.Name.String() + " may still run another version on " + r.Nick + ", which the Master does not reach"
}

func (b *replicaBacklog) addUnstopped(v *cluster.View, r cluster.ReplicaView) {
	if isOutOfReach(v, r) {
		b.tolerated = append(b.tolerated, describeOutOfReach(r))
	} else {
		b.changing = append(b.changing, describeUnstopped(r))
	}
}

func (b *replicaBacklog) addReplica(v *cluster.View, change *cluster.ReplicaChange, r cluster.ReplicaView) {
	holder := v.Instance(r.Identifier)
	awaitsFailover := holder != nil && holder.State != cluster.InstanceRunning
	isStuck := r.Progress == cluster.ReplicaStuck && !awaitsFailover
	isCrashing := r.Info != nil && (r.Info.State == process.Backoff || r.Info.State == process.Exited)
	switch {
	case r.IsStopped, r.Progress == cluster.ReplicaReady && !r.WillMove:
	case r.Nick == "" && slices.Contains(change.Pending, r.Index):
	case isOutOfReach(v, r):
		b.tolerated = append(b.tolerated, describeOutOfReach(r))
	case r.HeldBack != "":
		b.stuck = append(b.stuck, r.Name.String()+" cannot leave "+r.Nick+": "+r.HeldBack)
	case r.Progress == cluster.ReplicaReady:
		b.changing = append(b.changing, r.Name.String()+" has not left "+r.Nick)
	case (isStuck || isCrashing) && slices.Contains(change.Down, r.Index):
		b.tolerated = append(b.tolerated, describeReplica(r))
	case isStuck:
		b.stuck = append(b.stuck, describeReplica(r))
	default:
		b.changing = append(b.changing, describeReplica(r))
	}
}

// awaitReplicas waits until find returns an empty backlog, and returns the last backlog. It gives up if a replica
// stays stuck, if the backlog does not shrink within the timeout, or if ctx ends.
func (d *driver) awaitReplicas(
	ctx context.Context, r *rollout.Rollout, timeout time.Duration,
	find func(*cluster.View, *rollout.Rollout) replicaBacklog,
) replicaBacklog {
	if len(r.Replicas) == 0 {
		return replicaBacklog{}
	}
	scheduler := d.deps.Scheduler
	// The scheduler handles its events in order. After any reply, its view has this node's latest plans and programs.
	_, _ = scheduler.Ask(ctx, cluster.ChangeSettings{})
	watch := scheduler.Watch(clusternode.ViewQueue)
	defer watch.Close()
	var stalled, stuck <-chan time.Time
	smallest := 0
	for {
		b := find(scheduler.View(), r)
		if b.size() == 0 {
			return b
		}
		if stalled == nil || b.size() < smallest {
			smallest = b.size()
			stalled = time.After(timeout)
		}
		if len(b.stuck) == 0 {
			stuck = nil
		} else if stuck == nil {
			stuck = time.After(stuckGrace)
		}
		select {
		case <-watch.C:
			continue
		case <-stuck:
		case <-stalled:
		case <-ctx.Done():
		}
		return b
	}
}

// awaitLocalStarts waits until the Master has started the replicas of this node.
func (d *driver) awaitLocalStarts(ctx context.Context, r *rollout.Rollout) error {
	timeout := assignTimeout
	hasIncompatible := func(c cluster.ReplicaChange) bool { return len(c.Incompatible)+len(c.IncompatibleProcesses) > 0 }
	if slices.ContainsFunc(r.Replicas, hasIncompatible) {
		timeout = startTimeout // An incompatible program may be slow to stop.
	}
	return d.awaitReplicas(ctx, r, timeout, findUnstarted).err()
}

// includeReplicas waits until the Master has started the new replicas of this node, and makes the trial judge all
// replicas that have started here since it began.
func (d *driver) includeReplicas(ctx context.Context, r *rollout.Rollout, trial *openTrial) error {
	if err := d.awaitLocalStarts(ctx, r); err != nil {
		return err
	}
	counts := func(spec *process.Spec) bool { return r.ChangeOf(spec) != nil && !r.IsSurplus(d.deps.NodeName, spec) }
	wasDown := func(spec *process.Spec) bool { return slices.Contains(r.ChangeOf(spec).Down, spec.Index) }
	trial.IncludeReplicas(trial.began, counts, wasDown)
	return nil
}

// settleReplicas is the part of the Launch task in which the Master waits until all replicas that count are RUNNING
// and the surplus ones are gone. It adds the result to the task's outcome.
func (d *driver) settleReplicas(ctx context.Context, r *rollout.Rollout, o *rollout.Outcome) {
	timeout := startTimeout
	if r.RollbackErrors != "" {
		timeout = stuckGrace // Replicas may be waiting for a node that could not roll back.
	}
	if r.IsFinal && len(r.Failing) > 0 {
		timeout = stuckGrace // The result is known, and a user may be waiting to go further back.
	}
	if r.Phase == rollout.Launching {
		behind := d.awaitReplicas(ctx, r, min(timeout, catchUpWait), findLeftBehind)
		o.Failing = append(o.Failing, limitLines(behind.changing)...)
	}
	b := d.awaitReplicas(ctx, r, timeout, findUnsettled)
	if r.Phase == rollout.Changing && r.Checked == 0 { // No other program shows that the version works.
		b.stuck = append(b.stuck, b.unleased...)
	}
	if r.Phase != rollout.Launching {
		if !r.IsFinal { // A final roll-out reports its replicas in the phase Launching.
			o.Err = errors.Join(o.Err, b.err())
		}
		return
	}
	for _, text := range limitLines(b.unleased) {
		o.Notes = append(o.Notes, progress.Message("warning: "+text+
			"; the replica starts without the deploy's checks once a majority is back"))
	}
	// It is too late for a rollback, so the failures are only reported.
	o.Failing = append(o.Failing, limitLines(slices.Concat(b.stuck, b.changing, b.tolerated))...)
	o.Failing = append(o.Failing, limitLines(findStranded(d.deps.Scheduler.View(), r))...)
	if err := d.storeCounts(ctx, r); err != nil && !onlySickNodesLackCounts(d.deps.Scheduler.View(), r) {
		o.Failing = append(o.Failing, "the counts of the replicas are not stored: "+err.Error())
	}
}

// storeCounts adapts the counts that scale has set to a committed version. After an undeploy, it removes all
// settings of the app.
func (d *driver) storeCounts(ctx context.Context, r *rollout.Rollout) error {
	request := cluster.ChangeSettings{Clock: r.Clock}
	for _, change := range r.Replicas {
		if record, ok := change.ScaleUpdate(d.deps.Scheduler.View().Settings); ok {
			request.Records = append(request.Records, record)
		}
	}
	if r.IsRemoval() {
		request.Records = []settings.Record{{Key: settings.Key{Application: r.Subject.Name(), Kind: settings.Reset}}}
	}
	if len(request.Records) == 0 {
		return nil
	}
	_, err := d.deps.Scheduler.Ask(ctx, request)
	return err
}

// keepSettings stores the result of rollout.Rollout.KeepSettings in the background.
func (d *driver) keepSettings(r *rollout.Rollout) {
	if request, isNeeded := r.KeepSettings(d.deps.Scheduler.View().Settings); isNeeded {
		d.spawn(func() { _, _ = d.deps.Scheduler.Ask(d.ctx, request) }) // A node that cannot store it retries by itself.
	}
}

// removeRetiredPrograms removes the replicated programs that a committed version lacks. The node's trial has kept
// them, so that they could stop last.
func (d *driver) removeRetiredPrograms(ctx context.Context, k subjectKind, t rollout.Task) error {
	subject := t.Rollout.Subject
	if !subject.HasConfiguration() {
		return nil
	}
	retired := d.preflightReplicas(d.deps.Supervisor.Loaded().Groups, k.affects(subject.Name())).Removed
	if len(retired) == 0 {
		return nil
	}
	trial := d.newTrial(ctx, t.Rollout.Subject, true, nil)
	defer trial.close()
	if t.Version.Number == 0 {
		trial.EndRuns()
	}
	trial.StopWith(findRemovedRuns(d.deps.Scheduler.View(), listRetiredPrograms(&t.Rollout)))
	// Skip the other services: their outdated replicas may be the only ones that serve, and no budget limits how many
	// surplus replicas stop at once.
	trial.SkipSurplus(func(spec *process.Spec) bool {
		return spec.Schedule == "" && !slices.Contains(retired, process.Namespec{Group: spec.Group, Process: spec.Program})
	})
	trial.Update(func(group string) bool {
		return slices.ContainsFunc(retired, func(name process.Namespec) bool { return name.Group == group })
	})
	return trial.Err()
}
