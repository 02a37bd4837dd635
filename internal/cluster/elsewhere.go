package cluster

import (
	"cmp"
	"slices"

	"github.com/supvisors/supvisors/internal/process"
)

// A start that has not made its program RUNNING is placed on another node, until none is left. Supvisors tries one node.

// noResource is the reason that Supvisors gives for a process that no node can take.
const noResource = "No resource available"

// startElsewhere places a start again that came to nothing on its node.
func (c *Core) startElsewhere(j *job, cmd *command, why string) {
	c.log(Warn, "process %s did not start on %s: %s", cmd.proc.ns, cmd.node, why)
	if c.self.ending != nil && !c.isMaster() { // it is owed, and the nodes that stay take it over
		cmd.node = c.self
		cmd.begun = false
		cmd.deadline = noDeadline
		j.current = appendNew(j.current, cmd) // an order that was refused has taken it out
		return
	}
	j.current = without(j.current, cmd)
	if cmd.begun && !cmd.own { // it is for the node that has ordered the start
		c.startFailed(j, cmd.proc)
		return
	}
	cmd.failed.add(cmd.node, why)
	cmd.node = nil
	cmd.begun = false
	cmd.deadline = noDeadline
	c.startGroup(j, []*command{cmd})
}

// notStarted ends a start that no node can take, or that none could carry out.
func (c *Core) notStarted(j *job, cmd *command, no refusals) {
	p, reason := cmd.proc, noResource
	if len(cmd.failed) == 0 {
		c.log(Warn, "process %s: no resource available (%s)", p.ns, no)
	} else if reason = cmd.failed[len(cmd.failed)-1].why; p.state == process.Fatal {
		reason = "" // it is FATAL by itself, as with Supvisors: there is only more to tell
	}
	if len(no) != 1 || len(cmd.failed) == 0 {
		reason += "; " + no.explain()
	}
	if reason != "" {
		c.force(p, process.Fatal, reason)
	}
	if cmd.hasTriedTakeoverCheck() && p.holdsUpSequence() { // The sequence continues when a node passes the check.
		c.deferRest(j)
		return
	}
	c.startFailed(j, p)
}

// triedFilter refuses the nodes on which a start came to nothing, each with its reason.
func triedFilter(cmd *command) filter {
	return func(n *node) string {
		if i := slices.IndexFunc(cmd.failed, func(r refusal) bool { return r.node == n }); i >= 0 {
			return cmd.failed[i].why
		}
		return ""
	}
}

// failure returns why a process did not start on a node.
func (p *ProcessInfo) failure() string { return cmp.Or(p.SpawnErr, p.How, "it is "+p.State.String()) }
