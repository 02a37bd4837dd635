package cluster

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/supvisors/supvisors/internal/caller"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/rules"
)

// pendingRequest is a request whose client waits for the end of its job.
type pendingRequest struct {
	id uint64
	// done reports whether the job has finished.
	done func() bool
	// result returns the reply for the client, based on the current state of the processes.
	result func() (any, error)
}

func fault(reason Reason, format string, args ...any) error {
	return &RequestError{Reason: reason, Text: fmt.Sprintf(format, args...)}
}

// handleRequest replies to a request immediately, or keeps the request until its job has finished.
func (c *Core) handleRequest(ev ClientRequest) {
	// Update hasJobFromBeforeLoss first, because the last Step may have finished the jobs that it refers to.
	c.reviewFrozen()
	if c.replicas.handleRequest(ev) {
		return
	}
	if r, ok := ev.Request.(StartMissing); ok {
		c.requestStartMissing(ev.ID, r, ev.By)
		return
	}
	w, result, err := c.dispatchRequest(ev.Request, ev.By)
	if err != nil || w == nil {
		c.emit(Reply{ID: ev.ID, Result: result, Err: err})
		return
	}
	w.id = ev.ID
	c.pending = append(c.pending, *w)
}

func (c *Core) cancelRequest(id uint64) {
	c.replicas.cancelRequest(id)
	c.pending = slices.DeleteFunc(c.pending, func(p pendingRequest) bool { return p.id == id })
	c.missingRequests = slices.DeleteFunc(c.missingRequests, func(r *missingRequest) bool { return r.id == id })
}

// replyToFinished replies to the pending requests whose jobs have finished.
func (c *Core) replyToFinished() {
	c.pending = slices.DeleteFunc(c.pending, func(p pendingRequest) bool {
		if !p.done() {
			return false
		}
		result, err := p.result()
		c.emit(Reply{ID: p.id, Result: result, Err: err})
		return true
	})
}

// abortRequests fails the pending requests because their jobs are being dropped. The next Master takes over
// their remaining starts.
func (c *Core) abortRequests() {
	c.replyToFinished()
	for _, p := range c.pending {
		_, err := p.result()
		// The job did not finish, so an apparent success may only reflect the state from before the request.
		if err == nil {
			err = fault(AbnormalTermination, "the request was interrupted because the cluster "+
				"entered the state %s", c.state())
		}
		c.emit(Reply{ID: p.id, Err: err})
	}
	c.pending = nil
}

// dispatchRequest starts the work for a request. It returns a pendingRequest if the client waits for a job, and
// otherwise the result.
func (c *Core) dispatchRequest(r Request, by caller.Caller) (*pendingRequest, any, error) {
	if err := checkRequest(c.state(), r); err != nil {
		return nil, nil, err
	}
	cause := Cause{Kind: ByRequest, By: by}
	switch r := r.(type) {
	case StartApplication:
		return c.requestStartApplication(r, cause)
	case StopApplication:
		return c.requestStopApplication(r, cause)
	case RestartApplication:
		return c.requestRestartApplication(r, cause)
	case StartProcesses:
		return c.requestStartProcesses(r, cause)
	case StartAny:
		return c.requestStartAny(r, cause)
	case StopProcesses:
		return c.requestStopProcesses(r, cause)
	case RestartProcesses:
		return c.requestRestartProcesses(r, cause)
	case RunSequence:
		return c.requestSequence(r, cause)
	case TestStartApplication:
		result, err := c.testStartWithReplicas(process.ParseNamespec(r.Name+":*"), true,
			func() ([]Prediction, error) { return c.testStartApplication(r) })
		return nil, result, err
	case TestStartProcess:
		result, err := c.testStartWithReplicas(process.ParseNamespec(r.Namespec), r.SkipsTasks,
			func() ([]Prediction, error) { return c.testStartProcess(r) })
		return nil, result, err
	case WhatIf:
		result, err := c.whatIf(r)
		return nil, result, err
	case WhatIfEnds:
		result, err := c.whatIfEnds(r)
		return nil, result, err
	case WhatIfDrained:
		result, err := c.whatIfDrained(r)
		return nil, result, err
	case Conciliate:
		if r.Strategy == rules.ConciliationUser {
			return nil, false, nil
		}
		c.conciliate(r.Strategy)
		return nil, true, nil
	case RestartSequence:
		return c.requestRestartSequence(r, cause)
	case EndSync:
		return nil, true, c.endSync(r.Master)
	case ForgetInstance:
		return nil, true, c.requestForget(r.Identifier)
	case ForgetOld:
		c.forgetOld(r.Since)
		return nil, true, nil
	case Restart:
		return nil, true, c.requestEndCluster(true)
	case Shutdown:
		return nil, true, c.requestEndCluster(false)
	}
	panic(fmt.Sprintf("cluster: unknown request %T", r))
}

