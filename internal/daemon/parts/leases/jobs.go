package leases

import (
	"maps"
	"time"

	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/cluster/lease"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/supervisor/fence"
)

// catchUpRetry is the delay between attempts to start a missed run of a job, if the last attempt did not get a
// lease.
const catchUpRetry = 30 * time.Second

// jobs is the driver's state for the scheduled jobs of this node that need a lease.
type jobs struct {
	// policy, view and isRejoining are the inputs from which placeJobs last chose the node of each job.
	policy      *policy
	view        *cluster.View
	isRejoining bool

	// notified holds the ownership state of which each job was last notified.
	notified map[process.Namespec]process.Ownership
	// catchUps lists the jobs with the catch_up option that this node has been chosen to run.
	catchUps []process.Namespec
	attempts map[process.Namespec]catchUpAttempt
	// seen holds the jobs that this node has had, until their application leaves the cluster.
	seen map[process.Namespec]bool
}

// catchUpAttempt records the last attempt to start a missed run of a job.
type catchUpAttempt struct {
	due   int64
	stamp uint64 // stamp is the Stamp of the job's lease record at the time of the attempt.
	at    time.Duration
}

// placement says which node runs a job next.
type placement struct {
	runsOn     string // runsOn is the nickname of that node, or "" for this node.
	isUnplaced bool
	lostNodes  process.NameList
	// isRejoining is true while this node delays the job's runs after a partition.
	isRejoining bool
}

// placeJob returns a placement that has only the node of a job.
func placeJob(view *cluster.View, ns process.Namespec) placement {
	switch n := view.NodeOfJob(ns); n {
	case nil:
		return placement{isUnplaced: true}
	case view.Self:
		return placement{}
	default:
		return placement{runsOn: n.Nick}
	}
}

// hasMovedJob reports whether the view chooses another node for any job. All nodes must follow such a change at once,
// because a run is lost if it falls due while each node leaves it to another.
func (p *policy) hasMovedJob(view *cluster.View) bool {
	placements := p.placements.Load()
	if placements == nil {
		return false
	}
	for ns, before := range *placements {
		if at := placeJob(view, ns); at.runsOn != before.runsOn || at.isUnplaced != before.isUnplaced {
			return true
		}
	}
	return false
}

// updateJobs stores the job histories, notifies processes of changed rules and histories, chooses the node for
// each job, and starts the runs that the cluster missed or did not finish.
func (d *driver) updateJobs(v *lease.View) {
	d.histories.add(v.Histories)
	if d.stepDone != nil {
		close(d.stepDone)
		d.stepDone = nil
	}
	j := &d.jobs
	policy := d.policy.Load()
	view := d.deps.Cluster.View()
	d.releaseStopsOfAll(v, view)
	if j.policy != policy || j.view != view || j.isRejoining != d.partition.isWaiting {
		d.placeJobs(policy, view)
		d.clearRemovedOutcomes(view)
		policy.forgetRemoved(view)
	}
	for ns, notified := range j.notified {
		now := d.Ownership(ns)
		if now.RunsOn == "" {
			d.failLostRun(v, ns, now.Job)
		}
		if now != notified {
			d.storeZone(ns, now)
			j.notified[ns] = now
			d.deps.supervisor.CheckLease(ns)
		}
	}
	for _, ns := range j.catchUps {
		d.catchUp(v, ns)
	}
}

func (d *driver) placeJobs(policy *policy, view *cluster.View) {
	j := &d.jobs
	placements := map[process.Namespec]placement{}
	notified := map[process.Namespec]process.Ownership{}
	var withNewRules []process.Namespec
	j.catchUps = nil
	lostNodes := downNodes(view)
	for _, p := range d.deps.supervisor.Processes() {
		ns := p.Spec.Namespec()
		before, wasJob := j.notified[ns]
		isLeased := d.LocalOwnership(p.Spec).Leased
		if (isLeased || wasJob) && j.policy != policy {
			withNewRules = append(withNewRules, ns)
		}
		if !isLeased || p.Spec.Schedule == "" {
			continue
		}
		notified[ns] = before
		if view.Process(ns) != nil {
			j.seen[ns] = true
		}
		at := placeJob(view, ns)
		at.lostNodes = lostNodes
		at.isRejoining = p.Spec.Replica != nil && d.partition.isWaiting
		if p.Spec.CatchUp && at.runsOn == "" && !at.isUnplaced {
			j.catchUps = append(j.catchUps, ns)
		}
		placements[ns] = at
	}
	j.policy = policy
	j.view = view
	j.isRejoining = d.partition.isWaiting
	j.notified = notified
	maps.DeleteFunc(j.attempts, func(ns process.Namespec, _ catchUpAttempt) bool {
		_, isJob := notified[ns]
		return !isJob
	})
	policy.placements.Store(&placements)
	for _, ns := range withNewRules {
		d.deps.supervisor.CheckLease(ns)
	}
}

// forgetRemoved drops the cached rules of the processes that no node has any more.
func (p *policy) forgetRemoved(view *cluster.View) {
	for ns := range p.leased.Range {
		if view.Process(ns.(process.Namespec)) == nil {
			p.leased.Delete(ns)
		}
	}
}

// catchUp starts a job if its latest run was missed or interrupted, and no node is running it.
func (d *driver) catchUp(v *lease.View, ns process.Namespec) {
	name, now := ns.String(), fence.Now()
	owner := v.Owners[name]
	if d.claims[name] != nil || d.Ownership(ns).Job.Stopped || !isFree(v, name, now) {
		return
	}
	p, err := d.deps.supervisor.Process(ns)
	if err != nil || !p.Info.State.IsStopped() || p.Info.NextRun.IsZero() {
		return
	}
	// Also consider the run in the lease record: a lost node may have left it unfinished before this node
	// started.
	due := p.Info.PendingRun
	if !process.IsAhead(owner.Due, time.Now().Unix()) {
		due = max(due, owner.Due)
	}
	if due == 0 || isRunOver(v, name, due) {
		return
	}
	last := d.jobs.attempts[ns]
	if last.due == due && last.stamp == owner.Stamp && now-last.at < catchUpRetry {
		return
	}
	if d.jobs.attempts == nil {
		d.jobs.attempts = map[process.Namespec]catchUpAttempt{}
	}
	d.jobs.attempts[ns] = catchUpAttempt{due: due, stamp: owner.Stamp, at: now}
	d.deps.supervisor.RunMissed(ns, due)
}

// isRunOver reports whether the cluster has finished the run of a job for a scheduled time.
func isRunOver(v *lease.View, name string, due int64) bool {
	now := time.Now().Unix()
	return due != 0 && (v.Owners[name].HasFinished(due, now) || due <= v.Histories[name].LastDue(now))
}
