package cluster

import (
	"slices"

	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/rules"
)

// A step is a wait_exit program in a start sequence. Most steps, such as a migration, are done for the whole cluster
// once they have succeeded (see done.go). A step that is tied to a host, such as a mount, counts only on that host, and
// only until its node restarts. A step is tied to a host if only one node may run it, or if its application stays on
// one host.
//
// Each node's own report shows whether a step has succeeded there. The node keeps that report through a network
// partition and an upgrade in place, and loses it in a restart.

// stepRun identifies the run of a step on one node.
type stepRun struct {
	Step process.Namespec `json:"step"`
	Node string           `json:"node"` // Node is the identifier of the node.
}

func (p *proc) isStep() bool {
	return p.rules.WaitExit && p.rules.StartSequence > 0 && p.isManaged() && !p.isJob()
}

// hasSucceeded reports whether the process has exited as expected. The receiver may be nil.
func (p *ProcessInfo) hasSucceeded() bool { return p != nil && p.State == process.Exited && p.Expected }

// hasSucceededOn reports whether the last run of a step since the start of the node has succeeded.
func (p *proc) hasSucceededOn(n *node) bool {
	return p.infos[n].hasSucceeded() || slices.Contains(n.modes.ReplacedSteps, p.ns)
}

// trackLocalStep maintains Modes.ReplacedSteps. It must be called before a new status of a local process is stored. A
// nil info means that the process is being removed.
func (c *Core) trackLocalStep(ns process.Namespec, info *ProcessInfo) {
	p, replaced := c.find(ns), c.self.modes.ReplacedSteps
	hasRun := info != nil && !neverStarted(info)
	switch {
	case hasRun && slices.Contains(replaced, ns):
		c.self.modes.ReplacedSteps = without(slices.Clone(replaced), ns)
	case !hasRun && p != nil && p.isStep() && p.infos[c.self].hasSucceeded():
		c.self.modes.ReplacedSteps = appendNew(slices.Clip(replaced), ns)
	}
}

// pinnedNode returns the only node on which the rules and the configuration allow a process, or nil.
func (c *Core) pinnedNode(p *proc) *node {
	nodes := matching(c.eligibleNodes(p), p.isEnabledOn)
	if len(nodes) != 1 {
		return nil
	}
	return nodes[0]
}

// preparingNode returns the node on which a step must run to prepare the host of n. It returns nil if the step is not
// tied to that host, or has already prepared it.
func (c *Core) preparingNode(step *proc, n *node) *node {
	var nodes []*node
	switch step.app.rules.Distribution {
	case rules.SingleInstance:
		nodes = []*node{n}
	case rules.SingleNode:
		nodes = append([]*node{n}, c.applicationNodes(step.app)...)
	default:
		if pinned := c.pinnedNode(step); pinned != nil {
			nodes = []*node{pinned}
		}
	}
	onHost := matching(nodes, func(m *node) bool { return m.state == InstanceRunning && n.sharesMachine(m) })
	if slices.ContainsFunc(onHost, step.hasSucceededOn) {
		return nil
	}
	for _, m := range onHost {
		if c.runningFilter(m) == "" && step.isEnabledOn(m) {
			return m
		}
	}
	return nil
}

// followsStep reports whether a start has to wait for a step, provided that the step is tied to its host.
func (c *Core) followsStep(cmd *command, step *proc) bool {
	if !step.isStep() {
		return false
	}
	isLater := cmd.proc.rules.StartSequence > step.rules.StartSequence
	// A user may start single programs out of order, so only a step that has succeeded before is repeated.
	if cmd.cause.Kind == ByRequest {
		return isLater && c.isDone(step)
	}
	isOutsideSequence := cmd.proc.rules.StartSequence <= 0
	return isLater || isOutsideSequence && c.isDone(step)
}

