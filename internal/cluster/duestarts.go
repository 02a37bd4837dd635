package cluster

import (
	"cmp"
	"slices"

	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/rules"
)

// A process that is down becomes due when a node that may run it returns, or creates it in an update. The Master then
// decides once whether to start the process, so nothing is retried in a loop. Every node marks the due processes,
// because any node may become the next Master.

// downtime holds what has happened to a process since it last ran. Each start resets it to the zero value.
type downtime struct {
	// IsDue is true until the Master has decided whether to start the process.
	IsDue bool `json:"due,omitempty"`
	// IsCreated is true if an update has made the process due, and not only the return of a node.
	IsCreated bool `json:"created,omitempty"`
	// IsRunForgotten is true if the node of the last run has restarted, or has removed the process. The reports of
	// the other nodes describe earlier runs, so they do not explain why the process is down.
	IsRunForgotten bool `json:"run_forgotten,omitempty"`
	// RemovedFrom is the identifier of the node of the last run if that node has removed the process, or "".
	RemovedFrom string `json:"removed_from,omitempty"`
	// Args holds the extra arguments of the forgotten run.
	Args string `json:"args,omitempty"`
	// PredecessorsAtFailure is nil unless the local node has seen the process fail as a step; see prematuresteps.go.
	PredecessorsAtFailure *int `json:"predecessors_at_failure,omitempty"`
}

// trackDowntime updates the downtime of a process before a node's new status is stored. Both infos may be nil.
func (c *Core) trackDowntime(p *proc, n *node, old, info *ProcessInfo) {
	switch {
	case info != nil && info.State.IsRunning():
		p.downtime = downtime{}
	case info != nil && !neverStarted(info):
		// A node that was unreachable may report a run that is later than the forgotten one.
		if p.downtime.IsRunForgotten && info.Change > p.changeCount() {
			p.downtime.IsRunForgotten = false
		}
		if old != nil && old.State.IsRunning() && info.crashed() {
			c.noteStepFailure(p)
		}
	case len(p.running) > 0:
	case old == nil:
		if slices.Contains(n.modes.Updating, p.app.name) && slices.Contains(c.eligibleNodes(p), n) {
			c.markDue(p)
			p.downtime.IsCreated = true
		}
	case !p.downtime.IsRunForgotten && !neverStarted(old) && old == c.latestInfo(p) && !old.isClusterStop():
		p.downtime.IsRunForgotten = true
		p.downtime.Args = old.ExtraArgs
		if info == nil {
			p.downtime.RemovedFrom = n.id.Identifier
		}
	}
}

// isSuperseded reports whether a process has failed or was stopped on the local node, and has run elsewhere since.
func (c *Core) isSuperseded(p *proc) bool {
	own := p.infos[c.self]
	if own == nil || !p.isManaged() {
		return false
	}
	if !own.crashed() && !own.isClusterStop() {
		return false
	}
	last := c.latestInfo(p)
	if len(p.running) > 0 || p.downtime.IsRunForgotten {
		return true
	}
	return last != own && !last.isClusterStop()
}

// mergeSuperseded applies Report.Superseded. A restart makes the local node forget its runs. Only a peer's report then
// shows that these processes have run since their last known failure or stop.
func (c *Core) mergeSuperseded(n *node, names []process.Namespec) {
	for _, ns := range names {
		if p := c.find(ns); p != nil && len(p.running) == 0 && c.latestInfo(p) == p.infos[n] {
			p.downtime.IsRunForgotten = true
		}
	}
}

// markDueOn marks the processes that a node may run, because the node accepts processes again.
func (c *Core) markDueOn(n *node) {
	for _, app := range c.apps {
		for _, p := range app.procs {
			if !p.downtime.IsDue && p.isEnabledOn(n) && slices.Contains(c.eligibleNodes(p), n) {
				c.markDue(p)
			}
		}
	}
}

func (c *Core) markDue(p *proc) {
	if p.isManaged() && len(p.running) == 0 {
		p.downtime.IsDue = true
		c.hasDueProcesses = true
	}
}

func (p *proc) isDue() bool { return p.downtime.IsDue }

