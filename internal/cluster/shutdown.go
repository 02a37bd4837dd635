package cluster

import (
	"slices"

	"github.com/supvisors/supvisors/internal/lib/caller"
)

// NodeShutdown describes the orderly shutdown or restart of one node. The node starts no more processes, stops
// its processes in sequence, and leaves the cluster when the last process has stopped.
type NodeShutdown struct {
	Restart bool          `json:"restart,omitempty"` // Restart is true if the node will start again.
	By      caller.Caller `json:"by,omitzero"`
}

// String returns "it is shutting down", or "it is restarting".
func (e NodeShutdown) String() string {
	if e.Restart {
		return "it is restarting"
	}
	return "it is shutting down"
}

// handleLocalShutdown announces the shutdown of the local node. It also makes the node Reserved, so that
// no process is placed on it any more.
func (c *Core) handleLocalShutdown(e NodeShutdown) {
	c.share(Delta{Shutdown: &e})
	c.setShutdown(c.self, &e)
	if c.self.availability == Serving {
		c.setLocalAvailability(Reserved)
	}
}

func (c *Core) setShutdown(n *node, e *NodeShutdown) {
	n.upAtShutdown = nil
	if e != nil {
		n.upAtShutdown = c.processesUpOn(n)
	}
	n.shutdown = e
	c.touchNode(n)
}

// endsWithNode reports whether a change means that a process went down because its node is shutting down. The
// cluster repairs such a process as if the node had been lost.
func (n *node) endsWithNode(before, info *ProcessInfo) bool {
	if n.shutdown == nil || info.State.IsRunning() || info.isRestarting() {
		return false
	}
	if before.isRestarting() { // The shutdown has cut the restart short.
		return true
	}
	isInvoluntary := info.EndsWithNode || info.crashed()
	return before.State.IsRunning() && isInvoluntary
}

// waitsForNode reports whether the repair of a process must wait for a node that is shutting down. That is the
// case if the process, or an earlier one in the start sequence, has yet to stop on that node, or if the whole
// application moves once the node is gone.
func (c *Core) waitsForNode(p *proc) bool {
	ends := func(n *node) bool { return n.shutdown != nil && n.state == InstanceRunning }
	if j := p.app.startJob; j != nil && j.home != nil && slices.ContainsFunc(j.home.nodes, ends) {
		return true
	}
	return slices.ContainsFunc(p.app.procs, func(q *proc) bool {
		before := q.rules.StartSequence > 0 && q.rules.StartSequence < p.rules.StartSequence
		return (q == p || before) && len(q.running) > 0 &&
			!slices.ContainsFunc(q.running, func(n *node) bool { return !ends(n) })
	})
}

// isLastToShutDown reports whether the local node is shutting down and no other node remains to take over its
// processes.
func (c *Core) isLastToShutDown() bool {
	return c.self.shutdown != nil && !slices.ContainsFunc(c.runningNodes(),
		func(n *node) bool { return n.shutdown == nil })
}