// awaitsPreparation reports whether a start cannot go to the chosen node yet, because its host lacks a step. The
// function then takes over the command: it plans the start again after the step, or tries another node if the step has
// failed.
func (c *Core) awaitsPreparation(j *job, cmd *command, n *node) bool {
	steps := matching(j.app.procs, func(p *proc) bool { return c.followsStep(cmd, p) })
	var preparations []*command
	for _, step := range steps {
		on := c.preparingNode(step, n)
		switch {
		case on == nil:
		case c.mayRepeatStep(j, step, on):
			preparations = append(preparations, newPreparation(step, on, cmd.cause))
		case step.holdsUpSequence():
			cmd.excludeUnpreparedNode(n, step)
			c.startGroup(j, []*command{cmd})
			return true
		}
	}
	if len(preparations) == 0 {
		return false
	}
	position := cmd.proc.rules.StartSequence
	for _, preparation := range preparations {
		stepPosition := preparation.proc.rules.StartSequence
		j.add(stepPosition, preparation)
		position = max(position, stepPosition+1)
	}
	j.planned[position] = append(j.planned[position], cmd)
	return true
}

// excludeUnpreparedNode excludes n, because a required step has not succeeded on its host. The cluster then chooses
// another node for the command.
func (cmd *command) excludeUnpreparedNode(n *node, step *proc) {
	cmd.failedOn.add(n, "the required step "+step.ns.String()+" has not succeeded on its host")
	cmd.node = nil
}

// canDivertFailovers reports whether a job can continue after the repetition of a step has failed. Only the host of a
// pinned step needs that repetition, so every waiting process must be failing over, and be allowed on another host.
func (c *Core) canDivertFailovers(j *job, step *proc) bool {
	pinned := c.pinnedNode(step)
	if pinned == nil || j.app.staysTogether() {
		return false
	}
	isOtherHost := func(n *node) bool { return !pinned.sharesMachine(n) }
	needsStep := func(cmd *command) bool {
		return !cmd.isFailover() || !slices.ContainsFunc(c.failoverNodes(cmd.proc), isOtherHost)
	}
	waiting := withoutPreparations(slices.Collect(inOrder(nil, j.planned)))
	return len(waiting) > 0 && !slices.ContainsFunc(waiting, needsStep)
}

// divertFailovers excludes the host of a failed pinned step from the planned starts of a job. It drops the other
// repeated steps, which must not run after that failure. The steps that the new hosts lack are planned later.
func (c *Core) divertFailovers(j *job, step *proc) {
	pinned := c.pinnedNode(step)
	c.log(Warn, "application %s: the required step %s has failed on %s, so the waiting processes start on other hosts",
		j.app.name, step.ns, pinned)
	planned := map[int][]*command{}
	for position, group := range j.planned {
		for _, cmd := range withoutPreparations(group) {
			for _, n := range matching(c.nodes, pinned.sharesMachine) {
				cmd.excludeUnpreparedNode(n, step)
			}
			planned[position] = append(planned[position], cmd)
		}
	}
	j.planned = planned
}

func withoutPreparations(commands []*command) []*command {
	return matching(commands, func(cmd *command) bool { return !cmd.isPreparation })
}

// isFailover reports whether cmd is an automatic start of a process that was running before.
func (cmd *command) isFailover() bool {
	isAfterElection := cmd.cause.Kind == BySequence && cmd.proc.lostWithNode()
	return cmd.cause.Kind.isUrgent() || isAfterElection
}

// mayRepeatStep reports whether a job may run a step on a node that lacks it. A step that has failed there, or that a
// user has interrupted, is not repeated.
func (c *Core) mayRepeatStep(j *job, step *proc, n *node) bool {
	wasTried := slices.Contains(j.triedSteps, stepRun{Step: step.ns, Node: n.id.Identifier})
	wasInterrupted := c.isStoppedByUser(step) && !c.isDone(step)
	return !wasTried && !wasInterrupted && !step.infos[n].crashed()
}

// newPreparation returns the command that repeats a step. If n is nil, the rules choose the node.
func newPreparation(step *proc, n *node, cause Cause) *command {
	return &command{
		proc:          step,
		node:          n,
		cause:         cause,
		strategy:      step.app.rules.StartingStrategy,
		args:          step.args,
		isPreparation: true,
	}
}

// recordStepRun remembers that a job has tried a step on the node of the command, which keeps the job from trying it
// there again.
func (j *job) recordStepRun(cmd *command) {
	if cmd.node != nil && cmd.proc.isStep() && !cmd.ignoreExit {
		j.triedSteps = appendNew(j.triedSteps, stepRun{Step: cmd.proc.ns, Node: cmd.node.id.Identifier})
	}
}

