package api

import (
	"cmp"
	"context"

	"github.com/supvisors/supvisors/internal/caller"
	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/supervisor"
	"github.com/supvisors/supvisors/rpc"
)

// This file finds the nodes that must authorize a request about replicas. Invalid arguments select no node, because
// the method rejects them later.

// addEligible adds a name to each node that may get a replica of the program.
func (nodes processesByNode) addEligible(p *cluster.ProgramView, name string) {
	for _, offer := range p.Offers {
		nodes[offer.Identifier] = append(nodes[offer.Identifier], name)
	}
}

func nodesOfScale(c call) processesByNode {
	nodes := processesByNode{}
	counts, _ := parseCounts(c.args)
	for _, count := range counts {
		if p, _ := c.view.FindReplicas(count.Program); p != nil {
			nodes.addEligible(p, p.Name.Group+":*")
		}
	}
	return nodes
}

func nodesOfRebalance(c call) processesByNode {
	nodes := processesByNode{}
	names, _ := applicationsToRebalance(c.view, caller.From(c.ctx), c.args)
	for _, name := range names {
		for _, p := range c.view.ProgramsOf(name) {
			nodes.addEligible(p, name+":*")
		}
	}
	return nodes
}

// addHolders adds the node of each replica that a name selects. For a pending replica, it adds all eligible nodes. If
// isLocal is true, it adds only the nodes of jobs with one replica, whose schedule belongs to the whole cluster.
func (nodes processesByNode) addHolders(view *cluster.View, name process.Namespec, isLocal bool) {
	for p, r := range replicasNamed(view, name) {
		switch {
		case isLocal && !isSingleJob(p):
		case r.Identifier == "":
			nodes.addEligible(p, r.Name.String())
		default:
			nodes[r.Identifier] = append(nodes[r.Identifier], r.Name.String())
		}
	}
}

func nodesOfReplicaControl(c call) processesByNode {
	nodes := processesByNode{}
	names, _ := permittedReplicaNames(c.view, caller.From(c.ctx), c.args)
	for _, name := range names {
		nodes.addHolders(c.view, name, optionValue[bool](c.args, hereMember.Name))
	}
	return nodes
}

// nodesOfNamedReplicas serves the methods that normally act on this node only. They pass the name of a replica or a
// replicated program to the scheduler.
func nodesOfNamedReplicas(c call) processesByNode {
	name := process.ParseNamespec(c.args.String(0))
	if name.WholeGroup() {
		return nil
	}
	nodes := processesByNode{}
	nodes.addHolders(c.view, name, false)
	return nodes
}

// replicaHolders returns the nodes of the replicas that a call of a supvisors.* method names.
func (c call) replicaHolders() processesByNode {
	name := cmp.Or(stringArg(c.method, c.args, namespecParam.Name), stringArg(c.method, c.args, applicationParam.Name)+":*")
	nodes := processesByNode{}
	nodes.addHolders(c.view, process.ParseNamespec(name), false)
	return nodes
}

func everyGroup(rpc.Args, string) bool              { return true }
func isNamedGroup(args rpc.Args, group string) bool { return args.String(0) == group }

func isWildcardGroup(args rpc.Args, group string) bool {
	name := process.ParseNamespec(args.String(0))
	return name.WholeGroup() && name.Group == group
}

// refuseClusterJobs returns the context for a call that starts or stops whole groups on this node. The schedule of a
// job with one replica belongs to all of its nodes, so the call leaves the job out unless each admits the caller.
func (o *operations) refuseClusterJobs(ctx context.Context, m *rpc.Method, p policy, args rpc.Args) context.Context {
	refusals := map[process.Namespec]error{}
	for _, job := range o.view().Programs {
		if !isSingleJob(job) || !p.coversGroup(args, job.Name.Group) {
			continue
		}
		name := process.Namespec{Group: job.Name.Group, Process: job.Options.ReplicaName(job.Name.Process, 0)}
		if _, err := o.sup.Process(name); err != nil || !caller.From(ctx).MayAccess(name.String()) {
			continue
		}
		actions := map[string]Action{}
		for _, r := range job.Replicas {
			actions[r.Identifier] = Action{Role: m.Access.Role(), Processes: []string{name.String()}}
		}
		if err := o.authorizeOnNodes(ctx, actions); err != nil {
			// Supervisor's client accepts only Supervisor's own codes in the results for a group.
			refusals[name] = rpc.NewFault(rpc.Failed,
				"the schedule of "+name.String()+" belongs to the whole cluster: "+rpc.AsFault(err).Text)
		}
	}
	return supervisor.WithRefusals(ctx, refusals)
}
