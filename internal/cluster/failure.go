package cluster

import (
	"cmp"
	"slices"
	"time"

	"github.com/supvisors/supvisors/internal/cluster/plan"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/rules"
)

// failureHandler queues the reactions to running failures until the affected application is ready for them. If
// several strategies apply to one application, the strongest wins: stopping the application, then restarting
// the application, then restarting a single process.
type failureHandler struct {
	stop, restart []*application
	processes     []*proc
	// open lists the failed processes whose repair is queued or still in progress.
	open []*proc
}

func (h *failureHandler) isBusy() bool { return len(h.stop)+len(h.restart)+len(h.processes) > 0 }

// hasWorkFor reports whether a stop or restart is queued for the application or one of its processes.
func (h *failureHandler) hasWorkFor(app *application) bool {
	return slices.Contains(h.stop, app) || slices.Contains(h.restart, app) ||
		slices.ContainsFunc(h.processes, func(p *proc) bool { return p.app == app })
}

// restartsWhole reports whether a failed process of the application has the strategy RESTART_APPLICATION.
func (h *failureHandler) restartsWhole(app *application) bool {
	return slices.ContainsFunc(h.open, func(p *proc) bool {
		return p.app == app && p.rules.RunningFailure == rules.RunningFailureRestartApplication
	})
}

// covers reports whether a queued strategy stops the process, or starts it with its whole application.
func (h *failureHandler) covers(p *proc) bool {
	isRestarted := slices.Contains(h.restart, p.app) && h.restartsWhole(p.app) && p.rules.StartSequence > 0
	return isRestarted || slices.Contains(h.stop, p.app)
}

func (h *failureHandler) addStop(app *application) {
	h.stop = appendNew(h.stop, app)
	h.restart = slices.DeleteFunc(h.restart, func(a *application) bool { return a == app })
	h.processes = slices.DeleteFunc(h.processes, func(p *proc) bool { return p.app == app })
}

func (h *failureHandler) addRestart(app *application) {
	if slices.Contains(h.stop, app) {
		return
	}
	h.restart = appendNew(h.restart, app)
	// Restarting the application also restarts the processes of its start sequence, so their entries are
	// redundant.
	h.processes = slices.DeleteFunc(h.processes, func(p *proc) bool {
		return p.app == app && p.rules.StartSequence > 0
	})
}

func (h *failureHandler) addProcess(p *proc) {
	if slices.Contains(h.stop, p.app) || (slices.Contains(h.restart, p.app) && p.rules.StartSequence > 0) {
		return
	}
	h.processes = appendNew(h.processes, p)
}

// add queues the running failure strategy of a failed process. If the whole application is down,
// RESTART_PROCESS is promoted to RESTART_APPLICATION, because restarting single processes would ignore the
// start sequence.
func (h *failureHandler) add(p *proc) {
	h.open = appendNew(h.open, p)
	switch p.rules.RunningFailure {
	case rules.RunningFailureStopApplication:
		h.addStop(p.app)
	case rules.RunningFailureRestartApplication:
		h.addRestart(p.app)
	case rules.RunningFailureRestartProcess:
		if p.app.state == ApplicationStopped && p.app.rules.Managed && p.rules.StartSequence > 0 {
			h.addRestart(p.app)
		} else {
			h.addProcess(p)
		}
	}
}

// lostNames returns the failed processes that still need a repair, for Modes.Lost.
func (c *Core) lostNames() (names []process.Namespec) {
	add := func(p *proc) {
		if p.rules.RunningFailure != rules.RunningFailureContinue {
			names = append(names, p.ns)
		}
	}
	for _, l := range c.lost {
		if l.hasFailed {
			add(l.proc)
		}
	}
	for _, p := range c.failures.open {
		add(p)
	}
	return distinct(names)
}

// loss is a failure, a start or a stop that no Master has handled yet. Every node keeps these entries, because
// any node may become the next Master.
type loss struct {
	proc *proc
	// at is when the local node noticed the loss.
	at time.Time
	// hasFailed is true if the process crashed or was lost with its node. Its running failure strategy then
	// applies.
	hasFailed bool
	// isPendingStart is true if some node was about to start the process.
	isPendingStart bool
	// ticket has the details of the pending start. It is nil if only the name is known.
	ticket *SharedTicket
	// isPendingStop is true if some node was about to stop the process for a user.
	isPendingStop bool
	// obsoleteAfter is the highest ProcessInfo.Change that the process can reach without being started again.
	obsoleteAfter uint64
}

