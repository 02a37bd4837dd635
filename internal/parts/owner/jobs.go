package owner

import (
	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/cluster/lease"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/supervisor/fence"
)

// jobs is what the driver knows of the processes of this node under QUORUM.
type jobs struct {
	policy   *policy       // for which they were told
	view     *cluster.View // by which the nodes of the jobs were chosen
	catchUps []process.Namespec
	rerun    map[process.Namespec]uint64 // the stamp of the lease whose run was repeated
}

// tendJobs tells the processes of new rules, chooses the node of each job, and repeats a run that a lost node has not finished.
func (d *driver) tendJobs(v *lease.View) {
	j, policy, view := &d.jobs, d.policy.Load(), d.base.Cluster.View()
	if j.policy != policy || j.view != view {
		d.placeJobs(policy, view)
	}
	for _, ns := range j.catchUps {
		if o := v.Owners[ns.String()]; v.Majority && o.Node != "" && !o.Mine && o.Due != 0 && o.Free <= fence.Now() && j.rerun[ns] != o.Stamp {
			j.rerun[ns] = o.Stamp
			d.base.Supervisor.RunMissed(ns, o.Due)
		}
	}
}

func (d *driver) placeJobs(policy *policy, view *cluster.View) {
	j, runsOn := &d.jobs, map[process.Namespec]string{}
	if j.catchUps = nil; j.rerun == nil {
		j.rerun = map[process.Namespec]uint64{}
	}
	var changed []process.Namespec
	for _, p := range d.base.Supervisor.Processes() {
		ns := p.Spec.Namespec()
		before := d.Ownership(ns)
		if before.Leased && p.Spec.Schedule != "" {
			if n := view.NodeOfJob(ns); n != nil && n != view.Self {
				runsOn[ns] = n.Nick
			} else if p.Spec.CatchUp && !p.Info.NextRun.IsZero() {
				j.catchUps = append(j.catchUps, ns)
			}
		}
		if before.Leased && j.policy != policy || before.RunsOn != runsOn[ns] {
			changed = append(changed, ns)
		}
	}
	j.policy, j.view = policy, view
	policy.runsOn.Store(&runsOn)
	for _, ns := range changed {
		d.base.Supervisor.CheckLease(ns)
	}
}
