package cluster

import (
	"cmp"
	"slices"
	"time"

	"github.com/supvisors/supvisors/internal/cluster/plan"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/process/dependency"
)

// A managed process that has succeeded satisfies depends_on=NAME(exited) until it runs again, even if its node or all
// nodes have restarted since. A step that is tied to a host counts only there, and only until its node restarts; see
// plan.FindTie. The Master runs such a step on each host on which a process waits for it.

// DependencyStatus returns the status of a process as its dependents on the local node see it. A process that no node
// can run counts as FATAL.
func (v *View) DependencyStatus(p *ProcessView) dependency.Status {
	succeeded := dependency.Status{State: process.Exited, Expected: true}
	switch tie := v.findTie(p); {
	case tie.HasSucceeded:
		return succeeded
	case len(tie.Nodes) > 0:
		return p.statusOnHost(tie)
	case v.HasSucceeded(p):
		return succeeded
	}
	return p.Status()
}

// HasSucceeded reports whether the cluster remembers that the last run of a process has succeeded.
func (v *View) HasSucceeded(p *ProcessView) bool {
	// Until the first election has ended, a node cannot know whether a cold start repeats the process.
	knowsPast := v.Self.Modes.HasOperated || v.CheckFromDistribution() == nil
	return knowsPast && p.State.IsStopped() && (p.isDone || p.hasRecordedSuccess && !p.Desired)
}

func (v *View) findTie(p *ProcessView) plan.Tie {
	if !p.IsStep() {
		return plan.Tie{}
	}
	app := v.Application(p.Namespec.Group)
	return plan.FindTie(app.description, p.description, mapSlice(v.Instances, describeNode), v.Self.Identifier)
}

// statusOnHost returns the status of a step that has yet to succeed on the host to which it is tied.
func (p *ProcessView) statusOnHost(tie plan.Tie) dependency.Status {
	s := dependency.Status{State: process.Stopped, WillRestart: tie.Runner != nil}
	for _, id := range tie.Nodes {
		if info := p.At(id); info != nil && !neverStarted(info) && !s.State.IsRunning() {
			s.State = info.State
			s.WillRestart = s.WillRestart || info.WillRestart
			s.BlockedBy = cmp.Or(s.BlockedBy, info.BlockedBy)
		}
	}
	return s
}

// awaitedSteps is the state with which the Master runs the tied steps for which processes wait.
type awaitedSteps struct {
	// mayHaveWaiters is false if no process waits for a dependency.
	mayHaveWaiters bool
	// issuedAt holds when each attempt was last issued. A ticket can end without a run, for example because its node
	// has no room, and the next one follows only after a pause.
	issuedAt map[plan.Attempt]time.Time
}

// runAwaitedSteps issues tickets for the tied steps that the hosts of waiting processes lack.
func (c *Core) runAwaitedSteps() {
	if !c.awaitedSteps.mayHaveWaiters {
		return
	}
	hasWaiters := false
	for _, app := range c.apps {
		for _, p := range app.procs {
			for _, n := range p.running {
				if p.infos[n].State != process.Starting {
					continue
				}
				for _, name := range p.infos[n].Awaited.Names() {
					hasWaiters = true
					c.runAwaitedStep(c.find(process.ParseNamespec(name)), n)
				}
			}
		}
	}
	if !hasWaiters {
		c.awaitedSteps = awaitedSteps{}
	}
}

// runAwaitedStep is like runAwaitedSteps for one dependency of a process on the node waiter. step may be nil.
func (c *Core) runAwaitedStep(step *proc, waiter *node) {
	if step == nil || !step.isStep() || !step.isDown() || step.ticket != nil || c.isBeingStarted(step) {
		return
	}
	nodes := mapSlice(c.nodes, func(n *node) plan.Node { return describeNode(n.buildView()) })
	runner := plan.FindTie(c.describeApplication(step.app), c.describeProcess(step), nodes, waiter.id.Identifier).Runner
	if runner == nil || step.app.stopJob != nil || slices.Contains(c.listAwaitingStrategy(), step.app.name) {
		return
	}
	attempt := plan.Attempt{Step: step.ns, Node: runner.ID}
	if c.now.Sub(c.awaitedSteps.issuedAt[attempt]) < tickPeriod {
		return
	}
	if c.awaitedSteps.issuedAt == nil {
		c.awaitedSteps.issuedAt = map[plan.Attempt]time.Time{}
	}
	c.awaitedSteps.issuedAt[attempt] = c.now
	c.issue(newStepTicket(step, runner.Nick, Cause{Kind: BySequence}))
}
