package api

import (
	"cmp"

	"github.com/supvisors/supvisors/internal/api/listing"
	"github.com/supvisors/supvisors/internal/api/param"
	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/lib/caller"
	"github.com/supvisors/supvisors/internal/process"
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
		case isLocal && !listing.IsSingleJob(p):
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
		nodes.addHolders(c.view, name, param.Option[bool](c.args, hereMember.Name))
	}
	return nodes
}

// replicaHolders returns the nodes of the replicas that a call of a supvisors.* method names.
func (c call) replicaHolders() processesByNode {
	name := cmp.Or(stringArg(c.method, c.args, param.Namespec.Name), stringArg(c.method, c.args, param.Application.Name)+":*")
	nodes := processesByNode{}
	nodes.addHolders(c.view, process.ParseNamespec(name), false)
	return nodes
}