// onlyRepeatsSteps reports whether all remaining commands of a job repeat steps.
func (j *job) onlyRepeatsSteps() bool {
	for cmd := range j.commands() {
		if !cmd.isPreparation {
			return false
		}
	}
	return true
}

// isNeedlessPreparation reports whether a command repeats a step for a host that is gone or is prepared already. n is
// the result of the command's placement.
func (c *Core) isNeedlessPreparation(cmd *command, n *node) bool {
	if !cmd.isPreparation {
		return false
	}
	if n != nil {
		return c.preparingNode(cmd.proc, n) == nil
	}
	hasFailed := slices.ContainsFunc(cmd.failedOn, func(r rejection) bool { return c.runningFilter(r.node) == "" })
	return !hasFailed
}

// planRepeatedSteps adds finished steps to a job so that they run again. It covers the cases in which awaitsPreparation
// could repeat a step too late or never: the step ends its sequence, a later application may run on its host, or the
// whole application may move to another host.
func (c *Core) planRepeatedSteps(j *job, cause Cause) {
	// If an election has interrupted the wait for such a step, the new job waits for it again.
	isResumed := c.hasInterruptedSequence(j.app)
	steps := matching(j.app.procs, func(p *proc) bool {
		isAwaited := isResumed && p.state.IsRunning()
		if !p.isStep() || c.isStoppedByUser(p) {
			return false
		}
		return c.isDone(p) || isAwaited
	})
	if len(steps) == 0 || !c.isStarted(j.app) {
		return
	}
	c.assignNumbered(j.app)
	mayChangeHost := j.app.staysTogether() && j.isBusy()
	// An application that never starts by itself may be a one-off job, such as the restore of a backup.
	isAutomatic := j.app.rules.StartSequence > 0
	for _, step := range steps {
		n := c.pinnedNode(step)
		isOutdated := isAutomatic && n != nil && c.preparingNode(step, n) != nil
		isNeededNow := isOutdated && (step.endsSequence() || c.hasLaterApplicationOn(j.app, n))
		if mayChangeHost || isNeededNow {
			j.add(step.rules.StartSequence, newPreparation(step, nil, cause))
		}
	}
}

// endsSequence reports whether nothing but other steps follows a step in its application.
func (p *proc) endsSequence() bool {
	return !slices.ContainsFunc(p.app.procs, func(q *proc) bool {
		return q.rules.StartSequence > p.rules.StartSequence && !q.rules.WaitExit
	})
}

// hasLaterApplicationOn reports whether a managed application that starts after app may run on the host of n.
func (c *Core) hasLaterApplicationOn(app *application, n *node) bool {
	mayRunThere := func(p *proc) bool {
		return p.isManaged() && slices.ContainsFunc(matching(c.eligibleNodes(p), p.isEnabledOn), n.sharesMachine)
	}
	return slices.ContainsFunc(c.apps, func(other *application) bool {
		isLater := startPosition(other.rules.StartSequence) > startPosition(app.rules.StartSequence)
		return isLater && slices.ContainsFunc(other.procs, mayRunThere)
	})
}

// preparedFilter rejects the nodes on whose host an application that starts before app is repeating a step.
func (c *Core) preparedFilter(app *application) filter {
	var pending []*command
	for j := range c.starter.jobs() {
		if startPosition(j.app.rules.StartSequence) >= startPosition(app.rules.StartSequence) {
			continue
		}
		for cmd := range j.commands() {
			if cmd.isPreparation {
				pending = append(pending, cmd)
			}
		}
	}
	return func(n *node) string {
		for _, cmd := range pending {
			if pinned := c.pinnedNode(cmd.proc); pinned != nil && pinned.sharesMachine(n) {
				return "its host waits for the step " + cmd.proc.ns.String()
			}
		}
		return ""
	}
}

// mayOvertake reports whether a start job may begin while the jobs of earlier applications wait. Only an urgent job may
// begin early. Even an urgent job waits if one of its processes can run only on hosts where the earlier jobs are
// repeating a step.
func (c *Core) mayOvertake(j *job) bool {
	if !j.isUrgent {
		return false
	}
	prepared := c.preparedFilter(j.app)
	for cmd := range j.commands() {
		nodes := c.failoverNodes(cmd.proc)
		if len(nodes) > 0 && !slices.ContainsFunc(nodes, func(n *node) bool { return prepared(n) == "" }) {
			return false
		}
	}
	return true
}
