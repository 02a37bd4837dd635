package leases

import (
	"cmp"
	"slices"
	"time"

	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/cluster/lease"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/state/history"
	"github.com/supvisors/supvisors/internal/supervisor"
	"github.com/supvisors/supvisors/internal/supervisor/event"
	"github.com/supvisors/supvisors/internal/supervisor/fence"
)

// The outcome of a job under a lease is part of its lease.History, so it outlives the process and the node of the run.

// shareOutcome passes the outcome of a local job on to the other nodes.
func (p *Part) shareOutcome(ev event.Event) {
	var o process.Outcome
	var spec *process.Spec
	switch ev := ev.(type) {
	case event.StateChanged:
		o, spec = ev.Info.Outcome, ev.Spec
	case event.RunChanged:
		o, spec = ev.Info.Outcome, ev.Spec
	}
	if o.Result != "" && p.LocalOwnership(spec).Leased {
		p.storeOutcome(spec.Namespec(), o)
	}
}

func (p *Part) storeOutcome(ns process.Namespec, o process.Outcome) {
	o.Node = cmp.Or(o.Node, p.deps.Cluster.Nick())
	p.histories.add(lease.Histories{ns.String(): {Outcome: o}})
	p.wakeLoop()
}

// storeSucceededRun records a scheduled run as finished if it has succeeded under the claim's lease. The release of the
// lease does that too, but only with a majority. If the nodes stop before that, catch_up would repeat the run.
func (d *driver) storeSucceededRun(name string, c *claim) {
	o := d.histories.get()[name].Outcome
	if c.released && c.Due != 0 && o.Result == process.RunSucceeded && o.Token != 0 && o.Token == c.held.Token {
		d.histories.add(lease.Histories{name: {LastRun: lease.FinishedRun{Due: c.Due, Token: o.Token}}})
	}
}

// clusterJob returns what this node knows about the runs of a job in the cluster.
func (p *Part) clusterJob(name string, lostNodes process.NameList) process.ClusterJob {
	h := p.histories.get()[name]
	job := process.ClusterJob{
		LastDue:       h.LastDue(time.Now().Unix()),
		Stopped:       h.Schedule.Stopped,
		Request:       h.Schedule.Clock,
		Zone:          h.Zone.Zone,
		LastBegun:     h.LastRun.Due,
		Token:         h.Owner.Token,
		Outcome:       h.Outcome,
		LastSuccess:   h.LastSuccess().Time,
		LostNodes:     lostNodes,
		LacksMajority: p.NoMajority() != "",
	}
	v := p.view.Load()
	if v == nil {
		return job
	}
	job.IsCurrent = v.Majority && v.Joined && v.GrantsAt == 0 && v.Histories[name].LastRun == h.LastRun
	if owner := v.Owners[name]; owner.Node != "" && owner.Node != p.deps.Cluster.Nick() {
		job.LastBegun = cmp.Or(owner.Due, job.LastBegun)
		if v.Majority && owner.Until > fence.Now() && !slices.Contains(lostNodes.Names(), owner.Node) {
			job.RunningOn = owner.Node
		}
	}
	return job
}

// downNodes returns the nicks of the nodes that have gone down, except for a restart or an upgrade.
func downNodes(view *cluster.View) process.NameList {
	var nicks []string
	for _, n := range view.Instances {
		if kind := n.DownReason.Kind; kind != cluster.Present && kind != cluster.WasRestarted {
			nicks = append(nicks, n.Nick)
		}
	}
	return process.NewNameList(nicks...)
}

// failLostRun records a failure if the lease of a run has expired without an outcome.
func (d *driver) failLostRun(v *lease.View, ns process.Namespec, job process.ClusterJob) {
	name := ns.String()
	owner := v.Owners[name]
	if !job.IsCurrent || owner.Node == "" || owner.Mine || owner.Free > fence.Now() || job.Outcome.Token >= owner.Token {
		return
	}
	o := process.Outcome{
		Result: process.RunFailed,
		Reason: "its node " + owner.Node + " was lost during the run",
		Node:   owner.Node,
		Time:   time.Now().Unix(),
		Token:  owner.Token,
	}.Following(job.Outcome)
	o.Serial = 0 // If the node returns with the real outcome, that one counts.
	d.storeOutcome(ns, o)
	d.deps.History.Add(history.Record{
		Kind:    history.Process,
		Name:    name,
		Event:   history.EventLostRun,
		Text:    "a run of " + name + " has failed: " + o.Reason,
		Outcome: o.Reason,
		Job:     true,
	})
}

// clearRemovedOutcomes clears the outcomes of the jobs whose application has left the cluster, so that a new job of the
// same name does not inherit them.
func (d *driver) clearRemovedOutcomes(view *cluster.View) {
	if d.deps.supervisor.State() != supervisor.Running {
		return
	}
	for ns := range d.jobs.seen {
		if view.Process(ns) != nil || len(view.ProgramsOf(ns.Group)) > 0 {
			continue
		}
		delete(d.jobs.seen, ns)
		h := d.histories.get()[ns.String()]
		d.storeOutcome(ns, process.Outcome{Token: h.Owner.Token}.Following(h.Outcome))
	}
}
