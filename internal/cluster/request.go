package cluster

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/supvisors/supvisors/internal/lib/caller"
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
	if c.delayRestart(ev) || c.replicas.handleRequest(ev) {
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
	for _, d := range c.delayedRestarts {
		d.isDetached = d.isDetached || d.request.ID == id
	}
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
	if err := checkRequest(c.state(), c.effectiveState(), r); err != nil {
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
	case CarryStop:
		c.carryStop(r)
		return nil, true, nil
	case SkipSteps:
		return c.requestSkipSteps(r, cause)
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
// Supvisors, applied to the result of effectiveState.
func checkRequest(state, effective State, r Request) error {
	wanted := []State{Operation}
	switch r.(type) {
	case WhatIf, WhatIfEnds, WhatIfDrained, ForgetInstance, ForgetOld, StartMissing, SkipSteps,
		ControlReplicas, Scale, Rebalance, ChangeSettings, CarryStop:
		return nil
	case StopApplication, StopProcesses:
		wanted = []State{Operation, Conciliation}
	case RunSequence:
		wanted = sequenceStates
	case Conciliate:
		return checkState(state, []State{Conciliation})
	case EndSync:
		return checkState(state, []State{Synchronization})
	case Restart, Shutdown:
		return checkState(state, fromDistribution)
	}
	return checkState(effective, wanted)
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
	if ns.WholeGroup() || (p != nil && p.isReplica) {
		return nil, fault(NotApplicable, "%s: the Master places replicas by itself, see supervisorctl apps", ns)
	}
	if p == nil {
		return nil, fault(BadName, "process=%s unknown in application=%s", ns.Process, ns.Group)
	}
	return []*proc{p}, nil
}

func (c *Core) endSync(master string) error {
	if n := c.awaitedOlderNode(); n != nil {
		return fault(BadState, "%s", n.downReason.Reason)
	}
	if c.self.modes.Master != "" {
		return fault(BadState, "Supvisors synchronization ending")
	}
	if c.awaitsPythonNode() {
		c.python.isIgnored = true
		if !c.cfg.Sync[rules.SyncUser] {
			return nil
		}
	}
	if !c.cfg.Sync[rules.SyncUser] {
		return fault(NotApplicable, "USER expected in synchro_options")
	}
	if master == "" {
		c.election.selectMaster()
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
	c.election.setMaster(nodes[0].id.Identifier)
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
