package cluster

import (
	"slices"

	"github.com/supvisors/supvisors/rules"
)

// WhatIfDrained predicts which processes move if a user drains a node (On is true) or ends the drain. The
// result is a []Move. The request changes nothing.
type WhatIfDrained struct {
	Node string
	On   bool
	// Others lists the nodes that the same command drains. The prediction for replicas ignores them.
	Others []string
	// PrefersRepeats predicts the worst case, because a follower does not know the Master's order of the discovered
	// nodes. It assumes that the Master prefers the nodes on which no step has succeeded, where steps have to run again.
	// It has no effect on the Master, or if no node was discovered.
	PrefersRepeats bool
	// ListsStaying adds a Move for each replica that cannot leave the node. Its From and To are that node.
	ListsStaying bool
}

func (WhatIfDrained) request() {}

// whatIfDrained simulates the change on a copy of the Core that acts as the Master.
func (c *Core) whatIfDrained(r WhatIfDrained) ([]Move, error) {
	t := c.clone()
	n := t.byID[r.Node]
	if n == nil {
		return nil, fault(BadName, "identifier=%s is unknown to Supvisors", r.Node)
	}
	master := t.masterNode()
	if master == nil || !t.state().isWorking() {
		return nil, nil
	}
	if r.PrefersRepeats && t.self != master && slices.ContainsFunc(t.nodes, func(m *node) bool { return m.isDiscovered }) {
		t.nodes = slices.Concat(slices.DeleteFunc(slices.Clone(t.nodes), t.hasRunStep), matching(t.nodes, t.hasRunStep))
		t.running = nil
	}
	t.self = master
	if !r.On {
		return append(t.simulateUndrain(n), c.replicas.predictUndrainedReplicas(c.byID[r.Node])...), nil
	}
	for _, m := range t.nodes {
		if m == n || slices.Contains(r.Others, m.id.Identifier) {
			m.availability = Draining
			m.keepsUnmovable = true
		}
	}
	t.drainNodes()
	moves := t.simulateOrders(nil)
	for i, m := range moves {
		// The process could not be restarted, because other moved processes used up the free capacity.
		if p := t.find(m.Namespec); m.To == "" && p.forced != nil {
			moves[i].Reason = p.forced.Explanation()
		}
	}
	return c.addDrainedReplicas(moves, r), nil
}

// hasRunStep reports whether a step without a step_scope has succeeded on a node.
func (c *Core) hasRunStep(n *node) bool {
	hasSucceeded := func(p *proc) bool {
		return p.isStep() && p.rules.Scope == rules.AutoScope && p.infos[n].hasSucceeded()
	}
	return slices.ContainsFunc(c.apps, func(app *application) bool { return slices.ContainsFunc(app.procs, hasSucceeded) })
}

// simulateUndrain simulates the end of a drain. First the Master starts the missing applications, and then the
// node starts the processes that it ran before the drain.
func (c *Core) simulateUndrain(n *node) []Move {
	n.availability = Serving
	n.keepsUnmovable = false
	c.markDueOn(n)
	c.startApplications()
	moves := c.simulateOrders(nil)
	if n.drain == nil {
		return moves
	}
	for _, app := range c.apps {
		for _, p := range app.procs {
			here := p.infos[n]
			awaitsSequence := p.rules.StartSequence > 0 && len(p.running) == 0
			isUnstartedHere := here != nil && here.Start == 0
			if awaitsSequence && isUnstartedHere && slices.Contains(n.drain.Held, p.ns.String()) {
				// The error can be ignored: a process that would not start simply produces no Move.
				_, _, _ = c.requestStartProcesses(StartProcesses{
					Strategy: app.rules.StartingStrategy,
					Namespec: p.ns.String(),
				}, Cause{Kind: ByRequest})
				moves = c.simulateOrders(moves)
			}
		}
	}
	return moves
}
