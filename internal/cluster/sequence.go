package cluster

import (
	"slices"

	"github.com/supvisors/supvisors/internal/cluster/plan"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/rules"
)

// RunSequence stops, starts or restarts some processes of one application in the order of its rules. Unlike
// StartProcesses, it waits for the exit of wait_exit programs, and accepts processes that are running already. The
// starting_failure_strategy of a required process decides about the later ones. Processes without a start_sequence
// start first. The reply is a SequenceResult, which is empty unless Wait is true.
type RunSequence struct {
	Mode        SequenceMode
	Application string
	Targets     []SequenceTarget
	// Strategy places the targets that name no node.
	Strategy rules.StartingStrategy
	Wait     bool
}

func (RunSequence) request() {}

// SequenceMode says what a RunSequence request does with its targets.
type SequenceMode int

// The values of SequenceMode.
const (
	// SequenceStart starts the targets that are down, including finished steps.
	SequenceStart SequenceMode = iota
	// SequenceComplete is like SequenceStart, but continues an earlier start. It skips the steps whose success is still
	// valid. If a required process that is not a target has failed, no later process starts.
	SequenceComplete
	// SequenceStop stops the targets wherever they run.
	SequenceStop
	// SequenceRestart stops all targets, and then starts them.
	SequenceRestart
	// SequenceSingle starts each target out of order, as Supervisor does, but obeys the steps that are tied to its host.
	// It does not wait for the exit of a target.
	SequenceSingle
)

// SequenceTarget is one process of a RunSequence request. It must not be a replica.
type SequenceTarget struct {
	// Process is the name of the process within its application.
	Process string
	// Node is the nick of the node on which the process starts, whatever the rules and the load allow. If it is empty,
	// the rules choose the node.
	Node string
	// ExtraArgs applies only if Node is empty. On a given node, the process keeps the arguments that it has there.
	ExtraArgs string
}

// sequenceStates lists the states in which the cluster has a Master and is not about to end.
var sequenceStates = []State{Distribution, Operation, Conciliation}

func (c *Core) requestSequence(r RunSequence, cause Cause) (*pendingRequest, any, error) {
	app, err := c.lookupApplication(r.Application)
	if err != nil {
		return nil, nil, err
	}
	run, err := c.newSequenceRun(app, r)
	if err != nil {
		return nil, nil, err
	}
	c.planSequence(run, r.Strategy, cause)
	c.runJobs()
	if !r.Wait {
		return nil, SequenceResult{}, nil
	}
	procs := run.procs()
	if !run.starts() {
		procs = matching(procs, (*proc).hasWithdrawnOrder)
	}
	return &pendingRequest{
		done:   func() bool { return !isWorkingOn(app, procs) && !slices.ContainsFunc(run.members, c.isAboutToRun) },
		result: func() (any, error) { return c.sequenceResult(run), nil },
	}, nil, nil
}

// planSequence plans the stops of a request, and the starts that follow them.
func (c *Core) planSequence(run *sequenceRun, strategy rules.StartingStrategy, cause Cause) {
	procs := run.procs()
	if !run.starts() {
		named := matching(procs, func(p *proc) bool {
			return len(p.running) > 0 || c.isBeingStarted(p) || c.intentOf(p) == IntentDeferred || c.isDesired(p) ||
				c.isStoppedByUser(p)
		})
		c.recordProcessRequest(named, IntentStop, cause)
		for _, p := range named {
			c.stopProcess(p, nil, false, cause)
		}
		c.withdrawStarts(named, cause)
		return
	}
	kind := plan.Group
	switch run.mode {
	case SequenceComplete:
		kind = chooseCompletion(c.describeApplication(run.app))
	case SequenceSingle:
		kind = plan.Single
	}
	for _, m := range run.members {
		p := m.proc
		m.ticket = newTicket(p, kind, cause)
		m.ticket.strategy = strategy
		m.ticket.args = m.target.ExtraArgs
		m.ticket.OnlyOn = m.target.Node
		m.ticket.IsRepair = run.stops() && m.wasUp
		m.ticket.keepsPin = !m.ticket.IsRepair && c.isPinnedToGoneNode(m.ticket)
		m.ticket.IsResumed = run.mode == SequenceComplete
		if kind == plan.Single {
			m.ticket.IsOutOfOrder = true
			m.ticket.ignoresExit = true
		}
		switch {
		case run.stops():
			c.recordRestartRequest([]*proc{p}, cause)
			c.stopProcess(p, nil, false, cause)
		case kind != plan.Complete || !c.isDone(p):
			c.recordProcessRequest([]*proc{p}, IntentRun, cause)
		}
	}
	c.issueAfterStop(mapSlice(run.members, func(m *sequenceMember) *ticket { return m.ticket })...)
}

// chooseCompletion returns the kind of the tickets for SequenceComplete. An application that is down repeats its steps.
func chooseCompletion(app *plan.Application) plan.Kind {
	if slices.ContainsFunc(app.Processes, func(p *plan.Process) bool { return !p.IsScheduled && len(p.UpOn) > 0 }) {
		return plan.Complete
	}
	return plan.Group
}

// isAboutToRun reports whether a process is STARTING and all its dependencies are met. A process can still be STARTING
// after its job has ended if it depends on a later process of the sequence.
func (c *Core) isAboutToRun(m *sequenceMember) bool {
	if m.proc.state != process.Starting || c.find(m.proc.ns) != m.proc {
		return false
	}
	info := m.proc.infos[m.proc.leadingCopy()]
	if !info.WaitsForOthers {
		return true
	}
	isMissing := func(name string) bool {
		p := c.find(process.ParseNamespec(name))
		return p == nil || p.state != process.Running || p.rules.WaitExit
	}
	return info.Awaited != "" && !slices.ContainsFunc(info.Awaited.Names(), isMissing)
}
