package api

import (
	"github.com/supvisors/supvisors/internal/caller"
	"github.com/supvisors/supvisors/internal/cluster"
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
