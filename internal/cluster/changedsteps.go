package cluster

import (
	"slices"

	"github.com/supvisors/supvisors/internal/cluster/plan"
	"github.com/supvisors/supvisors/internal/process"
)

// A roll-out runs a required step whose command it has changed; see StartMissing.Changed. A rollback changes the command
// back and must not run it, so it sends SkipSteps.

// ChangedSteps names the steps to which a roll-out has given a new command.
type ChangedSteps struct {
	Names []process.Namespec
	// Nodes lists the nicks of the nodes that have replaced these steps. Any run that they report had the new command.
	Nodes []string
}

// hasRun reports whether one of the nodes reports a run of a step that passes a filter.
func (s ChangedSteps) hasRun(p *proc, matches func(*ProcessInfo) bool) bool {
	for n, info := range p.infos {
		if slices.Contains(s.Nodes, n.id.Nick) && !neverStarted(info) && matches(info) {
			return true
		}
	}
	return false
}

// isChangedStepDue reports whether a request has to run p, because p is a step that has not run with its new command.
func (c *Core) isChangedStepDue(r *missingRequest, p *proc) bool {
	if !slices.Contains(r.Changed.Names, p.ns) || !p.isStep() || !p.isDown() || c.isStoppedByUser(p) || c.isDisabled(p) {
		return false
	}
	if r.Node == "" {
		return c.intentOf(p) != "" && !r.Changed.hasRun(p, func(*ProcessInfo) bool { return true })
	}
	n := c.nodeByNick(r.Node)
	wasPrepared := slices.Contains(n.modes.ReplacedSteps, p.ns) && p.isEnabledOn(n)
	return p.isHostStep() && c.runningFilter(n) == "" && (wasPrepared || c.lacksHostStep(n, p))
}

// runChangedStep issues the ticket of a changed step. Unlike the kind Rollout, Group also starts a finished process.
func (c *Core) runChangedStep(r *missingRequest, p *proc) {
	t := newTicket(p, plan.Group, r.cause)
	t.OnlyOn = r.Node
	c.issue(t)
	r.attempted = append(r.attempted, p.ns)
}

// explainChangedStep returns why a changed step that a request has tried to run has not succeeded, or "". A step that
// has found no node still counts as finished, so View.Missing lacks it.
func (c *Core) explainChangedStep(r *missingRequest, p *proc) string {
	switch {
	case !slices.Contains(r.Changed.Names, p.ns) || r.Changed.hasRun(p, (*ProcessInfo).hasSucceeded):
		return ""
	case p.forced != nil:
		return "it did not start: " + joinExplanation(p.forced.Reason, p.forced.Detail)
	}
	return "it has not succeeded with its new command"
}

// SkipSteps prepares steps for the return to their earlier commands, which must not run. It stops the steps, and
// withdraws their starts. Only the Master has those starts, so the request should go there. The reply comes when the
// steps have stopped.
type SkipSteps struct {
	Names []process.Namespec
	// Succeeded lists those of the steps whose earlier command has succeeded. They count as finished again.
	Succeeded []process.Namespec
}

func (SkipSteps) request() {}

func (c *Core) requestSkipSteps(r SkipSteps, cause Cause) (*pendingRequest, any, error) {
	cause.Kind = ByRollout
	steps := matching(mapSlice(r.Names, c.find), func(p *proc) bool { return p != nil && p.isStep() })
	for _, p := range steps {
		if t := p.ticket; t != nil {
			c.withdrawForUser(t)
		}
		c.stopProcess(p, nil, false, cause)
	}
	c.runJobs()
	isBusy := func(p *proc) bool { return isWorkingOn(p.app, []*proc{p}) }
	return &pendingRequest{
		done: func() bool { return !slices.ContainsFunc(steps, isBusy) },
		result: func() (any, error) {
			for _, p := range steps {
				if slices.Contains(r.Succeeded, p.ns) {
					c.restoreSuccess(p)
				}
			}
			c.shareRecords()
			return true, nil
		},
	}, nil, nil
}

// restoreSuccess records that a step has succeeded, unless it has never been asked for. A user's stop stays in force.
func (c *Core) restoreSuccess(p *proc) {
	intent := c.intentOf(p)
	if intent == "" || c.records.byName[p.ns].HasSucceeded {
		return
	}
	if intent != IntentStop {
		intent = IntentFinished
	}
	r := c.newAmendment(p, intent)
	r.HasSucceeded = true
	c.publishRecord(r)
}
