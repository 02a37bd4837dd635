package cluster

import (
	"cmp"
	"slices"
	"strings"

	"github.com/supvisors/supvisors/internal/cluster/plan"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/rules"
)

// This file has Supvisors' requests that start, stop and restart processes and applications.

// isWorkingOn reports whether the local node is stopping an application, or has yet to start one of its processes.
func isWorkingOn(app *application, procs []*proc) bool {
	isAboutToStop := app.startJob != nil && app.startJob.stopAfter
	return app.stopJob != nil || isAboutToStop || slices.ContainsFunc(procs, (*proc).hasActiveTicket)
}

// replyOrWait returns the immediate result true if wait is false. Otherwise it returns a pendingRequest that ends when
// isWorkingOn becomes false.
func replyOrWait(wait bool, app *application, procs []*proc, result func() (any, error)) (*pendingRequest, any, error) {
	if !wait {
		return nil, true, nil
	}
	procs = slices.Clone(procs)
	return &pendingRequest{result: result, done: func() bool { return !isWorkingOn(app, procs) }}, nil, nil
}

// newWholeTickets returns the tickets that start the sequence of an application with all its steps. A start of the
// application does not name its scheduled jobs, so those do not run.
func (c *Core) newWholeTickets(app *application, strategy rules.StartingStrategy, cause Cause) (tickets []*ticket) {
	serial := c.starter.nextSerial()
	for _, p := range c.listSequence(app) {
		if !p.runsOnSchedule() {
			t := newTicket(p, plan.Whole, cause)
			t.strategy = strategy
			t.Serial = serial
			tickets = append(tickets, t)
		}
	}
	return tickets
}

// startApplication issues the tickets that start an application.
func (c *Core) startApplication(app *application, strategy rules.StartingStrategy, cause Cause) []*ticket {
	tickets := c.newWholeTickets(app, strategy, cause)
	c.issueAfterStop(tickets...)
	return tickets
}

// restartApplication stops an application, waiting for its update locks, and starts it again once all its
// processes are down.
func (c *Core) restartApplication(app *application, strategy rules.StartingStrategy, cause Cause) []*ticket {
	wasUp := slices.ContainsFunc(app.unreplicated(), func(p *proc) bool { return len(p.running) > 0 })
	c.stopApplication(app, true, cause)
	tickets := c.newWholeTickets(app, strategy, cause)
	for _, t := range tickets {
		t.IsRepair = wasUp || cause.Kind == ByFailure
	}
	c.issueAfterStop(tickets...)
	return tickets
}

// newSingleTicket returns the ticket for a user's start of one process, which does not wait for the exit of a wait_exit
// program.
func newSingleTicket(p *proc, strategy rules.StartingStrategy, args string, cause Cause) *ticket {
	t := newTicket(p, plan.Single, cause)
	t.strategy = strategy
	t.args = args
	t.ignoresExit = true
	return t
}

// startProcesses issues tickets for those of the processes that are down, or that are still being stopped for a user.
func (c *Core) startProcesses(procs []*proc, strategy rules.StartingStrategy, args string, cause Cause) []*ticket {
	var tickets []*ticket
	for _, p := range matching(procs, func(p *proc) bool { return p.state.IsStopped() || c.isBeingStopped(p) }) {
		t := newSingleTicket(p, strategy, args, cause)
		tickets = append(tickets, t)
		if p.state.IsStopped() {
			c.issue(t)
		} else {
			c.issueAfterStop(t)
		}
	}
	return tickets
}

// withdrawStarts withdraws the local tickets of the processes that a user stops, and reports whether any node had one.
// For a managed application, the other nodes withdraw theirs when they receive the Record of the stop.
func (c *Core) withdrawStarts(procs []*proc, cause Cause) (hadTicket bool) {
	if !cause.isUser() {
		return false
	}
	hadTicket = slices.ContainsFunc(procs, c.isBeingStarted)
	for _, p := range procs {
		if p.ticket != nil {
			c.withdrawForUser(p.ticket)
		}
	}
	return hadTicket
}

// explainRefusal returns text, which is Supvisors' wording of a fault. If a step has kept one of the tickets from its
// host, it appends that verdict and its remedy.
func explainRefusal(text string, tickets []*ticket) string {
	for _, t := range tickets {
		if remedy := t.verdict.Remedy(); remedy != "" {
			return text + ": " + t.verdict.String() + "; " + remedy
		}
	}
	return text
}

func (c *Core) requestStartApplication(r StartApplication, cause Cause) (*pendingRequest, any, error) {
	app, err := c.lookupManaged(r.Name)
	if err != nil {
		return nil, nil, err
	}
	isStaying := func(p *proc) bool { return !p.displayState().IsStopped() && !c.isBeingStopped(p) }
	if slices.ContainsFunc(app.services(), isStaying) {
		return nil, nil, fault(AlreadyStarted, "%s", r.Name)
	}
	c.recordApplicationRequest(app, IntentRun, false, cause)
	tickets := c.startApplication(app, r.Strategy, cause)
	c.runJobs()
	if !app.startJob.isActive() {
		return nil, nil, fault(AbnormalTermination, "%s", explainRefusal("failed to start "+r.Name, tickets))
	}
	return replyOrWait(r.Wait, app, app.sequencedProcs(), func() (any, error) {
		if stateOf(app.services()) != ApplicationRunning {
			return nil, fault(NotRunning, "%s", r.Name)
		}
		return true, nil
	})
}

