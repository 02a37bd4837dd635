package cluster

import (
	"slices"
	"time"

	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/rules"
)

// noDeadline is the zero time, which as a deadline means that there is no timeout.
var noDeadline time.Time

// restart is the start half of a restart. It waits until the stop job of its application has finished.
type restart struct {
	app      *application
	proc     *proc // proc is nil if the whole application restarts.
	cause    Cause
	strategy rules.StartingStrategy
	args     string
	// isSequenced is true for a start of a RunSequence request. Only such a start has onlyOn; see command.onlyOn.
	isSequenced bool
	onlyOn      string
}

// stopApplications plans the stop of all running processes in the cluster.
func (c *Core) stopApplications() {
	for _, app := range c.apps {
		c.stopApplication(app, false, Cause{Kind: BySequence})
	}
}

// stopApplication plans the stop sequence of an application on all nodes. If respectsLock is true, the stops
// wait for update locks.
func (c *Core) stopApplication(app *application, respectsLock bool, cause Cause) {
	j := &job{app: app, planned: map[int][]*command{}}
	for _, p := range app.procs {
		if p.isReplica && !c.state().isClosing() {
			continue // The Master would start the replica again.
		}
		for _, n := range p.running {
			j.planned[p.rules.StopSequence] = append(j.planned[p.rules.StopSequence],
				&command{proc: p, node: n, cause: cause, respectsLock: respectsLock})
		}
	}
	if len(j.planned) > 0 {
		c.stopper.plan(app.rules.StopSequence, j)
	}
}

// stopProcess plans the stop of one process on the given nodes, or on all nodes if on is nil. If respectsLock
// is true, the stops wait for update locks.
func (c *Core) stopProcess(p *proc, on []*node, respectsLock bool, cause Cause) {
	j := c.stopper.jobOf(p.app)
	for _, n := range p.running {
		if on != nil && !slices.Contains(on, n) {
			continue
		}
		if j == nil {
			j = &job{app: p.app, planned: map[int][]*command{}}
			c.stopper.plan(p.app.rules.StopSequence, j)
		}
		j.add(p.rules.StopSequence, &command{proc: p, node: n, cause: cause, respectsLock: respectsLock})
	}
}

// restartApplication stops an application, waiting for its update locks, and starts it again once all its
// processes are down.
func (c *Core) restartApplication(app *application, strategy rules.StartingStrategy, cause Cause) {
	if !slices.ContainsFunc(app.unreplicated(), func(p *proc) bool { return len(p.running) > 0 }) {
		c.startApplication(app, strategy, cause)
		return
	}
	c.afterStop = append(c.afterStop, restart{app: app, cause: cause, strategy: strategy})
	c.stopApplication(app, true, cause)
}

// restartProcess stops a process and starts it again once it is down. If respectsLock is true, the stop waits
// for update locks.
func (c *Core) restartProcess(p *proc, strategy rules.StartingStrategy, args string, respectsLock bool, cause Cause) {
	if len(p.running) == 0 {
		c.startProcess(p, strategy, args, cause)
		return
	}
	c.afterStop = append(c.afterStop, restart{app: p.app, proc: p, cause: cause, strategy: strategy, args: args})
	c.stopProcess(p, nil, respectsLock, cause)
}

// stopGroup stops the processes of one sequence number. The job also waits for a process that is already
// STOPPING, but sends it a stop order only if its node would restart it.
func (c *Core) stopGroup(j *job, group []*command) {
	for _, cmd := range group {
		info := cmd.proc.infos[cmd.node]
		if info.isDown() {
			continue
		}
		j.current = append(j.current, cmd)
		switch {
		case info.State == process.Stopping && !info.isRestarting():
		case c.isLocked(cmd):
			c.waitForLock(cmd)
		default:
			c.orderStop(cmd)
		}
		if info.State == process.Stopping {
			c.updateStop(cmd)
		}
	}
}

func (c *Core) orderStop(cmd *command) {
	cmd.waitsForLock = false
	if !c.acquireOrderSlot(cmd, cmd.node) {
		return
	}
	again := slices.ContainsFunc(c.afterStop, func(r restart) bool {
		return r.proc == cmd.proc || r.proc == nil && r.app == cmd.proc.app && cmd.proc.rules.StartSequence > 0
	})
	c.sendOrder(cmd.node, Order{
		Action:   StopProcess,
		Namespec: cmd.proc.ns,
		Again:    again,
		Until:    c.self.monotonicAt(cmd.deadline),
		Cause:    cmd.cause,
	})
}

// isLocked reports whether a stop has to wait until the application releases its update lock on the node.
func (c *Core) isLocked(cmd *command) bool {
	return cmd.respectsLock && cmd.node.holdsUpdateLock(cmd.proc.app.name)
}

func (c *Core) waitForLock(cmd *command) {
	cmd.waitsForLock = true
	cmd.deadline = c.cfg.lockDeadline(c.now)
	c.log(Info, "stop of %s on %s waits: application %s holds an update lock", cmd.proc.ns, cmd.node, cmd.proc.app.name)
}

// resumeUnlockedStop sends the order of a stop that was waiting for an update lock, once the lock is released
// or the stop may ignore it.
func (c *Core) resumeUnlockedStop(cmd *command) {
	if cmd.waitsForLock && !c.isLocked(cmd) {
		c.orderStop(cmd)
	}
}

// updateStop advances a stop command after its process has changed, and reports whether the stop is complete.
func (c *Core) updateStop(cmd *command) bool {
	info := cmd.proc.infos[cmd.node]
	if info.isRestarting() && (cmd.waitsForLock || cmd.isQueued) {
		return false // The node will restart the process, so the stop order is still needed.
	}
	if info.State.IsStopped() {
		return true
	}
	if info.State == process.Stopping {
		cmd.waitsForLock = false
		cmd.isQueued = false // The process is stopping without this command's order.
		cmd.deadline = c.now.Add(info.stopTime() + orderMargin)
		if info.WaitsForOthers {
			cmd.deadline = noDeadline
		}
	}
	return false
}

// finishStopJob plans the starts of the restarts that waited for a stop job, unless the application has another
// stop job.
func (c *Core) finishStopJob(j *job) {
	if c.stopper.jobOf(j.app) != nil {
		return
	}
	var waiting []restart
	c.afterStop = slices.DeleteFunc(c.afterStop, func(r restart) bool {
		if r.app == j.app {
			waiting = append(waiting, r)
		}
		return r.app == j.app
	})
	var sequenced []restart
	for _, r := range waiting {
		switch {
		case r.isSequenced:
			sequenced = append(sequenced, r)
		case r.proc != nil:
			c.startProcess(r.proc, r.strategy, r.args, r.cause)
		default:
			// A process may still be up, because it has refused to stop or its node has just returned. The stopped
			// processes must start nevertheless.
			c.planStart(r.app, r.strategy, r.cause)
		}
	}
	c.planSequencedStarts(sequenced)
}
