package leases

import (
	"time"

	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/cluster/lease"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/supervisor/fence"
)

// catchUpRetry is the time between two attempts to make up for a run that did not get as far as its lease.
const catchUpRetry = 30 * time.Second

// jobs is what the driver knows of the processes of this node under QUORUM.
type jobs struct {
	policy *policy       // for which they were told
	view   *cluster.View // by which the nodes of the jobs were chosen

	told     map[process.Namespec]process.Ownership // what each job has last been told
	catchUps []process.Namespec                     // the jobs with catch_up for which this node is chosen
	attempts map[process.Namespec]catchUpAttempt
}

// catchUpAttempt is the last attempt to make up for a run.
type catchUpAttempt struct {
	due   int64
	stamp uint64 // of the record of the job at that time
	at    time.Duration
}

// placement says which node runs a job next.
type placement struct {
	runsOn     string // empty for this node
	isUnplaced bool
}

// tendJobs keeps the histories, tells the processes of new rules and histories, chooses the node of each job, and makes
// up for runs that the cluster has not finished.
func (d *driver) tendJobs(v *lease.View) {
	d.histories.add(v.Histories)
	if d.turned != nil {
		close(d.turned)
		d.turned = nil
	}
	j := &d.jobs
	policy := d.policy.Load()
	view := d.base.Cluster.View()
	if j.policy != policy || j.view != view {
		d.placeJobs(policy, view)
	}
	for ns, told := range j.told {
		if now := d.Ownership(ns); now != told {
			j.told[ns] = now
			d.base.Supervisor.CheckLease(ns)
		}
	}
	for _, ns := range j.catchUps {
		d.catchUp(v, ns)
	}
}

func (d *driver) placeJobs(policy *policy, view *cluster.View) {
	j := &d.jobs
	placements := map[process.Namespec]placement{}
	told := map[process.Namespec]process.Ownership{}
	var withNewRules []process.Namespec
	j.catchUps = nil
	for _, p := range d.base.Supervisor.Processes() {
		ns := p.Spec.Namespec()
		before, wasJob := j.told[ns]
		isLeased := d.Ownership(ns).Leased
		if (isLeased || wasJob) && j.policy != policy {
			withNewRules = append(withNewRules, ns)
		}
		if !isLeased || p.Spec.Schedule == "" {
			continue
		}
		told[ns] = before
		switch n := view.NodeOfJob(ns); {
		case n == nil:
			placements[ns] = placement{isUnplaced: true}
		case n != view.Self:
			placements[ns] = placement{runsOn: n.Nick}
		case p.Spec.CatchUp:
			j.catchUps = append(j.catchUps, ns)
		}
	}
	j.policy = policy
	j.view = view
	j.told = told
	policy.placements.Store(&placements)
	for _, ns := range withNewRules {
		d.base.Supervisor.CheckLease(ns)
	}
}

// catchUp starts a job if its latest run was missed or interrupted, and no node is running it.
func (d *driver) catchUp(v *lease.View, ns process.Namespec) {
	name, now := ns.String(), fence.Now()
	owner := v.Owners[name]
	if d.claims[name] != nil || v.Histories[name].Schedule.Stopped || !isFree(v, name, now) {
		return
	}
	p, err := d.base.Supervisor.Process(ns)
	if err != nil || !p.Info.State.IsStopped() || p.Info.NextRun.IsZero() {
		return
	}
	// This node may have started after the time of a run that a lost node has not finished.
	due := max(p.Info.PendingRun, owner.Due)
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
	d.base.Supervisor.RunMissed(ns, due)
}

// isRunOver reports whether the cluster has finished the run of a job for a scheduled time.
func isRunOver(v *lease.View, name string, due int64) bool {
	return due != 0 && (v.Owners[name].HasFinished(due) || due <= v.Histories[name].LastDue(time.Now().Unix()))
}