func (c *Core) requestStopApplication(r StopApplication, cause Cause) (*pendingRequest, any, error) {
	app, err := c.lookupManaged(r.Name)
	if err != nil {
		return nil, nil, err
	}
	// The stop is recorded even if nothing runs: that is how a user accepts that a failed application stays down.
	c.recordUnsequencedStop(app, cause)
	c.recordApplicationRequest(app, IntentStop, true, cause)
	wasUp := app.isUp() || slices.ContainsFunc(app.procs, (*proc).isRestarting)
	if wasUp || slices.ContainsFunc(app.procs, c.isBeingStarted) {
		c.stopApplication(app, false, cause)
	}
	if hadTicket := c.withdrawStarts(app.procs, cause); !wasUp && !hadTicket {
		return nil, nil, fault(NotRunning, "failed to stop %s", r.Name)
	}
	isUnconfirmed := watchStops(app.procs)
	c.runJobs()
	return replyOrWait(r.Wait, app, matching(app.procs, (*proc).hasWithdrawnOrder), func() (any, error) {
		// Check the real states too, because a stop that timed out is displayed as STOPPED.
		if app.state != ApplicationStopped || app.isUp() || slices.ContainsFunc(app.procs, isUnconfirmed) {
			return nil, fault(StillRunning, "%s", r.Name)
		}
		return true, nil
	})
}

// hasWithdrawnOrder reports whether the process has to be stopped as soon as an order has started it.
func (p *proc) hasWithdrawnOrder() bool { return p.ticket != nil && p.ticket.isWithdrawn }

func (c *Core) requestRestartApplication(r RestartApplication, cause Cause) (*pendingRequest, any, error) {
	app, err := c.lookupApplication(r.Name)
	if err != nil {
		return nil, nil, err
	}
	mayStillRun := watchOldCopies(app.procs)
	c.recordUnsequencedStop(app, cause)
	c.recordApplicationRequest(app, IntentRun, true, cause)
	tickets := c.restartApplication(app, r.Strategy, cause)
	c.runJobs()
	if !c.hasJob(app) {
		return nil, nil, fault(AbnormalTermination, "%s", explainRefusal("failed to restart "+r.Name, tickets))
	}
	return replyOrWait(r.Wait, app, app.sequencedProcs(), func() (any, error) {
		if err := processErrors(StillRunning, app.procs, mayStillRun); err != nil {
			return nil, err
		}
		if app.state == ApplicationStopped {
			return nil, fault(NotRunning, "%s", r.Name)
		}
		return true, nil
	})
}

// snapshotRuns remembers the running copies of the processes. The returned function reports whether a process
// still has one of those copies, which means that it has not been restarted.
func snapshotRuns(procs []*proc) (isSameRun func(*proc) bool) {
	type place struct {
		p *proc
		n *node
	}
	before := map[place]*ProcessInfo{}
	for _, p := range procs {
		for _, n := range p.running {
			before[place{p: p, n: n}] = p.infos[n]
		}
	}
	return func(p *proc) bool {
		return slices.ContainsFunc(p.running, func(n *node) bool {
			then, now := before[place{p: p, n: n}], p.infos[n]
			// Allow one state change, because the process may have gone from STARTING to RUNNING.
			return then != nil && now.StartMono == then.StartMono && now.Change <= then.Change+1
		})
	}
}

func (c *Core) requestStartProcesses(r StartProcesses, cause Cause) (*pendingRequest, any, error) {
	procs, err := c.lookupProcesses(r.Namespec)
	if err != nil {
		return nil, nil, err
	}
	procs = withoutUnnamedJobs(procs, r.Namespec)
	if r.SkipsTasks && process.ParseNamespec(r.Namespec).WholeGroup() {
		procs = matching(procs, func(p *proc) bool { return !p.isSkippedTask() })
	}
	if len(procs) == 0 {
		return nil, true, nil
	}
	for _, p := range procs {
		if p.state.IsRunning() && !c.isBeingStopped(p) {
			return nil, nil, fault(AlreadyStarted, "%s", p.ns)
		}
	}
	c.recordProcessRequest(procs, IntentRun, cause)
	return c.replyToStart(procs, c.startProcesses(procs, r.Strategy, r.ExtraArgs, cause), r.Wait, r.Namespec, true)
}

// replyToStart runs the jobs and builds the reply. It fails if no ticket remains and nothing runs, for example because
// all the processes are still STOPPING.
func (c *Core) replyToStart(
	procs []*proc, tickets []*ticket, wait bool, namespec string, value any,
) (*pendingRequest, any, error) {
	c.runJobs()
	if !slices.ContainsFunc(procs, func(p *proc) bool { return p.ticket != nil || p.state.IsRunning() }) {
		return nil, nil, fault(AbnormalTermination, "%s", explainRefusal("failed to start "+namespec, tickets))
	}
	w, _, err := replyOrWait(wait, procs[0].app, procs, func() (any, error) { return value, checkRunning(procs, tickets) })
	return w, value, err
}

