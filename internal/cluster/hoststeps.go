package cluster

import (
	"slices"

	"github.com/supvisors/supvisors/internal/cluster/plan"
	"github.com/supvisors/supvisors/rules"
)

// This file keeps track of the runs of steps with the step_scope HOST. Package plan decides where they are needed.

func (p *proc) isHostStep() bool { return p.rules.Scope == rules.HostScope && p.isStep() }

// isForHost reports whether the ticket runs a host step on a node that another ticket has chosen.
func (t *ticket) isForHost() bool {
	return t.Kind == plan.Step && t.limitedTo != "" && t.proc.isHostStep()
}

// occupiesStep reports whether a ticket of the kind Step has to wait for the end of t, instead of replacing t.
func (t *ticket) occupiesStep() bool { return !plan.Step.Outranks(t.Kind) || t.IsUnderWay }

// lacksHostStep reports whether a node runs a later process although a host step has not prepared its host. That is the
// case after a set has added the step. The node may be nil.
func (c *Core) lacksHostStep(n *node, step *proc) bool {
	if n == nil || !step.isHostStep() || !slices.Contains(c.describeProcess(step).Nodes, n.id.Identifier) {
		return false
	}
	isPrepared := func(m *node) bool { return m.sharesMachine(n) && step.infos[m].hasSucceeded() }
	runsLaterProcess := func(app *application) bool {
		isLaterApplication := plan.Position(app.rules.StartSequence) > plan.Position(step.app.rules.StartSequence)
		return app.rules.Managed && slices.ContainsFunc(app.procs, func(p *proc) bool {
			isLaterInSequence := app == step.app && (p.isReplica || p.startsAfter(step))
			return p.runsOn(n) && (isLaterApplication && !p.isReplica || isLaterInSequence)
		})
	}
	return !slices.ContainsFunc(c.runningNodes(), isPrepared) && slices.ContainsFunc(c.apps, runsLaterProcess)
}

// noteFailedAttempts records the nodes on which the ending ticket of a host step has not succeeded. Any job may be
// waiting for the step, so all jobs learn of them. A node that was lost or drained meanwhile is not to blame.
func (c *Core) noteFailedAttempts(t *ticket) {
	nodes := mapSlice(t.failedOn, func(r rejection) *node { return r.node })
	if t.IsUnderWay {
		nodes = append(nodes, t.node)
	} else if t.limitedTo != "" {
		nodes = append(nodes, c.nodeByNick(t.limitedTo))
	}
	for _, n := range nodes {
		if n == nil || c.runningFilter(n) != "" || t.proc.infos[n].hasSucceeded() {
			continue
		}
		attempt := plan.Attempt{Step: t.Process, Node: n.id.Identifier}
		for _, j := range c.starter.jobs {
			j.failedAttempts = appendNew(slices.Clip(j.failedAttempts), attempt)
		}
	}
}

// applyHostStepFailure applies the starting_failure_strategy STOP of a host step that has left no host for a later
// process of its application. t is the withdrawn ticket of that process. A failover, a drain, a roll-out or the start
// of a single process stops nothing, because the rest of the application may be serving.
func (c *Core) applyHostStepFailure(t *ticket) {
	step := c.find(t.verdict.Blocker.Name)
	stops := step.isHostStep() && step.rules.StartingFailure == rules.StartingFailureStop
	startsSequence := t.IsCold() || t.Kind == plan.Group || t.Kind == plan.Complete || t.Kind == plan.Whole
	if !stops || step.app != t.proc.app || !startsSequence {
		return
	}
	c.log(Warn, "application %s: stop requested, %s is required and did not start", step.app.name, step.ns)
	step.app.startJob.stopAfter = true
	c.haltTickets(waitingAfter(t), step)
}
