package drain

import (
	"context"
	"slices"

	"github.com/supvisors/supvisors/internal/api/topology"
	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/rules"
)

// warnOfRepeatedSteps returns a warning for each finished step without a step_scope that the drain of some nodes will
// run again. The caller must not have begun the drain, because a node that is drained already causes no warning.
func (d *drainer) warnOfRepeatedSteps(ctx context.Context, nodes ...topology.Target) (warnings []string) {
	view := d.deps.Cluster.View()
	hasSuchStep := func(app *cluster.ApplicationView) bool {
		return slices.ContainsFunc(app.Processes, isFinishedStepWithoutScope)
	}
	var serving []string
	for _, t := range nodes {
		if n := view.Instance(t.Identifier); n != nil && n.Availability == cluster.Serving {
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
	for _, step := range slices.Compact(steps) { // A step may run on several hosts.
		verb := "may repeat"
		if slices.Contains(expected, step) {
			verb = "repeats"
		}
		warnings = append(warnings, "the drain "+verb+" the finished step "+step+
			", and the programs that wait for it are down meanwhile. Set its step_scope in the rules: "+
			"CLUSTER if one run serves all hosts, or HOST if each host needs it")
	}
	return warnings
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
