package cluster

import (
	"slices"
	"time"

	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/rules"
)

// startApplications plans the starts of the state DISTRIBUTION. As in Supvisors, it runs the whole sequence of the
// applications with a start_sequence that have never run or lack a process. It also completes those that a lost Master
// has only partly started. Of all other applications, it starts the due processes.
func (c *Core) startApplications() {
	for _, app := range c.apps {
		hasJob := c.hasJob(app) || c.hasJobOnPeer(app)
		needsSequence := !hasJob && c.needsDistribution(app) && !c.isLeftToStrategy(app)
		if needsSequence && !c.yieldsToRestart(app) {
			cause := Cause{Kind: BySequence}
			procs := slices.DeleteFunc(c.processesToStart(app, cause), c.isFailedOptionalStep)
			c.planStartOf(app, procs, app.rules.StartingStrategy, cause)
			clearDue(app.sequencedProcs())
			continue
		}
		if needsSequence || c.hasInterruptedSequence(app) {
			for _, p := range app.procs {
				c.markDue(p)
			}
		}
		c.planDueStarts(app)
	}
}

func (c *Core) needsDistribution(app *application) bool {
	if app.rules.StartSequence <= 0 {
		return false
	}
	isHalfStarted := c.hasInterruptedSequence(app) && slices.ContainsFunc(app.sequencedProcs(), (*proc).neverStarted)
	return app.neverStarted() || app.major || app.minor || isHalfStarted
}

// isLeftToStrategy reports whether the failure strategies of an application are responsible for its failure. An
// election must neither act before those strategies nor undo their effect.
func (c *Core) isLeftToStrategy(app *application) bool {
	if app.neverStarted() {
		return false
	}
	lost := matching(app.procs, func(p *proc) bool { return p.isDown() && p.lostWithNode() })
	failed := matching(app.sequencedProcs(), func(p *proc) bool { return p.isDown() && c.hasFailedByItself(p) })
	switch {
	case c.awaitsStrategy(app):
		return true
	case len(lost)+len(failed) == 0:
		return false
	case c.isStoppedByStrategy(app):
		return true
	}
	// A failed service gets one more try, but a failed step, such as a migration, waits for a user.
	haltsSequence := func(p *proc) bool { return p.isStep() && p.holdsUpSequence() }
	return len(lost) == 0 && slices.ContainsFunc(failed, haltsSequence)
}

// isFailedOptionalStep reports whether a step has failed without halting its sequence.
func (c *Core) isFailedOptionalStep(p *proc) bool {
	return p.isStep() && !p.holdsUpSequence() && p.isDown() && c.hasFailedByItself(p)
}

// hasInterruptedSequence reports whether an election has interrupted an automatic start of the application.
func (c *Core) hasInterruptedSequence(app *application) bool {
	return slices.ContainsFunc(c.lost, func(l loss) bool { return l.proc == app.placeholder })
}

// planProcess adds the start of a process at a position of the job, and returns the command.
func (j *job) planProcess(p *proc, position int, cause Cause) *command {
	cmd := &command{proc: p, cause: cause, strategy: j.strategy, args: p.args, ignoreExit: p.rules.StartSequence <= 0}
	j.planned[position] = append(j.planned[position], cmd)
	return cmd
}

// awaitPredecessors makes a job with planned starts wait for the earlier processes of the sequence that are still
// starting or have yet to exit.
func (j *job) awaitPredecessors(cause Cause) {
	last := firstKey(j.planned, false)
	for _, p := range j.app.sequencedProcs() {
		hasFinishedStart := p.state == process.Running && !p.rules.WaitExit
		isOnItsWay := p.state.IsRunning() && !hasFinishedStart
		if isOnItsWay && p.rules.StartSequence < last {
			j.planProcess(p, p.rules.StartSequence, cause)
		}
	}
}

// planStart plans the start sequence of an application.
func (c *Core) planStart(app *application, strategy rules.StartingStrategy, cause Cause) {
	c.planStartOf(app, c.processesToStart(app, cause), strategy, cause)
}

// planStartOf is like planStart for some processes of the start sequence.
func (c *Core) planStartOf(app *application, procs []*proc, strategy rules.StartingStrategy, cause Cause) {
	j := &job{app: app, strategy: strategy, planned: map[int][]*command{}, isUrgent: cause.Kind.isUrgent()}
	for _, p := range procs {
		j.planProcess(p, p.rules.StartSequence, cause)
	}
	c.planRepeatedSteps(j, cause)
	if len(j.planned) == 0 {
		if len(app.sequencedProcs()) == 0 {
			c.log(Warn, "application %s has nothing in its start sequence", app.name)
		}
		return
	}
	c.assignNumbered(app)
	c.starter.plan(app.rules.StartSequence, j)
}

// startApplication plans the start of an application that is stopped.
func (c *Core) startApplication(app *application, strategy rules.StartingStrategy, cause Cause) {
	if stateOf(app.services()) == ApplicationStopped {
		c.planStart(app, strategy, cause)
	}
}