// recordLoss remembers a failed process, so that the current or the next Master repairs it.
func (c *Core) recordLoss(p *proc) { c.storeLoss(loss{proc: p, hasFailed: true}) }

// recordPendingStart remembers that the Master must start a process, or an application if ns has no process
// name. Unknown names are ignored.
func (c *Core) recordPendingStart(ns process.Namespec) {
	p := c.find(ns)
	if app := c.byApp[ns.Group]; app != nil && ns.Process == "" {
		p = app.placeholder
	}
	if p != nil {
		c.storeLoss(loss{proc: p, isPendingStart: true})
	}
}

func (c *Core) storeLoss(l loss) {
	if l.proc.isReplica {
		return // The layout of its program shows that the replica is missing.
	}
	l.at = c.now
	l.obsoleteAfter = l.proc.changeCount() + 2 + 2*uint64(len(l.proc.running))
	if i := slices.IndexFunc(c.lost, func(old loss) bool { return old.proc == l.proc }); i >= 0 {
		l.hasFailed = l.hasFailed || c.lost[i].hasFailed
		l.isPendingStart = l.isPendingStart || c.lost[i].isPendingStart
		l.isPendingStop = l.isPendingStop || c.lost[i].isPendingStop
		l.ticket = cmp.Or(l.ticket, c.lost[i].ticket)
		c.lost[i] = l
		return
	}
	c.lost = append(c.lost, l)
}

func (c *Core) clearLoss(p *proc) {
	c.lost = slices.DeleteFunc(c.lost, func(l loss) bool { return l.proc == p })
}

// clearFailure is like clearLoss, but keeps the entry if it records a pending stop.
func (c *Core) clearFailure(p *proc) {
	c.lost = slices.DeleteFunc(c.lost, func(l loss) bool { return l.proc == p && !l.isPendingStop })
}

// clearObsoleteLoss drops the loss entry of a process that has been started on any node since the loss, even if
// it has stopped again.
func (c *Core) clearObsoleteLoss(p *proc) {
	c.lost = slices.DeleteFunc(c.lost, func(l loss) bool { return l.proc == p && p.changeCount() > l.obsoleteAfter })
}

// dropHandledLosses drops the losses that the Master has handled. A loss counts as handled if the Master sees
// the local node, has sent a tick at least one tick period after the loss, and does not list the process as
// lost or pending.
func (c *Core) dropHandledLosses() {
	m := c.masterNode()
	if len(c.lost) == 0 || effectiveState(&m.modes, &m.modes) != Operation || m.modes.State == Election ||
		!c.election.isStable() || !m.seesRunning(c.self) {
		return
	}
	c.lost = slices.DeleteFunc(c.lost, func(l loss) bool {
		return m.tickAt.Sub(l.at) >= tickPeriod && !slices.Contains(m.modes.Lost, l.proc.ns) &&
			!slices.Contains(m.modes.PendingStarts, l.proc.ns) && !slices.Contains(m.modes.PendingStops, l.proc.ns)
	})
}

// repairLosses passes the recorded failures to the failure handler, and continues the sequences of lost nodes. Only the
// Master calls it.
func (c *Core) repairLosses() {
	if c.isLastToShutDown() {
		return
	}
	lost := matching(c.lost, c.isReadyForRepair)
	c.lost = slices.DeleteFunc(c.lost, c.isReadyForRepair)
	for _, l := range lost {
		if p := l.proc; l.hasFailed && len(p.upNodes()) == 0 {
			if c.endOnFailure(p) {
				return
			}
			c.log(Info, "process %s failed: %s", p.ns, p.rules.RunningFailure)
			c.failures.add(p)
		}
	}
	c.continueInheritedWork(lost)
	c.runJobs()
}

func (c *Core) isReadyForRepair(l loss) bool {
	return l.proc.frozen == nil && !c.waitsForNode(l.proc) && !c.isLeftToPeer(l)
}

