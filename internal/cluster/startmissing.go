package cluster

import (
	"slices"

	"github.com/supvisors/supvisors/internal/cluster/plan"
	"github.com/supvisors/supvisors/internal/lib/caller"
	"github.com/supvisors/supvisors/internal/process"
)

// StartMissing starts the managed processes that should run and are not up on any node, including FATAL ones. It
// follows the start sequence and the usual placement. It never starts a process that a user has stopped, a finished
// wait_exit task, a manual task, a scheduled job, a disabled program or a second copy.
//
// The request waits until the state is OPERATION or CONCILIATION and no node has jobs for the applications in Scope.
// The reply is a StartResult, and comes when the starts have ended. The request acts on the View of the node that
// receives it, so after a change on another node, the caller must wait until that View shows the change.
type StartMissing struct {
	// Scope lists names of the form "group:process" or "group:*". Unknown and unmanaged names are ignored.
	Scope []string
	// Also lists processes in Scope that should run although the rules do not start them. A user's stop wins over it.
	Also []process.Namespec
	// Node is the nick of the only node on which processes may start. It is empty for any node. A step with the
	// step_scope HOST that Also lists runs on this node even if it has finished elsewhere; see lacksHostStep.
	Node string
	// Changed names the steps in Scope that run although they have finished, unless they have run with their new command.
	Changed ChangedSteps
	// IsByUser is true if a user has asked for the starts, and not a roll-out. Node must then be empty.
	IsByUser bool
}

func (StartMissing) request() {}

// StartResult is the reply to StartMissing.
type StartResult struct {
	Started []process.Namespec // Started lists the processes that the request started successfully.
	Missing []Missing          // Missing lists the processes in Scope that should run and still do not.
}

// missingRequest is a StartMissing that has not been answered yet.
type missingRequest struct {
	StartMissing
	id    uint64
	scope processSet
	cause Cause
	// isPlanned is true once the jobs of the request have been created. An election resets it.
	isPlanned bool
	// attempted lists the processes for which the request has planned a start.
	attempted []process.Namespec
}

func (c *Core) requestStartMissing(id uint64, r StartMissing, by caller.Caller) {
	if r.Node != "" && c.nodeByNick(r.Node) == nil {
		c.emit(Reply{ID: id, Err: fault(BadName, "unknown Supvisors identifier=%s", r.Node)})
		return
	}
	request := &missingRequest{
		StartMissing: r,
		id:           id,
		scope:        parseProcessSet(r.Scope),
		cause:        Cause{Kind: ByRollout, By: by},
	}
	if r.IsByUser {
		request.cause.Kind = ByRequest
	}
	c.missingRequests = append(c.missingRequests, request)
}

// processSet is a set of processes. A key without a process name stands for its whole group.
type processSet map[process.Namespec]bool

func parseProcessSet(names []string) processSet {
	s := make(processSet, len(names))
	for _, name := range names {
		ns := process.ParseNamespec(name)
		if ns.WholeGroup() {
			ns.Process = ""
		}
		s[ns] = true
	}
	return s
}

func (s processSet) has(ns process.Namespec) bool {
	return s[ns] || s[process.Namespec{Group: ns.Group}]
}

func (r *missingRequest) covers(p *proc) bool { return r.scope.has(p.ns) }

// applicationsOf returns the managed applications that have processes in the scope of a request.
func (c *Core) applicationsOf(r *missingRequest) []*application {
	return matching(c.apps, func(app *application) bool {
		return app.rules.Managed && slices.ContainsFunc(app.procs, r.covers)
	})
}

// planMissingRequests plans the jobs of the requests that need not wait any longer.
func (c *Core) planMissingRequests() {
	for _, r := range c.missingRequests {
		if r.isPlanned || c.state() == Election || !c.effectiveState().isOperating() {
			continue
		}
		apps := c.applicationsOf(r)
		mustWait := func(app *application) bool {
			isStopping := func(p *proc) bool { return r.covers(p) && p.state == process.Stopping }
			return !c.canPlan(app) || slices.ContainsFunc(app.procs, isStopping)
		}
		if slices.ContainsFunc(apps, mustWait) {
			continue
		}
		r.isPlanned = true
		for _, app := range apps {
			c.planRequest(r, app)
		}
		c.runJobs()
	}
}

