package drain

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/supvisors/supvisors/internal/api/ops"
	"github.com/supvisors/supvisors/internal/api/topology"
	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/lib/transit"
	"github.com/supvisors/supvisors/rpc"
	"github.com/supvisors/supvisors/rules"
)

// A finished step without a step_scope may be a migration, which must not run again, or a mount, which the new host
// needs. A user's drain or removal does not guess: it is refused before anything changes, unless the user accepts the
// repetition. A drain that the daemon performs by itself, as in a shutdown, does not pass through this package.

// checkRepeats returns an error if the drain of some nodes would repeat a finished step without a step_scope. It ignores
// the nodes that are down or drained already. command is the command of supervisorctl, which the error advises on.
func (d *drainer) checkRepeats(ctx context.Context, command string, nodes ...topology.Target) error {
	view := d.deps.Cluster.View()
	hasSuchStep := func(app *cluster.ApplicationView) bool {
		return slices.ContainsFunc(app.Processes, isFinishedStepWithoutScope)
	}
	var serving []string
	for _, t := range nodes {
		n := view.Instance(t.Identifier)
		if n != nil && n.State == cluster.InstanceRunning && n.Availability == cluster.Serving {
			serving = append(serving, t.Identifier)
		}
	}
	if len(serving) == 0 || !slices.ContainsFunc(view.Applications, hasSuchStep) {
		return nil
	}
	request := cluster.WhatIfDrained{Node: serving[0], On: true, Others: serving[1:]}
	expected := d.predictRepeats(ctx, view, request)
	request.PrefersRepeats = true
	steps := slices.Concat(expected, d.predictRepeats(ctx, view, request))
	slices.Sort(steps)
	steps = slices.Compact(steps) // A step may run on several hosts.
	if len(steps) == 0 {
		return nil
	}
	verb, subject := "would", "step"
	if len(expected) == 0 {
		verb = "could"
	}
	if len(steps) > 1 {
		subject = "steps"
	}
	return fmt.Errorf("nothing was moved, because that %s repeat the finished %s %s. Give each such step a step_scope in "+
		"the rules: CLUSTER if one run serves all hosts, or HOST if each host needs it. If a second run is safe, "+
		"run supervisorctl %s with --repeat-steps", verb, subject, strings.Join(steps, ", "), command)
}

// checkRemovals returns an error if the removal of any of the nodes would repeat a step. It checks each node by itself,
// because they are removed one after the other.
func (d *drainer) checkRemovals(ctx context.Context, nodes []topology.Target) error {
	for _, t := range nodes {
		if err := d.checkRepeats(ctx, "remove-node", t); err != nil && !d.isDown(ctx, t) {
			return err
		}
	}
	return nil
}

// isDown reports whether a node is down. If the node has just died, isDown waits until the cluster has noticed that.
func (d *drainer) isDown(ctx context.Context, t topology.Target) bool {
	view := d.deps.Cluster.View()
	switch n := view.Instance(t.Identifier); {
	case n == view.Self:
		return false
	case n == nil || n.State != cluster.InstanceRunning:
		return true
	}
	callCtx, cancel := transit.WithTimeout(ctx, ops.SurveyTimeout)
	defer cancel()
	_, err := d.deps.Cluster.Call(callCtx, t.Identifier, "supervisor.getState")
	_, isFault := errors.AsType[*rpc.Fault](err)
	return err != nil && !isFault && d.awaitLoss(ctx, t)
}

// predictRepeats returns the names of the finished steps without a step_scope that run in a prediction.
func (d *drainer) predictRepeats(ctx context.Context, view *cluster.View, r cluster.WhatIfDrained) (steps []string) {
	value, _ := d.deps.Cluster.Ask(ctx, r) // A failed prediction must not prevent the drain.
	moves, _ := value.([]cluster.Move)
	for _, m := range moves {
		if p := view.Process(m.Namespec); p != nil && m.To != "" && isFinishedStepWithoutScope(p) {
			steps = append(steps, m.Namespec.String())
		}
	}
	return steps
}

func isFinishedStepWithoutScope(p *cluster.ProcessView) bool {
	return p.Rules.WaitExit && p.Rules.Scope == rules.AutoScope && p.HasFinished()
}