// continueSequences lets a new Master continue the sequences of clients before it starts anything by itself. The
// failure strategies follow later.
func (c *Core) continueSequences() {
	isSequence := func(l loss) bool {
		return (l.ticket != nil || l.isPendingStop) && !c.awaitsStrategy(l.proc.app) && c.isReadyForRepair(l)
	}
	inherited := matching(c.lost, isSequence)
	c.continueInheritedWork(inherited)
	for _, l := range inherited {
		c.clearLoss(l.proc)
		if l.hasFailed && l.proc.ticket == nil {
			c.recordLoss(l.proc)
		}
	}
}

// awaitsStrategy reports whether the Master has yet to stop or restart an application because of a failed process.
func (c *Core) awaitsStrategy(app *application) bool {
	return slices.Contains(c.listAwaitingStrategy(), app.name)
}

// listAwaitingStrategy returns the names of the applications for which awaitsStrategy is true. It ignores a failed
// process that a peer plans to start. Otherwise the strategy could deadlock: it waits for the peer's start, which may
// wait for the Master's tickets, which wait for the strategy.
func (c *Core) listAwaitingStrategy() (names []string) {
	for _, l := range c.lost {
		p := l.proc
		needsStrategy := l.hasFailed && p.rules.RunningFailure.WholeApplication() && len(p.upNodes()) == 0
		if needsStrategy && p.frozen == nil && !c.hasPeerPlannedStart(p) {
			names = appendNew(names, p.app.name)
		}
	}
	for _, app := range slices.Concat(c.failures.stop, matching(c.failures.restart, c.failures.restartsWhole)) {
		names = appendNew(names, app.name)
	}
	return names
}

// endOnFailure restarts or shuts down the whole cluster if the running failure strategy of p is RESTART or
// SHUTDOWN. It reports whether p has one of these strategies.
func (c *Core) endOnFailure(p *proc) bool {
	s := p.rules.RunningFailure
	if s != rules.RunningFailureRestart && s != rules.RunningFailureShutdown {
		return false
	}
	c.log(Warn, "process %s failed: %s", p.ns, s)
	if err := c.endCluster(s == rules.RunningFailureRestart); err != nil {
		c.log(Warn, "process %s: %s", p.ns, err)
	}
	return true
}

// handleCrash applies the running failure strategy of a process that crashed on a live node. Restarting a
// single process is left to Supervisor's autorestart. A process with a forced state never ran, so it has no
// running failure. Nodes other than the Master record the crash too, because the Master may already be gone
// unnoticed.
func (c *Core) handleCrash(p *proc, ran bool) {
	isStartingFailure := !ran || p.isStep()
	switch s := p.rules.RunningFailure; {
	case s == rules.RunningFailureContinue || s == rules.RunningFailureRestartProcess || c.state().isClosing():
	case isStartingFailure && c.isStartedByPeer(p.app): // That peer applies the starting failure strategy.
	case !c.isMaster() || !c.state().isWorking() || c.state() == Election:
		if ran && c.self.availability.IsMember() {
			c.recordLoss(p)
		}
	case !c.endOnFailure(p) && p.forced == nil:
		c.failures.add(p)
	}
}

// isStartedByPeer reports whether another node runs a start job for an application.
func (c *Core) isStartedByPeer(app *application) bool {
	return slices.ContainsFunc(c.runningNodes(), func(n *node) bool {
		return n != c.self && n.modes.Starting && slices.Contains(n.modes.Jobs, app.name)
	})
}

// setStandaloneAutorestart re-enables the local autorestart of processes whose crashes the cluster normally
// handles, if isStandalone is true. Otherwise it disables their autorestart again.
func (c *Core) setStandaloneAutorestart(isStandalone bool) {
	for _, app := range c.apps {
		for _, p := range app.procs {
			switch {
			case p.infos[c.self] == nil || !p.rules.RunningFailure.WholeApplication():
			case isStandalone:
				c.emit(EnableAutorestart{Namespec: p.ns})
			default:
				c.emit(DisableAutorestart{Namespec: p.ns})
			}
		}
	}
}

