package clusterjobs

import (
	"context"
	"errors"
	"slices"

	"github.com/supvisors/supvisors/internal/api/listing"
	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/intent/carrier"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/supervisor"
)

// Cluster is the part of the cluster node that this package uses.
type Cluster interface {
	View() *cluster.View
	Call(ctx context.Context, identifier, method string, args ...any) (any, error)
}

// Owners reports which processes need a lease.
type Owners interface {
	Ownership(process.Namespec) process.Ownership
}

// Leased returns the scheduled jobs that wanted selects and that need a cluster lease (policy QUORUM).
// It omits replicas, whose schedules the scheduler controls. owners may be nil.
func Leased(owners Owners, view *cluster.View, wanted process.Namespec) (jobs []process.Namespec) {
	app := view.Application(wanted.Group)
	if owners == nil || app == nil {
		return nil
	}
	for _, p := range app.Processes {
		if (wanted.WholeGroup() || p.Namespec == wanted) && p.IsJob() && !p.IsReplica &&
			owners.Ownership(p.Namespec).Leased {
			jobs = append(jobs, p.Namespec)
		}
	}
	return jobs
}

// Unleased returns the jobs without QUORUM that the name of a process or a group selects, except for replicas.
// owners may be nil.
func Unleased(owners Owners, view *cluster.View, wanted process.Namespec) (jobs []*cluster.ProcessView) {
	app := view.Application(wanted.Group)
	if app == nil {
		return nil
	}
	leased := Leased(owners, view, wanted)
	for _, p := range app.Processes {
		if (wanted.WholeGroup() || p.Namespec == wanted) && p.RunsOnSchedule() && !p.IsReplica &&
			!slices.Contains(leased, p.Namespec) {
			jobs = append(jobs, p)
		}
	}
	return jobs
}

// Nodes returns the running nodes on which a job has a schedule and is enabled.
func Nodes(view *cluster.View, job *cluster.ProcessView) (nodes []*cluster.InstanceView) {
	for _, at := range job.Infos {
		node := view.Instance(at.Identifier)
		if at.Info.Job && !at.Info.Disabled && node != nil && node.State == cluster.InstanceRunning {
			nodes = append(nodes, node)
		}
	}
	return nodes
}

// ResumeEverywhere resumes the schedule of a job on each running node where the job is enabled.
func ResumeEverywhere(ctx context.Context, sup *supervisor.Supervisor, c Cluster, job *cluster.ProcessView) error {
	view := c.View()
	var failed []error
	for _, node := range Nodes(view, job) {
		var err error
		if node == view.Self {
			_, err = sup.ResumeJob(ctx, carrier.Command(ctx), job.Namespec)
		} else {
			_, err = c.Call(ctx, node.Identifier, "ops.resumeJob", job.Namespec.String())
		}
		failed = append(failed, err)
	}
	return errors.Join(failed...)
}

// FindReplicated returns the job with replicas that a name selects, or nil.
func FindReplicated(view *cluster.View, name process.Namespec) *cluster.ProgramView {
	if p, _ := view.FindReplicas(name); p != nil && p.Options.IsJob {
		return p
	}
	return nil
}

// RunReplicated resumes the schedule of a job in a cluster, and runs the job once: on this node if it has the job's
// current version, and otherwise on another node.
func RunReplicated(
	ctx context.Context, sup *supervisor.Supervisor, c Cluster, job *cluster.ProgramView, wait bool,
) error {
	name := process.Namespec{Group: job.Name.Group, Process: job.Options.ReplicaName(job.Name.Process, 0)}
	self := c.View().Self.Identifier
	peers := slices.DeleteFunc(slices.Clone(job.Replicas), func(r cluster.ReplicaView) bool {
		return r.Info == nil || r.Identifier == self || r.Progress == cluster.ReplicaStuck
	})
	isRunning := func(r cluster.ReplicaView) bool { return r.Info.State.IsRunning() }
	// A second run would wait for the lease, and begin when the first one has ended.
	if listing.IsSingleJob(job) && (slices.ContainsFunc(peers, isRunning) || len(job.Lingering) > 0) {
		return process.ErrAlreadyStarted
	}
	isOutdated := func(o cluster.Offer) bool { return o.Identifier == self && o.IsOutdated }
	_, err := sup.Process(name)
	if err == nil && !slices.ContainsFunc(job.Offers, isOutdated) || len(peers) == 0 {
		return sup.StartProcess(ctx, carrier.Command(ctx), name, wait)
	}
	// Unlike startProcess, start_args never passes the request on, so two nodes cannot send it back and forth.
	_, err = c.Call(ctx, peers[0].Identifier, "supvisors.start_args", name.String(), "", wait)
	return err
}