// startProcess plans the start of one process, and adds it to the application's job if there is one. The job
// waits for the exit of a wait_exit program only if the cause is urgent.
func (c *Core) startProcess(p *proc, strategy rules.StartingStrategy, args string, cause Cause) {
	if !p.state.IsStopped() {
		return
	}
	c.assignNumbered(p.app)
	cmd := &command{proc: p, cause: cause, strategy: strategy, ignoreExit: !cause.Kind.isUrgent(), args: args}
	if j := c.starter.jobOf(p.app); j != nil {
		j.add(p.rules.StartSequence, cmd)
		return
	}
	j := &job{
		app:      p.app,
		strategy: strategy,
		planned:  map[int][]*command{p.rules.StartSequence: {cmd}},
		isUrgent: cause.Kind.isUrgent(),
	}
	c.starter.plan(p.app.rules.StartSequence, j)
}

// isUrgent reports whether a start with this cause restores a process that was running before.
func (w CauseKind) isUrgent() bool { return w == ByFailure || w == ByConflict || w == ByDrain }

// startGroup places and starts the processes of one sequence number. Each start adds to the load that the next
// placement sees, so commands with a reserved node go first.
func (c *Core) startGroup(j *job, group []*command) {
	reserved := matching(group, func(cmd *command) bool { return cmd.node != nil })
	for _, cmd := range append(reserved, matching(group, func(cmd *command) bool { return cmd.node == nil })...) {
		p := cmd.proc
		// The process is already up. The rest of the sequence must still wait until it is ready.
		if p.state.IsRunning() {
			cmd.node = p.leadingCopy()
			j.recordStepRun(cmd)
			j.current = append(j.current, cmd)
			c.updateStart(j, cmd)
			continue
		}
		j.recordStepRun(cmd)
		obeysUserStop := cmd.cause.Kind != ByRequest && !cmd.isPreparation
		staysStopped := obeysUserStop && c.isStoppedByUser(p)
		if p.state == process.Stopping || staysStopped {
			continue
		}
		if cmd.isBlockedByFreeze() {
			c.postponeFrozenStart(j, p)
			continue
		}
		if cmd.node == nil && !j.staysTogether() {
			cmd.node = c.updatedNode(cmd)
		}
		n, rejected := c.placeStart(j, cmd)
		if c.isNeedlessPreparation(cmd, n) {
			continue
		}
		if n != nil && c.awaitsPreparation(j, cmd, n) {
			continue
		}
		if n != nil && !c.acquireOrderSlot(cmd, n) {
			cmd.node = n
			j.current = append(j.current, cmd)
			continue
		}
		if c.onPlaced != nil {
			c.onPlaced(j, cmd, n, rejected)
		}
		if n == nil {
			c.giveUpStart(j, cmd, rejected)
			continue
		}
		cmd.node = n
		cmd.isOrderedHere = true
		j.recordStepRun(cmd)
		j.current = append(j.current, cmd)
		c.sendOrder(n, Order{
			Action:    StartProcess,
			Epoch:     n.epoch,
			Namespec:  p.ns,
			ExtraArgs: cmd.args,
			Until:     c.self.monotonicAt(cmd.deadline),
			Cause:     cmd.cause,
			Strategy:  cmd.strategy,
			Moved:     p.lostWithNode(),
		})
	}
}

// updateStart advances a start command after its process has changed, and reports whether the start has failed.
func (c *Core) updateStart(j *job, cmd *command) (failed bool) {
	cmd.followOwner()
	info := cmd.proc.infos[cmd.node]
	cmd.hasStarted = true
	cmd.isQueued = false
	switch info.State {
	case process.Starting, process.Backoff:
		cmd.deadline = c.now.Add(info.startTime() + orderMargin)
		if info.WaitsForOthers {
			cmd.deadline = c.exitDeadline()
		}
		if cmd.proc.waitsForLease(cmd.node) {
			cmd.deadline = noDeadline
		}
		return false
	case process.Running:
		if cmd.proc.rules.WaitExit && !cmd.ignoreExit {
			cmd.deadline = c.exitDeadline()
			return false
		}
	case process.Exited:
		failed = !cmd.proc.rules.WaitExit || !info.Expected
	case process.Stopping:
		// The node is shutting down. Wait for STOPPED before retrying elsewhere, so that the process never runs
		// twice.
		if info.EndsWithNode {
			cmd.deadline = c.now.Add(info.stopTime() + orderMargin)
			return false
		}
		failed = true
	default:
		if info.EndsWithNode || info.State == process.Fatal {
			c.retryOnOtherNode(j, cmd, info.failureReason())
			return true
		}
		failed = true
	}
	j.current = without(j.current, cmd)
	if failed {
		c.log(Warn, "process %s did not start on %s: it is %s", cmd.proc.ns, cmd.node, info.State)
		c.applyStartingFailure(j, cmd)
	} else {
		j.started = append(j.started, cmd)
		c.watchForDoubleStart(cmd)
	}
	return failed
}

