package cluster

import (
	"cmp"
	"slices"

	"github.com/supvisors/supvisors/internal/cluster/plan"
	"github.com/supvisors/supvisors/internal/process"
)

// This file has the events for which the Master issues tickets without a request or a failure: an election, the return
// of a node, an update, and a required process that has become ready. plan.Decide withdraws the tickets of the
// processes that need not start.

// isActingMaster reports whether the local node is the Master, and its election has ended.
func (c *Core) isActingMaster() bool { return c.isMaster() && c.state().hasActiveMaster() }

// startApplications issues the tickets of the state DISTRIBUTION. As in Supvisors, they cover the whole sequence of
// each application with a start_sequence that has never run or lacks a process.
func (c *Core) startApplications() {
	for _, app := range c.apps {
		c.forgivePrematureSteps(app)
		switch {
		case c.needsDistribution(app) && !c.awaitsStrategy(app):
			c.issueSequence(app)
		case c.hasInterruptedSequence(app):
			for _, p := range app.unreplicated() {
				c.issueAutomatic(p, plan.Returned)
			}
		}
	}
	c.issueDueTickets()
}

func (c *Core) needsDistribution(app *application) bool {
	if app.rules.StartSequence <= 0 {
		return false
	}
	isMissing := func(p *proc) bool { return (p.isDown() || p.hasOnlyLeftovers()) && c.isDesired(p) }
	isHalfStarted := c.hasInterruptedSequence(app) && slices.ContainsFunc(app.sequencedProcs(), isMissing)
	return app.neverStarted() || app.major || app.minor || isHalfStarted
}

// hasInterruptedSequence reports whether an earlier Master was starting the application by itself.
func (c *Core) hasInterruptedSequence(app *application) bool {
	return slices.ContainsFunc(c.lost, func(l loss) bool { return l.proc == app.placeholder })
}

// issueSequence issues tickets for the start sequence of an application. If a job is working on the application, that
// job is responsible for everything but the lost processes.
func (c *Core) issueSequence(app *application) {
	procs := c.listSequence(app)
	lost := matching(procs, func(p *proc) bool { return c.describeProcess(p).Phase == plan.PhaseLost })
	if c.hasJob(app) || c.hasJobOnPeer(app) {
		procs = lost
	}
	if c.isStoppedAsWhole(app) {
		// A Sequence ticket would run a finished program again if no node remembers its run.
		procs = matching(procs, func(p *proc) bool { return p.isStep() || c.intentOf(p) != IntentFinished })
	}
	for _, p := range procs {
		t := c.newAutomaticTicket(p, plan.Sequence)
		t.IsRepair = len(lost) > 0
		c.issue(t)
		p.downtime.clearDue()
	}
}

// listSequence returns the processes in the start sequence of an application, and warns if there are none.
func (c *Core) listSequence(app *application) []*proc {
	procs := app.sequencedProcs()
	if len(procs) == 0 {
		c.log(Warn, "application %s has nothing in its start sequence", app.name)
	}
	return procs
}

func (c *Core) issueAutomatic(p *proc, kind plan.Kind) { c.issue(c.newAutomaticTicket(p, kind)) }

func (c *Core) newAutomaticTicket(p *proc, kind plan.Kind) *ticket {
	t := newTicket(p, kind, Cause{Kind: BySequence})
	t.args = cmp.Or(p.downtime.Args, p.args, c.records.byName[p.ns].Args)
	return t
}

// issueDueTickets issues tickets for the due processes (see downtime.go), and for the stopped processes that follow a
// required one of them. A process that has an active ticket stays due, because that start may fail for a reason that
// the return of the node or the update has since removed.
func (c *Core) issueDueTickets() {
	if !c.hasDueProcesses {
		return
	}
	c.hasDueProcesses = false
	for _, app := range c.apps {
		due := matching(app.procs, (*proc).isDue)
		kind := plan.Returned
		if slices.ContainsFunc(due, func(p *proc) bool { return p.downtime.IsCreated }) {
			kind = plan.Created
		} else if len(due) > 0 && c.awaitsRestore(app.services()...) {
			kind = plan.Restored
		}
		firstRequired := plan.LastPosition
		for _, p := range due {
			if p.ticket != nil && p.ticket.isActive() {
				c.hasDueProcesses = true
				continue
			}
			p.downtime.clearDue()
			if kind == plan.Returned && p.runsOnce() && c.awaitsRestore(p) {
				c.issueAutomatic(p, plan.Restored) // The rest of the application may have started before this node was back.
			} else {
				c.issueAutomatic(p, kind)
			}
			// A step that has succeeded before counts too: a restart stops at that step if no node can repeat it.
			if p.holdsUpSequence() && (c.isDesired(p) || c.isDone(p)) {
				firstRequired = min(firstRequired, plan.Position(p.rules.StartSequence))
			}
		}
		for _, p := range app.procs {
			isWaiting := p.ownState() == process.Stopped || c.owesRun(p)
			if p.rules.StartSequence > firstRequired && isWaiting && p.ticket == nil {
				c.issueAutomatic(p, kind)
			}
		}
	}
}

// resumeDeferred issues tickets for the deferred processes that need not wait any longer.
func (c *Core) resumeDeferred() {
	c.records.deferred = slices.DeleteFunc(c.records.deferred, func(name string) bool {
		app := c.byApp[name]
		return app != nil && !slices.ContainsFunc(app.procs, func(p *proc) bool { return c.intentOf(p) == IntentDeferred })
	})
	free := matching(c.records.deferred, func(name string) bool { return c.byApp[name] != nil && c.canPlan(c.byApp[name]) })
	if len(free) == 0 {
		return
	}
	var resumed []string
	for _, v := range c.judgeTickets() {
		name := v.Process.Name.Group
		if v.Act != plan.Start || v.Process.Want != plan.WantDeferred || !slices.Contains(free, name) {
			continue
		}
		if !slices.Contains(resumed, name) {
			c.log(Info, "application %s: its start sequence continues", name)
			resumed = append(resumed, name)
		}
		p := c.find(v.Process.Name)
		c.amendRecord(p, IntentRun)
		c.issueAutomatic(p, plan.Deferred)
	}
}