// checkRequest returns an error if the cluster state does not allow the request. The rules are those of
// Supvisors.
func checkRequest(state State, r Request) error {
	wanted := []State{Operation}
	switch r.(type) {
	case WhatIf, WhatIfEnds, WhatIfDrained, ForgetInstance, ForgetOld, StartMissing,
		ControlReplicas, Scale, Rebalance, ChangeSettings:
		return nil
	case StopApplication, StopProcesses:
		wanted = []State{Operation, Conciliation}
	case RunSequence:
		wanted = sequenceStates
	case Conciliate:
		wanted = []State{Conciliation}
	case EndSync:
		wanted = []State{Synchronization}
	case Restart, Shutdown:
		wanted = fromDistribution
	}
	return checkState(state, wanted)
}

func (c *Core) lookupApplication(name string) (*application, error) {
	if app := c.byApp[name]; app != nil {
		return app, nil
	}
	return nil, fault(BadName, "application=%s unknown to Supvisors", name)
}

func (c *Core) lookupManaged(name string) (*application, error) {
	app, err := c.lookupApplication(name)
	if err == nil && !app.rules.Managed {
		err = fault(NotManaged, "%s", name)
	}
	return app, err
}

// lookupProcesses returns the process that a namespec names, or all processes of its group.
func (c *Core) lookupProcesses(namespec string) ([]*proc, error) {
	ns := process.ParseNamespec(namespec)
	app, err := c.lookupApplication(ns.Group)
	if err != nil {
		return nil, err
	}
	if procs := app.unreplicated(); ns.WholeGroup() && len(procs) > 0 {
		return procs, nil
	}
	p := app.find(ns.Process)
	if ns.WholeGroup() || p != nil && p.isReplica {
		return nil, fault(NotApplicable, "%s: the Master places replicas by itself, see supervisorctl apps", ns)
	}
	if p == nil {
		return nil, fault(BadName, "process=%s unknown in application=%s", ns.Process, ns.Group)
	}
	return []*proc{p}, nil
}

// waitForJobs returns a pendingRequest that completes when the local node has no more jobs for the
// applications.
func (c *Core) waitForJobs(apps []*application, result func() (any, error)) *pendingRequest {
	return &pendingRequest{
		result: result,
		done: func() bool {
			for _, app := range apps {
				if c.starter.jobOf(app) != nil || c.stopper.jobOf(app) != nil {
					return false
				}
				if slices.ContainsFunc(c.afterStop, func(r restart) bool { return r.app == app }) {
					return false
				}
			}
			return true
		},
	}
}

// replyOrWait returns a pendingRequest for the application's jobs if wait is true, and otherwise the immediate
// result true.
func (c *Core) replyOrWait(wait bool, app *application, result func() (any, error)) (*pendingRequest, any, error) {
	if wait {
		return c.waitForJobs([]*application{app}, result), nil, nil
	}
	return nil, true, nil
}

func (c *Core) hasJob(app *application) bool {
	return c.starter.jobOf(app) != nil || c.stopper.jobOf(app) != nil
}

