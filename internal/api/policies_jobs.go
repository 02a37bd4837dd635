package api

import (
	"context"
	"slices"

	"github.com/supvisors/supvisors/internal/api/clusterjobs"
	"github.com/supvisors/supvisors/internal/api/listing"
	"github.com/supvisors/supvisors/internal/lib/caller"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/supervisor"
	"github.com/supvisors/supvisors/rpc"
)

// A job with one replica, or under QUORUM, has one schedule for the whole cluster. A start or a stop on any node
// changes that schedule, so all nodes of the job must authorize the caller.

func everyGroup(rpc.Args, string) bool              { return true }
func isNamedGroup(args rpc.Args, group string) bool { return args.String(0) == group }

func isWildcardGroup(args rpc.Args, group string) bool {
	name := process.ParseNamespec(args.String(0))
	return name.WholeGroup() && name.Group == group
}

// nodesOfNamedProcess serves the methods that normally act on this node only. They reach further if they name a
// numbered replica, its program, or a job under QUORUM.
func nodesOfNamedProcess(c call) processesByNode {
	name := process.ParseNamespec(c.args.String(0))
	program := c.view.Program(name)
	if name.WholeGroup() || program != nil && program.Options.IsOnAllNodes {
		return nil
	}
	return c.nodesSharing(name)
}

// nodesSharing returns the nodes that a local start or stop of one process affects through the cluster.
func (c call) nodesSharing(name process.Namespec) processesByNode {
	nodes := processesByNode{}
	nodes.addHolders(c.view, name, false)
	for _, job := range clusterjobs.Leased(c.owners, c.view, name) {
		nodes.addConfigured(c.view.Process(job))
	}
	return nodes
}

// coveredClusterJobs returns the jobs with a cluster-wide schedule in the groups that a call starts or stops.
func (c call) coveredClusterJobs(p policy) (jobs []process.Namespec) {
	for _, job := range c.view.Programs {
		if listing.IsSingleJob(job) && p.coversGroup(c.args, job.Name.Group) {
			name := job.Options.ReplicaName(job.Name.Process, 0)
			jobs = append(jobs, process.Namespec{Group: job.Name.Group, Process: name})
		}
	}
	for _, app := range c.view.Applications {
		if p.coversGroup(c.args, app.Name) {
			jobs = append(jobs, clusterjobs.Leased(c.owners, c.view, process.Namespec{Group: app.Name})...)
		}
	}
	return jobs
}

// refuseClusterJobs returns the context for a call that starts or stops whole groups on this node. In that context,
// the call leaves out each job whose schedule the caller may not change.
func (o *operations) refuseClusterJobs(c call, p policy) context.Context {
	refusals := map[process.Namespec]error{}
	for _, name := range c.coveredClusterJobs(p) {
		_, err := o.sup.Process(name)
		isHere := err == nil || slices.Contains(c.view.StoppedHere(), name)
		if !isHere || !caller.From(c.ctx).MayAccess(name.String()) {
			continue
		}
		if err := o.authorizeOnNodes(c.ctx, c.actionsOn(c.nodesSharing(name))); err != nil {
			// Supervisor's client accepts only Supervisor's own codes in the results for a group.
			refusals[name] = rpc.NewFault(rpc.Failed,
				"the schedule of "+name.String()+" requires access to all of its nodes: "+rpc.AsFault(err).Text)
		}
	}
	return supervisor.WithRefusals(c.ctx, refusals)
}