// triggerFailures creates jobs for the queued failure reactions. All wait until their application has no stop job.
// Those that stop the application also wait for the end of its start sequence.
func (c *Core) triggerFailures() {
	isIdle := func(app *application) bool { return app.stopJob == nil && !app.startJob.isCommitted() }
	cause, h := Cause{Kind: ByFailure}, &c.failures
	for _, app := range matching(h.stop, isIdle) {
		h.stop = without(h.stop, app)
		c.stopApplication(app, true, cause)
	}
	for _, app := range slices.Clone(h.restart) {
		switch isWhole := h.restartsWhole(app); {
		case isWhole && isIdle(app):
			c.restartApplication(app, app.rules.StartingStrategy, cause)
		case !isWhole && app.stopJob == nil:
			// RESTART_PROCESS was promoted to an application restart only so that the processes start in sequence.
			// Processes that have started since then keep running.
			for _, p := range app.sequencedProcs() {
				c.issue(newTicket(p, plan.Rebuild, cause))
			}
		default:
			continue
		}
		h.restart = without(h.restart, app)
	}
	for _, p := range matching(h.processes, func(p *proc) bool { return p.app.stopJob == nil }) {
		h.processes = without(h.processes, p)
		// Skip a process that another job has started in the meantime.
		if len(p.upNodes()) == 0 {
			c.issueAfterStop(newTicket(p, plan.Failover, cause))
		}
	}
	h.open = slices.DeleteFunc(h.open, func(p *proc) bool {
		return p.ticket == nil && p.app.stopJob == nil && !h.hasWorkFor(p.app)
	})
}

func appendNew[T comparable](list []T, v T) []T {
	if slices.Contains(list, v) {
		return list
	}
	return append(list, v)
}

// distinct removes duplicates from list in place, keeping the first occurrence. For long lists it is faster
// than repeated calls of appendNew.
func distinct[T comparable](list []T) []T {
	if len(list) < 16 { // For short lists, a linear search is faster than a map.
		kept := list[:0]
		for _, v := range list {
			kept = appendNew(kept, v)
		}
		return kept
	}
	seen := make(map[T]bool, len(list))
	return slices.DeleteFunc(list, func(v T) bool {
		again := seen[v]
		seen[v] = true
		return again
	})
}

// conciliateAll applies the configured conciliation_strategy to all conflicts. Only the Master calls it.
func (c *Core) conciliateAll() {
	c.conciliated = c.conflicts()
	c.conciliatedAt = c.now
	c.conciliate(c.cfg.Conciliation)
}

// conciliate applies a strategy to the processes that are up on more than one node.
func (c *Core) conciliate(strategy rules.ConciliationStrategy) {
	for _, p := range c.conflicts() {
		c.log(Warn, "conflict of %s: %s", p.ns, strategy)
		switch strategy {
		case rules.ConciliationUser:
			c.stopSurplusCopies(p)
		case rules.Senicide: // The copy with the shortest uptime stays.
			c.keepOne(p, slices.MinFunc)
		case rules.Infanticide: // The copy with the longest uptime stays.
			c.keepOne(p, slices.MaxFunc)
		case rules.ConciliationStop:
			c.stopProcess(p, nil, true, Cause{Kind: ByConflict})
		case rules.ConciliationRestart:
			c.stopProcess(p, nil, true, Cause{Kind: ByConflict})
			c.issueAfterStop(newTicket(p, plan.Failover, Cause{Kind: ByConflict}))
		case rules.ConciliationRunningFailure:
			c.stopProcess(p, nil, true, Cause{Kind: ByConflict})
			c.failures.add(p)
		}
	}
	c.runJobs()
}

// keepOne stops all copies of a process except the copy that choose selects by uptime. Copies that are already
// STOPPING are ignored.
func (c *Core) keepOne(p *proc, choose func([]*node, func(a, b *node) int) *node) {
	up := p.upNodes()
	if len(up) < 2 {
		return
	}
	keep := choose(up, func(a, b *node) int { return cmp.Compare(c.uptime(p, a), c.uptime(p, b)) })
	c.stopProcess(p, slices.DeleteFunc(up, func(n *node) bool { return n == keep }), true, Cause{Kind: ByConflict})
}

// uptime returns how many seconds a process has been up on a node, measured with that node's clock.
func (c *Core) uptime(p *proc, n *node) float64 {
	info := *p.infos[n]
	if !n.tickAt.IsZero() {
		info.NowMono = max(info.NowMono, n.monotonicAt(c.now))
	}
	return info.Uptime()
}