func (c *Core) requestStartApplication(r StartApplication, cause Cause) (*pendingRequest, any, error) {
	app, err := c.lookupManaged(r.Name)
	if err != nil {
		return nil, nil, err
	}
	if stateOf(app.services()) != ApplicationStopped {
		return nil, nil, fault(AlreadyStarted, "%s", r.Name)
	}
	c.recordApplicationRequest(app, IntentRun, cause)
	c.startApplication(app, r.Strategy, cause)
	c.runJobs()
	if c.starter.jobOf(app) == nil {
		return nil, nil, fault(AbnormalTermination, "failed to start %s", r.Name)
	}
	return c.replyOrWait(r.Wait, app, func() (any, error) {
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
	c.recordApplicationRequest(app, IntentStop, cause)
	if !app.isUp() && !slices.ContainsFunc(app.procs, (*proc).isRestarting) {
		return nil, nil, fault(NotRunning, "failed to stop %s", r.Name)
	}
	isUnconfirmed := watchStops(app.procs)
	c.stopApplication(app, false, cause)
	c.runJobs()
	return c.replyOrWait(r.Wait, app, func() (any, error) {
		// Check the real states too, because a stop that timed out is displayed as STOPPED.
		if app.state != ApplicationStopped || app.isUp() || slices.ContainsFunc(app.procs, isUnconfirmed) {
			return nil, fault(StillRunning, "%s", r.Name)
		}
		return true, nil
	})
}

func (c *Core) requestRestartApplication(r RestartApplication, cause Cause) (*pendingRequest, any, error) {
	app, err := c.lookupApplication(r.Name)
	if err != nil {
		return nil, nil, err
	}
	mayStillRun := watchOldCopies(app.procs)
	c.recordUnsequencedStop(app, cause)
	c.recordApplicationRequest(app, IntentRun, cause)
	c.restartApplication(app, r.Strategy, cause)
	c.runJobs()
	if !c.hasJob(app) {
		return nil, nil, fault(AbnormalTermination, "failed to restart %s", r.Name)
	}
	return c.replyOrWait(r.Wait, app, func() (any, error) {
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
		if p.state.IsRunning() {
			return nil, nil, fault(AlreadyStarted, "%s", p.ns)
		}
	}
	c.recordProcessRequest(procs, IntentRun, cause)
	for _, p := range procs {
		c.startProcess(p, r.Strategy, r.ExtraArgs, cause)
	}
	return c.replyToStart(procs, r.Wait, r.Namespec, true)
}

// replyToStart runs the planned starts and builds the reply. It fails if no start job remains, for example
// because all the processes are still STOPPING.
func (c *Core) replyToStart(procs []*proc, wait bool, namespec string, value any) (*pendingRequest, any, error) {
	c.runJobs()
	if c.starter.jobOf(procs[0].app) == nil {
		return nil, nil, fault(AbnormalTermination, "failed to start %s", namespec)
	}
	w, _, err := c.replyOrWait(wait, procs[0].app, func() (any, error) { return value, checkRunning(procs) })
	return w, value, err
}

// checkRunning returns a NotRunning error that lists the stopped processes, or nil if there are none.
func checkRunning(procs []*proc) error {
	return processErrors(NotRunning, procs, func(p *proc) bool { return p.state.IsStopped() })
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
	c.recordProcessRequest([]*proc{p}, IntentRun, cause)
	c.startProcess(p, r.Strategy, r.ExtraArgs, cause)
	return c.replyToStart([]*proc{p}, r.Wait, p.ns.String(), p.ns.String())
}

func (c *Core) requestStopProcesses(r StopProcesses, cause Cause) (*pendingRequest, any, error) {
	procs, err := c.lookupProcesses(r.Namespec)
	if err != nil {
		return nil, nil, err
	}
	var on []*node
	if r.On != nil {
		on = c.resolve(r.On)
	}
	c.recordProcessRequest(matching(procs, func(p *proc) bool {
		return on == nil || !slices.ContainsFunc(p.upNodes(), func(n *node) bool { return !slices.Contains(on, n) })
	}), IntentStop, cause)
	isUnconfirmed := watchStops(procs)
	for _, p := range procs {
		// As in Supvisors, a process that is already stopping is skipped, unless its node would restart it.
		if p.state.IsRunning() || p.isRestarting() {
			c.stopProcess(p, on, false, cause)
		}
	}
	c.runJobs()
	if c.stopper.jobOf(procs[0].app) == nil {
		return nil, nil, fault(NotRunning, "%s already stopped", r.Namespec)
	}
	return c.replyOrWait(r.Wait, procs[0].app, func() (any, error) {
		return true, processErrors(StillRunning, procs, func(p *proc) bool {
			return on == nil && (p.state.IsRunning() || isUnconfirmed(p))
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
	c.recordProcessRequest(procs, IntentRun, cause)
	for _, p := range procs {
		c.restartProcess(p, r.Strategy, r.ExtraArgs, false, cause)
	}
	c.runJobs()
	if !c.hasJob(procs[0].app) {
		return nil, nil, fault(AbnormalTermination, "failed to restart %s", r.Namespec)
	}
	return c.replyOrWait(r.Wait, procs[0].app, func() (any, error) {
		if err := processErrors(StillRunning, procs, mayStillRun); err != nil {
			return nil, err
		}
		return true, checkRunning(procs)
	})
}

func (c *Core) requestRestartSequence(r RestartSequence, cause Cause) (*pendingRequest, any, error) {
	if c.isClusterBusy() {
		return nil, nil, fault(BadState, "jobs in progress")
	}
	for _, app := range matching(c.apps, c.needsDistribution) {
		c.recordApplicationRequest(app, IntentRun, cause)
		c.planStart(app, app.rules.StartingStrategy, Cause{Kind: BySequence})
	}
	c.runJobs()
	if !c.starter.isBusy() {
		return nil, nil, fault(AbnormalTermination, "failed to trigger start sequence")
	}
	if !r.Wait {
		return nil, true, nil
	}
	return &pendingRequest{
		done:   func() bool { return !c.starter.isBusy() },
		result: func() (any, error) { return true, nil },
	}, nil, nil
}

func (c *Core) endSync(master string) error {
	if c.self.modes.Master != "" {
		return fault(BadState, "Supvisors synchronization ending")
	}
	if !c.cfg.Sync[rules.SyncUser] {
		return fault(NotApplicable, "USER expected in synchro_options")
	}
	if master == "" {
		c.selectMaster()
		return nil
	}
	nodes := c.resolve([]string{master})
	switch {
	case len(nodes) == 0:
		return fault(BadName, "unknown Supvisors identifier=%s", master)
	case len(nodes) > 1:
		names := make([]string, len(nodes))
		for i, n := range nodes {
			names[i] = "'" + n.id.Identifier + "'"
		}
		return fault(BadParameters, "multiple identifiers=[%s] found for Supvisors master=%s",
			strings.Join(names, ", "), master)
	case nodes[0].state != InstanceRunning:
		return fault(NotRunning, "Supvisors instance=%s is not RUNNING (%s)", nodes[0].id.Identifier, nodes[0].state)
	}
	c.setMaster(nodes[0].id.Identifier)
	return nil
}

// requestEndCluster restarts or shuts down all nodes. A node that is not the Master forwards the request to the
// Master.
func (c *Core) requestEndCluster(restart bool) error {
	master := c.masterNode()
	if master == nil {
		return fault(BadState, "no Master instance to perform the Supvisors request")
	}
	if master == c.self {
		if err := c.endCluster(restart); err != nil {
			return fault(BadState, "%s", err)
		}
		return nil
	}
	action := ShutdownCluster
	if restart {
		action = RestartCluster
	}
	c.sendOrder(master, Order{Action: action})
	return nil
}

// endCluster enters RESTARTING or SHUTTING_DOWN. It fails unless the local node is the Master.
func (c *Core) endCluster(restart bool) error {
	to := ShuttingDown
	if restart {
		to = Restarting
	}
	if !c.isMaster() {
		return errors.New("this instance is not the Master")
	}
	if c.state() == to {
		return nil
	}
	if !Allowed(c.state(), to) {
		return fmt.Errorf("invalid Supvisors state=%s", c.state())
	}
	c.enterState(to)
	return nil
}