// startDueProcesses starts the due processes between two DISTRIBUTIONs. Only the Master calls it.
func (c *Core) startDueProcesses() {
	if !c.hasDueProcesses {
		return
	}
	c.hasDueProcesses = false
	for _, app := range c.apps {
		if slices.ContainsFunc(app.procs, (*proc).isDue) && c.canPlan(app) {
			c.planDueStarts(app)
		}
		c.hasDueProcesses = c.hasDueProcesses || slices.ContainsFunc(app.procs, (*proc).isDue)
	}
	c.runJobs()
}

// planDueStarts decides about the due processes of an application, and plans the starts. The processes stay due while
// something else is changing the application.
func (c *Core) planDueStarts(app *application) {
	due := matching(app.procs, (*proc).isDue)
	hasWork := len(due) > 0 || c.hasInterruptedSequence(app)
	if !hasWork || c.isBeingChanged(app) || c.yieldsToRestart(app) {
		return
	}
	defer clearDue(due)
	isUpdated := slices.ContainsFunc(due, func(p *proc) bool { return p.downtime.IsCreated })
	if !isUpdated && c.isStoppedByStrategy(app) {
		return
	}
	cause := Cause{Kind: BySequence}
	j := &job{app: app, strategy: app.rules.StartingStrategy, planned: map[int][]*command{}, isUrgent: isUpdated}
	for _, p := range c.chooseDueStarts(app, due) {
		cmd := j.planProcess(p, startPosition(p.rules.StartSequence), cause)
		cmd.args = cmp.Or(p.downtime.Args, p.args)
		if n := c.updatedNode(cmd); n != nil && app.staysTogether() && c.allProcessesFilter(app)(n) == "" {
			j.onlyOn = n.id.Nick
		}
	}
	c.planRepeatedSteps(j, cause)
	if !j.isBusy() {
		return
	}
	j.awaitPredecessors(cause)
	c.starter.plan(startPosition(app.rules.StartSequence), j)
}

func clearDue(procs []*proc) {
	for _, p := range procs {
		p.downtime.IsDue = false
		p.downtime.IsCreated = false
	}
}

// lastPosition comes after every start_sequence.
const lastPosition = 1<<31 - 1

// startPosition returns the place of a start_sequence among automatic starts. Applications and processes without a
// start_sequence come last, because users start them after the sequence has ended.
func startPosition(startSequence int) int {
	if startSequence <= 0 {
		return lastPosition
	}
	return startSequence
}

// isBeingChanged reports whether a job, an update, a roll-out or a failure strategy is about to start or stop
// processes of an application.
func (c *Core) isBeingChanged(app *application) bool {
	isUpdating := func(n *node) bool { return slices.Contains(n.modes.Updating, app.name) }
	isRollingOut := func(p *proc) bool { return c.rollingOut.has(p.ns) }
	if c.hasJob(app) || c.hasJobOnPeer(app) {
		return true
	}
	isReplacing := slices.ContainsFunc(c.runningNodes(), isUpdating) || slices.ContainsFunc(app.procs, isRollingOut)
	return isReplacing || c.awaitsStrategy(app)
}

// yieldsToRestart reports whether the automatic starts of an application wait, because a failure strategy is restarting
// an application that comes earlier in the start order. That restart begins with a stop, so these starts would overtake
// it, and could use up the capacity that it needs.
func (c *Core) yieldsToRestart(app *application) bool {
	hasLoad := func(p *proc) bool { return p.rules.ExpectedLoad > 0 }
	if len(c.lost)+len(c.failures.open) == 0 || !slices.ContainsFunc(app.procs, hasLoad) {
		return false
	}
	return slices.ContainsFunc(c.apps, func(other *application) bool {
		isEarlier := startPosition(other.rules.StartSequence) < startPosition(app.rules.StartSequence)
		return isEarlier && (c.awaitsStrategy(other) || c.failures.restartsWhole(other))
	})
}

// awaitsStrategy reports whether the Master has yet to stop or restart an application because of a failed process.
func (c *Core) awaitsStrategy(app *application) bool {
	return slices.ContainsFunc(c.lost, func(l loss) bool {
		p := l.proc
		needsRepair := l.hasFailed && p.frozen == nil && len(p.upNodes()) == 0
		return p.app == app && needsRepair && p.rules.RunningFailure.WholeApplication()
	})
}

// isStoppedByStrategy reports whether the strategy STOP_APPLICATION or STOP keeps an application down.
func (c *Core) isStoppedByStrategy(app *application) bool {
	return stateOf(app.services()) == ApplicationStopped && slices.ContainsFunc(app.procs, c.stopsApplication)
}

