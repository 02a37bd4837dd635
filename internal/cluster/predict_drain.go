package cluster

import "slices"

// WhatIfDrained predicts what becomes of processes when a user drains a node, or ends its drain. The result is a []Move. It changes nothing.
type WhatIfDrained struct {
	Node string
	On   bool
}

func (WhatIfDrained) request() {}

// whatIfDrained plays the change on a copy of the Core that takes the part of the Master.
func (c *Core) whatIfDrained(r WhatIfDrained) ([]Move, error) {
	t := c.clone()
	n := t.byID[r.Node]
	if n == nil {
		return nil, fault(BadName, "identifier=%s is unknown to Supvisors", r.Node)
	}
	master := t.masterNode()
	if master == nil || !t.state().working() {
		return nil, nil
	}
	t.self = master
	if !r.On {
		return t.playUndrain(n), nil
	}
	n.standing = Draining
	n.spares = true
	t.drain()
	moves := t.play(nil)
	for i, m := range moves {
		if p := t.find(m.Namespec); m.To == "" && p.forced != nil { // the others have taken the room
			moves[i].Reason = p.forced.Explanation()
		}
	}
	return moves, nil
}

// playUndrain starts what the Master starts when a node serves again, and then what the node starts of the processes that it held.
func (c *Core) playUndrain(n *node) []Move {
	n.standing = Serving
	n.spares = false
	c.startApplications()
	moves := c.play(nil)
	if n.drain == nil {
		return moves
	}
	for _, app := range c.apps {
		for _, p := range app.procs {
			here := p.infos[n]
			if p.rules.StartSequence > 0 && len(p.running) == 0 && here != nil && here.Start == 0 &&
				slices.Contains(n.drain.Held, p.ns.String()) {
				// An error means that it would not start.
				_, _, _ = c.askStartProcesses(StartProcesses{
					Strategy: app.rules.StartingStrategy,
					Namespec: p.ns.String(),
				}, Cause{Why: ByRequest})
				moves = c.play(moves)
			}
		}
	}
	return moves
}
