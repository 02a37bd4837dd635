package cluster

import (
	"cmp"
	"slices"

	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/rules"
)

// If a start does not bring its program to RUNNING, the cluster retries it on another node until no candidate
// is left. Supvisors tries only one node.

// noResource is the reason that Supvisors gives for a process that no node can take.
const noResource = "No resource available"

// retryOnOtherNode places a start again after it has failed on its current node.
func (c *Core) retryOnOtherNode(j *job, cmd *command, reason string) {
	c.log(Warn, "process %s did not start on %s: %s", cmd.proc.ns, cmd.node, reason)
	// The local node is shutting down. Leave the start pending, so that the remaining nodes take it over.
	if c.self.shutdown != nil && !c.isMaster() {
		cmd.node = c.self
		cmd.hasStarted = false
		cmd.deadline = noDeadline
		j.current = appendNew(j.current, cmd) // failCommand may have removed the command.
		return
	}
	j.current = without(j.current, cmd)
	// Another node ordered this start, and that node is responsible for the retry.
	if cmd.hasStarted && !cmd.isOrderedHere {
		c.applyStartingFailure(j, cmd)
		return
	}
	cmd.failedOn.add(cmd.node, reason)
	cmd.node = nil
	cmd.hasStarted = false
	cmd.deadline = noDeadline
	c.startGroup(j, []*command{cmd})
}

// repeatLostStarts plans again the starts of a user's job whose processes have since gone down with their node, if
// their strategy is RESTART_PROCESS. Otherwise the sequence would continue and report success without them.
func (c *Core) repeatLostStarts(j *job) {
	if j.staysTogether() || j.stopAfter {
		return
	}
	needsRepeat := func(cmd *command) bool {
		p := cmd.proc
		mayMove := cmd.onlyOn == "" && p.rules.RunningFailure == rules.RunningFailureRestartProcess &&
			p.rules.Partition != rules.Freeze
		isLost := func(l loss) bool { return l.proc == p && l.hasFailed }
		return cmd.cause.isUser() && mayMove && slices.ContainsFunc(c.lost, isLost) && c.isDesired(p)
	}
	for _, cmd := range matching(j.started, needsRepeat) {
		p := cmd.proc
		again := &command{proc: p, cause: cmd.cause, strategy: cmd.strategy, args: cmd.args, ignoreExit: cmd.ignoreExit}
		switch info := p.infos[cmd.node]; {
		case p.isDown():
			j.add(p.rules.StartSequence, again)
		case info != nil && info.State == process.Stopping && info.EndsWithNode:
			// The job waits for the end of the stop, and updateStart then chooses another node.
			again.node = cmd.node
			again.isOrderedHere = true
			again.deadline = c.now.Add(info.stopTime() + orderMargin)
			j.current = append(j.current, again)
		default:
			continue
		}
		j.started = without(j.started, cmd)
	}
}

// giveUpStart ends a start for which no node is left, and shows the process as FATAL with the reasons.
func (c *Core) giveUpStart(j *job, cmd *command, rejected rejections) {
	p := cmd.proc
	reason := noResource
	if len(cmd.failedOn) == 0 {
		c.log(Warn, "process %s: no resource available (%s)", p.ns, rejected)
	} else if p.state == process.Fatal {
		// The process is already FATAL with its own error, as in Supvisors. Only details are added.
		reason = ""
	} else {
		reason = cmd.failedOn[len(cmd.failedOn)-1].reason
	}
	if len(rejected) != 1 || len(cmd.failedOn) == 0 {
		reason += "; " + rejected.explain()
	}
	if reason != "" {
		c.forceState(p, process.Fatal, reason)
	}
	// The start sequence continues when some node passes the takeover_check.
	if cmd.hasTriedTakeoverCheck() && p.holdsUpSequence() {
		c.deferRest(j)
		return
	}
	c.applyStartingFailure(j, cmd)
}

// triedFilter rejects the nodes on which the start has already failed, giving the reason for each failure.
func triedFilter(cmd *command) filter {
	return func(n *node) string {
		if i := slices.IndexFunc(cmd.failedOn, func(r rejection) bool { return r.node == n }); i >= 0 {
			return cmd.failedOn[i].reason
		}
		return ""
	}
}

// failureReason returns the best available explanation of why the process did not start.
func (p *ProcessInfo) failureReason() string {
	return cmp.Or(p.SpawnErr, p.How, "it is "+p.State.String())
}
