package clustertest

import (
	"cmp"
	"slices"
	"time"

	"github.com/supvisors/supvisors/internal/apps/rollout"
	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/process"
)

// appBehavior describes a replica without a flaw.
var appBehavior = Program{StartSecs: 1, StopDuration: 300 * time.Millisecond, ExitCode: 1}

// appDriver imitates what internal/apps/deploy and the process manager do for an app on one node. Its tasks are in
// apptasks.go.
type appDriver struct {
	rolloutNode
	story *appStory
	// inUse models the node's disk, so it survives a power cut.
	inUse rollout.Version
	// hasStarted is true once the node has caught up after its boot. Until then, all its programs are outdated.
	hasStarted bool
	// outdated lists the programs whose current version the node lacks.
	outdated []string
	// spared lists the replicas that were serving when the budget refused their replacement, and the surplus ones
	// that a lenient trial has skipped.
	spared []*child
	// nextSparedRetry is the earliest time of the next attempt to replace a spared replica.
	nextSparedRetry time.Duration
}

func (d *appDriver) boot() {
	d.hasStarted = false
	d.outdated = nil
	d.sections = nil
	for _, p := range d.content().programs {
		d.loadSection(p)
	}
	d.startCores()
}

func (d *appDriver) powerOff() {
	d.stopRollouts()
	d.Kill()
}

func (d *appDriver) poll() bool {
	if d.rollouts != nil && d.rollouts.Ready() && !d.hasStarted {
		d.hasStarted = true
		d.offerPrograms()
	}
	d.retrySpared()
	return d.rolloutNode.poll()
}

func (d *appDriver) isBusy() bool {
	isRollingOut := d.latest.Phase != 0 && !d.latest.Phase.Ended()
	return isRollingOut || !d.hasStarted || len(d.rollouts.Running()) > 0 || d.modes.State != cluster.Operation
}

func (d *appDriver) content() *appVersion { return d.story.versions[d.inUse.Sum] }

func (d *appDriver) peer(nick string) *rolloutNode {
	return &d.story.drivers[d.w.Node(nick).index].rolloutNode
}

// handleSaved marks the outdated programs, and passes the roll-out's plans to the cluster core.
func (d *appDriver) handleSaved(saved rollout.Saved) {
	for _, r := range saved.Rollouts {
		if r.Subject == d.story.subject {
			d.latest = r
		}
	}
	d.outdated = nil
	if d.latest.IsOutdated(d.label, saved.Inventories[d.story.subject]) {
		for _, s := range d.sections {
			d.outdated = append(d.outdated, s.Program)
		}
	}
	d.offerPrograms()
	d.step(cluster.LocalReplicaPlans{Plans: d.latest.ReplicaPlans()})
	d.story.observeRollout(d)
}

func (d *appDriver) offerPrograms() {
	for _, s := range d.sections {
		s.IsOutdated = d.isOutdated(s.Program)
		d.step(cluster.LocalProgram{Program: s.ReplicatedProgram})
	}
}

func (d *appDriver) isOutdated(program string) bool {
	return !d.hasStarted || slices.Contains(d.outdated, program)
}

// loadSection makes a program of the version in use active, without publishing it.
func (d *appDriver) loadSection(p process.ReplicatedProgram) {
	p.Version = d.inUse.Number
	p.ReadAt = int64(d.wall() * 1e6)
	p.IsOutdated = d.isOutdated(p.Program)
	d.removeSection(p.Program)
	d.sections = append(d.sections, &section{ReplicatedProgram: p, behavior: appBehavior})
}

func (d *appDriver) removeSection(program string) {
	d.sections = slices.DeleteFunc(slices.Clone(d.sections), func(s *section) bool { return s.Program == program })
}

func (d *appDriver) preflight(v *appVersion) cluster.NodeProposal {
	proposal := cluster.NodeProposal{Nick: d.label, Programs: v.programs}
	for _, s := range d.sections {
		if v.find(s.Program) == nil {
			proposal.Removed = append(proposal.Removed, s.Name())
		}
	}
	return proposal
}

