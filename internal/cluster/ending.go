package cluster

import (
	"slices"

	"github.com/supvisors/supvisors/internal/process/caller"
)

// Ending is the end of a node. It starts nothing any more, its processes stop one after the other, and it leaves when the last one has stopped.
type Ending struct {
	Restart bool          `json:"restart,omitempty"` // the node comes back
	By      caller.Caller `json:"by,omitzero"`
}

// String returns "it is shutting down", or "it is restarting".
func (e Ending) String() string {
	if e.Restart {
		return "it is restarting"
	}
	return "it is shutting down"
}

// localEnding tells the others that this node ends. Nodes of earlier releases understand only the standing.
func (c *Core) localEnding(e Ending) {
	c.share(Delta{Ending: &e})
	c.setEnding(c.self, &e)
	if c.self.standing == Serving {
		c.localStanding(Reserved)
	}
}

func (c *Core) setEnding(n *node, e *Ending) {
	n.holding = nil
	if e != nil {
		n.holding = c.held(n)
	}
	n.ending = e
	c.touchNode(n)
}

// endsWithNode reports whether a change is the end of a process by that of its node. Such a process is missing as if its node were lost.
func (n *node) endsWithNode(before, info *ProcessInfo) bool {
	return n.ending != nil && !info.State.IsRunning() && !info.restarting() &&
		(before.restarting() || before.State.IsRunning() && (info.Ends || info.crashed()))
}

// tellEnd returns the Delta for a change of a process while this node ends. Nodes of earlier releases do not know what to make of it: for them the
// process is up until the node has left, and is then repaired.
func (c *Core) tellEnd(info *ProcessInfo) Delta {
	if c.self.ending != nil && !info.State.IsRunning() {
		return Delta{Ended: info}
	}
	return Delta{Process: info}
}

// waitsForNode reports whether the repair of a process has to wait for a node that ends: the process, or one that starts before it, has yet to stop there,
// or its application moves as a whole when the node is gone.
func (c *Core) waitsForNode(p *proc) bool {
	ends := func(n *node) bool { return n.ending != nil && n.state == InstanceRunning }
	if j := c.starter.job(p.app); j != nil && j.together() && slices.ContainsFunc(j.among, ends) {
		return true
	}
	return slices.ContainsFunc(p.app.procs, func(q *proc) bool {
		before := q.rules.StartSequence > 0 && q.rules.StartSequence < p.rules.StartSequence
		return (q == p || before) && len(q.running) > 0 &&
			!slices.ContainsFunc(q.running, func(n *node) bool { return !ends(n) })
	})
}

// endsLast reports whether this node ends and no other one is there to take over what it runs.
func (c *Core) endsLast() bool {
	return c.self.ending != nil && !slices.ContainsFunc(c.runners(), func(n *node) bool { return n.ending == nil })
}