func (c *Core) planRequest(r *missingRequest, app *application) {
	c.assignNumbered(app)
	for _, p := range matching(app.unreplicated(), r.covers) {
		if p.runsOnce() {
			continue
		}
		if c.becomesDesired(p, slices.Contains(r.Also, p.ns)) {
			c.amendRecord(p, IntentRun)
		}
		if c.isChangedStepDue(r, p) {
			c.runChangedStep(r, p)
		} else if c.isDesired(p) && p.isDown() && (r.Node == "" || c.mayRunOn(p, c.nodeByNick(r.Node))) {
			t := newTicket(p, plan.Rollout, r.cause)
			t.limitedTo = r.Node
			c.issue(t)
			r.attempted = append(r.attempted, p.ns)
		} else if r.Node != "" && slices.Contains(r.Also, p.ns) && c.lacksHostStep(c.nodeByNick(r.Node), p) {
			c.issue(newStepTicket(p, r.Node, r.cause))
			r.attempted = append(r.attempted, p.ns)
		}
	}
}

// becomesDesired reports whether a roll-out should mark a process as desired that is not desired yet. isListed
// is true if the process is in StartMissing.Also.
func (c *Core) becomesDesired(p *proc, isListed bool) bool {
	switch c.intentOf(p) {
	case "":
		return isListed && !p.isJob()
	case IntentFinished:
		if p.rules.WaitExit {
			// The set has added back a step that an earlier version removed. Only a record of its previous run remains.
			return isListed && p.isStep() && p.neverStarted() && !c.hasDoneRecord(p)
		}
		// A process of the start sequence that has exited gets a new run when its configuration was replaced.
		isReplaced := p.rules.StartSequence > 0 && p.state == process.Stopped && c.isStarted(p.app)
		return isListed || isReplaced
	}
	return false
}

// mayRunOn reports whether the rules and the configuration allow a process on a node, which may be nil.
func (c *Core) mayRunOn(p *proc, n *node) bool {
	nodes := c.eligibleNodes(p)
	if p.app.staysTogether() {
		nodes = c.colocatedNodes(p.app, nodes)
	}
	return slices.Contains(nodes, n) && firstRejection(n, []filter{c.runningFilter, configuredFilter(p)}) == ""
}

// isDown reports whether a process is not up anywhere, and no node is about to restart it.
func (p *proc) isDown() bool {
	for n, info := range p.infos {
		if info.WillRestart && n.state.isActive() {
			return false
		}
	}
	return len(p.running) == 0
}

// canPlan reports whether the local node may plan starts for an application without interfering with the jobs
// or repairs of any node.
func (c *Core) canPlan(app *application) bool {
	return !c.hasJob(app) && !c.isBeingRepaired(app) && !c.hasJobOnPeer(app)
}

// isBeingRepaired reports whether the local node is stopping the application, a failure of the application awaits its
// strategy, or any node is joining.
func (c *Core) isBeingRepaired(app *application) bool {
	isJoining := func(n *node) bool { return n.state == InstanceChecking || n.state == InstanceChecked }
	awaitsRepair := func(l loss) bool { return l.proc.app == app && l.proc.frozen == nil }
	return app.stopJob != nil || c.failures.hasWorkFor(app) || slices.ContainsFunc(c.lost, awaitsRepair) ||
		slices.ContainsFunc(c.nodes, isJoining)
}

// replyToMissingRequests replies to the StartMissing requests whose jobs have finished.
func (c *Core) replyToMissingRequests() {
	c.missingRequests = slices.DeleteFunc(c.missingRequests, func(r *missingRequest) bool {
		if !r.isPlanned {
			return false
		}
		if slices.ContainsFunc(c.applicationsOf(r), c.hasJob) {
			return false
		}
		c.emit(Reply{ID: r.id, Result: c.resultOf(r)})
		return true
	})
}

func (c *Core) resultOf(r *missingRequest) StartResult {
	var result StartResult
	for _, m := range c.View().MissingForRollout() {
		p := c.find(m.Process)
		if !r.covers(p) {
			continue
		}
		if r.Node != "" && p.isDown() && !c.mayRunOn(p, c.nodeByNick(r.Node)) {
			m.Kind = MissingNoNode
			m.Reason = "it cannot run on " + r.Node + "; " + m.Reason
		}
		result.Missing = append(result.Missing, m)
	}
	for _, ns := range distinct(r.attempted) {
		p := c.find(ns)
		if p == nil || slices.ContainsFunc(result.Missing, func(m Missing) bool { return m.Process == ns }) {
			continue
		}
		if reason := c.explainChangedStep(r, p); reason != "" {
			result.Missing = append(result.Missing, Missing{Process: ns, Kind: MissingFailed, Reason: reason})
		} else if p.state == process.Running || (p.state == process.Exited && p.expected) {
			result.Started = append(result.Started, ns)
		}
	}
	return result
}
