package cluster

import (
	"slices"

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
	if r.Mode == SequenceComplete {
		run.limitToCompletion(c.View().Application(app.name))
	}
	c.planSequence(run, r.Strategy, cause)
	c.runJobs()
	if !r.Wait {
		return nil, SequenceResult{}, nil
	}
	pending := c.waitForJobs([]*application{app}, func() (any, error) { return c.sequenceResult(run), nil })
	haveJobsEnded := pending.done
	pending.done = func() bool { return haveJobsEnded() && !slices.ContainsFunc(run.members, c.isAboutToRun) }
	return pending, nil, nil
}

// planSequence plans the stops of a request, and the starts that follow them. A plain start also has a stop job if one
// of its processes is still STOPPING.
func (c *Core) planSequence(run *sequenceRun, strategy rules.StartingStrategy, cause Cause) {
	members := matching(run.members, func(m *sequenceMember) bool { return !m.isLeftOut })
	for _, m := range members {
		if run.stops() || m.proc.state == process.Stopping {
			c.stopProcess(m.proc, nil, false, cause)
		}
	}
	if !run.starts() {
		return
	}
	var starts []restart
	for _, m := range members {
		c.recordProcessRequest([]*proc{m.proc}, IntentRun, cause)
		starts = append(starts, restart{
			app:         run.app,
			proc:        m.proc,
			cause:       cause,
			strategy:    strategy,
			args:        m.target.ExtraArgs,
			isSequenced: true,
			onlyOn:      m.target.Node,
		})
	}
	if c.stopper.jobOf(run.app) != nil {
		c.afterStop = append(c.afterStop, starts...)
		return
	}
	c.planSequencedStarts(starts)
}

// planSequencedStarts plans starts of one application. They join the application's start job if it has one.
func (c *Core) planSequencedStarts(starts []restart) {
	if len(starts) == 0 {
		return
	}
	first := starts[0]
	c.assignNumbered(first.app)
	j := &job{app: first.app, strategy: first.strategy, planned: map[int][]*command{}, isUrgent: true}
	for _, start := range starts {
		cmd := j.planProcess(start.proc, start.proc.rules.StartSequence, start.cause)
		cmd.args = start.args
		cmd.onlyOn = start.onlyOn
		if start.onlyOn != "" && j.app.staysTogether() {
			j.onlyOn = start.onlyOn // The processes that the rules place must follow to the same host.
		}
	}
	j.awaitPredecessors(first.cause)
	existing := c.starter.jobOf(j.app)
	if existing == nil {
		c.starter.plan(j.app.rules.StartSequence, j)
		return
	}
	if existing.stopAfter {
		return // A required process has just failed, and its strategy is about to stop the application.
	}
	for cmd := range j.commands() {
		existing.add(cmd.proc.rules.StartSequence, cmd)
	}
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