// activate switches to the version of a task, and replaces the replicas in batches under the open trial.
func (d *appDriver) activate(r *routine, task rollout.Task) {
	d.inUse = task.Version
	stopsLast := func(ch *child) bool {
		return task.Action != rollout.Adopt && task.Rollout.IsSurplus(d.label, ch.spec())
	}
	d.dropPrograms(r, stopsLast)
	for _, p := range d.content().programs {
		d.loadSection(p)
	}
	d.offerPrograms()
	stale, _ := divide(d.procs, func(ch *child) bool {
		return ch.info.IsReplica && ch.info.Replica.Version != d.inUse.Number && !ch.isLeaving
	})
	surplus, stale := divide(stale, stopsLast)
	if d.trial.isLenient {
		d.spared = append(d.spared, surplus...)
	}
	serving, down := divide(stale, (*child).isServing)
	d.replaceReplicas(r, down)
	for _, p := range d.content().programs {
		replicas, _ := divide(serving, func(ch *child) bool { return ch.info.Program == p.Program })
		d.replaceReplicas(r, replicas)
	}
}

func (d *appDriver) replaceReplicas(r *routine, replicas []*child) {
	// As in Trial.hasFailedReplicaOf, only the replicas that this trial has started count.
	isFailure := func(ch *child) bool {
		isWatched := slices.ContainsFunc(d.trial.watched, func(w watchedChild) bool { return w.child == ch })
		return isWatched && ch.hasFailed() && ch.info.Replica.Version == d.inUse.Number
	}
	err := d.changeInBatches(r, batchChange{
		replicas:      replicas,
		replace:       func(batch []*child) { d.replaceBatch(r, batch) },
		isInterrupted: d.isInterrupted,
		hasFailed:     func() bool { return slices.ContainsFunc(d.copiesOf(replicas[0].programName()), isFailure) },
	})
	if err != nil {
		serving, _ := divide(replicas, (*child).isServing)
		d.spared = append(d.spared, serving...)
		d.trial.err = cmp.Or(d.trial.err, err)
	}
}

// dropPrograms removes the programs that the version in use lacks, unless their replicas stop last. It also removes
// the replicas of a program that changes between a count and replicas=all.
func (d *appDriver) dropPrograms(r *routine, stopsLast func(*child) bool) {
	for _, s := range d.sections {
		switch next := d.content().find(s.Program); {
		case next == nil && !slices.ContainsFunc(d.copiesOf(s.Name()), stopsLast):
			d.dropReplicas(r, s)
			d.removeSection(s.Program)
			d.step(cluster.LocalProgramRemoved{Name: s.Name()})
		case next != nil && next.IsOnAllNodes != s.IsOnAllNodes:
			d.dropReplicas(r, s)
		}
	}
}

// replaceBatch gives replicas the version in use, and waits for the start of those that should run.
func (d *appDriver) replaceBatch(r *routine, batch []*child) {
	_, batch = divide(batch, func(ch *child) bool { return ch.isRemoved })
	for _, ch := range batch {
		d.setReplacing(ch, true)
		_ = d.stop(ch, cluster.OriginRollout) // An error means that the replica is stopping or down.
	}
	for _, ch := range batch {
		r.await(func() bool { return ch.info.State.IsStopped() })
		if !ch.isRemoved {
			d.step(cluster.LocalRemoved{Namespec: ch.info.Namespec()})
			ch.info.Replica.Version = d.inUse.Number
			d.setState(ch, process.Stopped)
		}
		if ch.shouldRun {
			d.launch(ch)
			d.trial.watch(ch, false)
		}
		d.setReplacing(ch, false)
	}
	r.await(func() bool { return d.trial.allRunning() || d.isInterrupted() })
}

// spec returns the parts of a replica's Spec that the roll-out core reads.
func (ch *child) spec() *process.Spec {
	return &process.Spec{
		Group:   ch.info.Group,
		Program: ch.info.Program,
		Index:   ch.info.Index,
		Replica: &ch.info.Replica.Replica,
	}
}
