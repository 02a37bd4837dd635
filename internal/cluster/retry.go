package cluster

import (
	"cmp"
	"slices"

	"github.com/supvisors/supvisors/internal/process"
)

// If a start does not bring its program to RUNNING, the cluster retries it on another node until no candidate
// is left. Supvisors tries only one node.

// noResource is the reason that Supvisors gives for a process that no node can take.
const noResource = "No resource available"

// retryOnOtherNode places a start again after it has failed on its current node.
func (c *Core) startElsewhere(j *job, cmd *command, why string) {
	c.log(Warn, "process %s did not start on %s: %s", cmd.proc.ns, cmd.node, why)
	// The local node is shutting down. Leave the start pending, so that the remaining nodes take it over.
	if c.self.ending != nil && !c.isMaster() {
		cmd.node = c.self
		cmd.begun = false
		cmd.deadline = noDeadline
		j.current = appendNew(j.current, cmd) // failCommand may have removed the command.
		return
	}
	j.current = without(j.current, cmd)
	// Another node ordered this start, and that node is responsible for the retry.
	if cmd.begun && !cmd.own {
		c.startFailed(j, cmd.proc)
		return
	}
	cmd.failed.add(cmd.node, why)
	cmd.node = nil
	cmd.begun = false
	cmd.deadline = noDeadline
	c.startGroup(j, []*command{cmd})
}

// giveUpStart ends a start for which no node is left, and shows the process as FATAL with the reasons.
func (c *Core) notStarted(j *job, cmd *command, no refusals) {
	p := cmd.proc
	reason := noResource
	if len(cmd.failed) == 0 {
		c.log(Warn, "process %s: no resource available (%s)", p.ns, no)
	} else if p.state == process.Fatal {
		// The process is already FATAL with its own error, as in Supvisors. Only details are added.
		reason = ""
	} else {
		reason = cmd.failed[len(cmd.failed)-1].why
	}
	if len(no) != 1 || len(cmd.failed) == 0 {
		reason += "; " + no.explain()
	}
	if reason != "" {
		c.force(p, process.Fatal, reason)
	}
	// The start sequence continues when some node passes the takeover_check.
	if cmd.hasTriedTakeoverCheck() && p.holdsUpSequence() {
		c.deferRest(j)
		return
	}
	c.startFailed(j, p)
}

// triedFilter rejects the nodes on which the start has already failed, giving the reason for each failure.
func triedFilter(cmd *command) filter {
	return func(n *node) string {
		if i := slices.IndexFunc(cmd.failed, func(r refusal) bool { return r.node == n }); i >= 0 {
			return cmd.failed[i].why
		}
		return ""
	}
}

// failureReason returns the best available explanation of why the process did not start.
func (p *ProcessInfo) failure() string { return cmp.Or(p.SpawnErr, p.How, "it is "+p.State.String()) }