// exitDeadline returns the deadline for a start that waits for a wait_exit program or for dependencies.
func (c *Core) exitDeadline() time.Time {
	if c.cfg.WaitExitLimit > 0 {
		return c.now.Add(c.cfg.WaitExitLimit)
	}
	return noDeadline
}

// abortBlockedStarts ends the start commands that wait for a dependency which cannot become ready, unless that
// dependency is being started right now. A start that is only planned does not help, because it may come after
// the waiting command. Commands in a dependency cycle end too; such a cycle can span nodes, so no single
// configuration reveals it. The processes themselves keep waiting on their nodes.
func (c *Core) abortBlockedStarts() {
	var ordered map[string]bool
	for _, j := range c.starter.current {
		for _, cmd := range matching(j.current, func(cmd *command) bool { return cmd.waitingInfo() != nil }) {
			// Collect the current starts once, before any command is removed.
			if ordered == nil {
				ordered = map[string]bool{}
				c.starter.eachCurrent(func(cmd *command) { ordered[cmd.proc.ns.String()] = true })
			}
			if info := cmd.waitingInfo(); info.BlockedBy != "" && !ordered[info.BlockedBy] {
				c.endWait(j, cmd, info.BlockedBy)
			} else if c.hasWaitCycle(cmd.proc, map[*proc]bool{}) {
				c.endWait(j, cmd, info.Waiting+", which is a dependency cycle")
			}
		}
	}
}

// hasWaitCycle reports whether p waits, directly or indirectly, for processes that wait for each other. The map
// seen holds the visited processes, with the value true for those on the current search path.
func (c *Core) hasWaitCycle(p *proc, seen map[*proc]bool) bool {
	if above, known := seen[p]; known {
		return above
	}
	seen[p] = true
	for _, info := range p.infos {
		if info.State != process.Starting || !info.WaitsForOthers {
			continue
		}
		for _, name := range info.Awaited.Names() {
			if next := c.find(process.ParseNamespec(name)); next != nil && c.hasWaitCycle(next, seen) {
				return true
			}
		}
	}
	seen[p] = false
	return false
}

// waitingInfo returns the status of the command's process if that process is waiting for a dependency, a lease
// or an address. Otherwise it returns nil.
func (cmd *command) waitingInfo() *ProcessInfo {
	if !cmd.hasStarted {
		return nil
	}
	if info := cmd.proc.infos[cmd.node]; info != nil && info.WaitsForOthers {
		return info
	}
	return nil
}

// endWait ends a start command whose process keeps waiting on its node. The process keeps its real state and is
// not forced to FATAL.
func (c *Core) endWait(j *job, cmd *command, missing string) {
	c.log(Warn, "process %s on %s waits for %s", cmd.proc.ns, cmd.node, missing)
	j.current = without(j.current, cmd)
	p := cmd.proc
	// The strategy STOP still applies if a dependency fails: it stops the waiting process too.
	isStopped := p.rules.StartingFailure == rules.StartingFailureStop && p.infos[cmd.node].Awaited != ""
	switch {
	case !p.holdsUpSequence():
	case isStopped:
		c.applyStartingFailure(j, cmd)
	default:
		c.log(Warn, "application %s: start aborted, %s is required and is not ready; the start continues when that "+
			"process is ready", j.app.name, p.ns)
		c.deferRest(j)
	}
}

// applyStartingFailure applies the starting_failure_strategy of a required process to the rest of its job.
func (c *Core) applyStartingFailure(j *job, cmd *command) {
	p := cmd.proc
	if !p.rules.Required {
		return
	}
	if cmd.isPreparation && p.holdsUpSequence() && c.canDivertFailovers(j, p) {
		c.divertFailovers(j, p)
		return
	}
	strategy := p.rules.StartingFailure
	// If a repeated step fails and no process waits for that step, the running application must not stop.
	if strategy == rules.StartingFailureStop && cmd.isPreparation && j.onlyRepeatsSteps() {
		strategy = rules.StartingFailureAbort
	}
	switch strategy {
	case rules.StartingFailureAbort:
		c.log(Warn, "application %s: start aborted, %s is required and did not start", j.app.name, p.ns)
		j.planned = map[int][]*command{}
	case rules.StartingFailureStop:
		c.log(Warn, "application %s: stop requested, %s is required and did not start", j.app.name, p.ns)
		j.planned = map[int][]*command{}
		j.stopAfter = true
	}
}

// finishStartJob stops the application if starting_failure_strategy STOP was triggered during the job.
func (c *Core) finishStartJob(j *job) {
	if j.stopAfter {
		c.stopApplication(j.app, true, Cause{Kind: ByFailure})
	}
}