// checkRunning returns a NotRunning error that lists the stopped processes, or nil if there are none.
func checkRunning(procs []*proc, tickets []*ticket) error {
	if err := processErrors(NotRunning, procs, func(p *proc) bool { return p.state.IsStopped() }); err != nil {
		return fault(NotRunning, "%s", explainRefusal(err.Error(), tickets))
	}
	return nil
}

// processErrors returns an error in Supvisors' format that lists the processes for which bad is true, or nil if
// there are none.
func processErrors(reason Reason, procs []*proc, bad func(*proc) bool) error {
	var names []string
	for _, p := range procs {
		if bad(p) {
			names = append(names, "'"+p.ns.String()+"'")
		}
	}
	if len(names) == 0 {
		return nil
	}
	return fault(reason, "processes=[%s]", strings.Join(names, ", "))
}

func (c *Core) requestStartAny(r StartAny, cause Cause) (*pendingRequest, any, error) {
	p := c.pickAny(r.Match, r.Strategy)
	if p == nil {
		return nil, nil, fault(Failed, `no candidate process matching "%s"`, r.Regex)
	}
	procs := []*proc{p}
	c.recordProcessRequest(procs, IntentRun, cause)
	tickets := c.startProcesses(procs, r.Strategy, r.ExtraArgs, cause)
	return c.replyToStart(procs, tickets, r.Wait, p.ns.String(), p.ns.String())
}

func (c *Core) requestStopProcesses(r StopProcesses, cause Cause) (*pendingRequest, any, error) {
	procs, err := c.lookupProcesses(r.Namespec)
	if err != nil {
		return nil, nil, err
	}
	c.recordProcessRequest(procs, IntentStop, cause)
	isUnconfirmed := watchStops(procs)
	for _, p := range procs {
		// As in Supvisors, a process that is already stopping is skipped, unless something would start it again.
		if p.state.IsRunning() || p.isRestarting() || c.isBeingStarted(p) {
			c.stopProcess(p, nil, false, cause)
		}
	}
	hadTicket := c.withdrawStarts(procs, cause)
	c.runJobs()
	app := procs[0].app
	if app.stopJob == nil && !hadTicket {
		return nil, nil, fault(NotRunning, "%s already stopped", r.Namespec)
	}
	return replyOrWait(r.Wait, app, matching(procs, (*proc).hasWithdrawnOrder), func() (any, error) {
		return true, processErrors(StillRunning, procs, func(p *proc) bool {
			return p.state.IsRunning() || isUnconfirmed(p)
		})
	})
}

func (c *Core) requestRestartProcesses(r RestartProcesses, cause Cause) (*pendingRequest, any, error) {
	procs, err := c.lookupProcesses(r.Namespec)
	if err != nil {
		return nil, nil, err
	}
	procs = withoutUnnamedJobs(procs, r.Namespec)
	if len(procs) == 0 {
		return nil, true, nil
	}
	mayStillRun := watchOldCopies(procs)
	c.recordRestartRequest(procs, cause)
	var tickets []*ticket
	for _, p := range procs {
		t := newSingleTicket(p, r.Strategy, r.ExtraArgs, cause)
		t.IsRepair = len(p.running) > 0
		tickets = append(tickets, t)
		c.stopProcess(p, nil, false, cause)
	}
	c.issueAfterStop(tickets...)
	c.runJobs()
	app := procs[0].app
	if !isWorkingOn(app, procs) {
		return nil, nil, fault(AbnormalTermination, "%s", explainRefusal("failed to restart "+r.Namespec, tickets))
	}
	return replyOrWait(r.Wait, app, procs, func() (any, error) {
		return true, cmp.Or(processErrors(StillRunning, procs, mayStillRun), checkRunning(procs, tickets))
	})
}

func (c *Core) requestRestartSequence(r RestartSequence, cause Cause) (*pendingRequest, any, error) {
	if c.isClusterBusy() {
		return nil, nil, fault(BadState, "jobs in progress")
	}
	for _, app := range matching(c.apps, c.needsDistribution) {
		c.recordApplicationRequest(app, IntentRun, false, cause)
		for _, p := range c.listSequence(app) {
			c.issue(newTicket(p, plan.Rerun, Cause{Kind: BySequence}))
		}
	}
	c.runJobs()
	isRunning := func() bool { return c.starter.has(func(t *ticket) bool { return t.Kind == plan.Rerun }) }
	if !isRunning() {
		return nil, nil, fault(AbnormalTermination, "failed to trigger start sequence")
	}
	if !r.Wait {
		return nil, true, nil
	}
	return &pendingRequest{
		done:   func() bool { return !isRunning() },
		result: func() (any, error) { return true, nil },
	}, nil, nil
}