// stopsApplication reports whether a failure strategy of p stops the whole application because p is down.
func (c *Core) stopsApplication(p *proc) bool {
	if !c.isDesired(p) {
		return false
	}
	if p.rules.Required && p.rules.StartingFailure == rules.StartingFailureStop {
		c.assignNumbered(p.app)
		hasFailedToStart := c.hasFailedByItself(p) && (p.state == process.Fatal || p.isStep())
		if hasFailedToStart || !c.hasNodeFor(p) {
			return true
		}
	}
	// A forced state shows that a start was requested after the failure, and has found no node.
	return p.rules.RunningFailure == rules.RunningFailureStopApplication && p.forced == nil
}

// chooseDueStarts returns the due processes that should start now, and the later processes that have waited for them.
func (c *Core) chooseDueStarts(app *application, due []*proc) []*proc {
	wanted := matching(due, func(p *proc) bool { return c.shouldBeRestored(p) && !c.wasStoppedByCluster(p) })
	if len(wanted) == 0 {
		return nil
	}
	c.assignNumbered(app)
	wanted = matching(wanted, c.hasNodeFor)
	required := matching(wanted, (*proc).holdsUpSequence)
	for _, p := range app.procs {
		hasWaited := p.state == process.Stopped && slices.ContainsFunc(required, p.startsAfter)
		if hasWaited && c.shouldBeRestored(p) && c.hasNodeFor(p) {
			wanted = appendNew(wanted, p)
		}
	}
	blockers := matching(app.procs, func(p *proc) bool {
		// A service that the user has stopped does not block later processes, but an unfinished step does.
		isNeeded := c.isDesired(p) || p.isStep() && c.isStoppedByUser(p)
		return isNeeded && p.state.IsStopped() && c.blocksSequence(p) && !slices.Contains(wanted, p)
	})
	return matching(wanted, func(p *proc) bool { return !slices.ContainsFunc(blockers, p.startsAfter) })
}

// startsAfter reports whether p comes later than q in the start sequence of their application.
func (p *proc) startsAfter(q *proc) bool {
	return q.rules.StartSequence > 0 && q.rules.StartSequence < p.rules.StartSequence
}

// shouldBeRestored reports whether a process should run, is down through no fault of its own, and may be started
// without a user's request.
func (c *Core) shouldBeRestored(p *proc) bool {
	isMissing := c.isDesired(p) && p.isDown()
	return isMissing && p.frozen == nil && !p.runsOnce() && !c.hasFailedByItself(p)
}

func (c *Core) hasNodeFor(p *proc) bool {
	isUnassigned := !p.app.staysTogether() && len(c.possibleNodes(p)) == 0
	return !isUnassigned && slices.ContainsFunc(c.eligibleNodes(p), func(n *node) bool { return c.mayRunOn(p, n) })
}

// hasFailedByItself reports whether the last run of a process has failed on a node that still reports the failure.
// The failure of a premature step does not count.
func (c *Core) hasFailedByItself(p *proc) bool {
	last := c.latestInfo(p)
	endedWithNode := last.SpawnErrKind == process.SpawnErrNodeLost || last.EndsWithNode
	return last.crashed() && !endedWithNode && !p.downtime.IsRunForgotten && !c.wasPremature(p)
}

// wasStoppedByCluster reports whether a failure strategy or a conciliation has stopped a process for good. A forced
// state shows that the cluster has tried to start the process since then.
func (c *Core) wasStoppedByCluster(p *proc) bool {
	return c.latestInfo(p).isClusterStop() && p.forced == nil && !p.downtime.IsRunForgotten
}

func (p *ProcessInfo) isClusterStop() bool {
	return p.State == process.Stopped && p.Origin == OriginCluster && !p.EndsWithNode
}

// updatedNode returns the node on which an update has stopped and replaced a process, if the Master's start can go
// there again. Other nodes may still have the old configuration. The result is nil for any other start.
func (c *Core) updatedNode(cmd *command) *node {
	p := cmd.proc
	n := c.byID[p.downtime.RemovedFrom]
	if n == nil || cmd.cause.Kind != BySequence || !c.mayRunOn(p, n) {
		return nil
	}
	n, _ = c.chooseNode([]*node{n}, rules.Config, p.rules.ExpectedLoad, triedFilter(cmd))
	return n
}
