package drain

import (
	"context"
	"slices"

	"github.com/supvisors/supvisors/internal/api/topology"
	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/rules"
)

// warnOfRepeatedSteps returns a warning for each finished step without a step_scope that the drain of a node will run
// again. The caller must not have begun the drain, because a node that is drained already causes no warning.
func (d *drainer) warnOfRepeatedSteps(ctx context.Context, t topology.Target) (warnings []string) {
	view := d.deps.Cluster.View()
	hasSuchStep := func(app *cluster.ApplicationView) bool {
		return slices.ContainsFunc(app.Processes, isFinishedStepWithoutScope)
	}
	n := view.Instance(t.Identifier)
	if n == nil || n.Availability != cluster.Serving || !slices.ContainsFunc(view.Applications, hasSuchStep) {
		return nil
	}
	// A failed prediction must not prevent the drain.
	value, _ := d.deps.Cluster.Ask(ctx, cluster.WhatIfDrained{Node: t.Identifier, On: true})
	moves, _ := value.([]cluster.Move)
	for _, m := range moves {
		if p := view.Process(m.Namespec); p != nil && m.To != "" && isFinishedStepWithoutScope(p) {
			warnings = append(warnings, "the drain repeats the finished step "+m.Namespec.String()+
				", and the programs that wait for it are down meanwhile. Set its step_scope in the rules: "+
				"CLUSTER if one run serves all hosts, or HOST if each host needs it")
		}
	}
	slices.Sort(warnings)
	return slices.Compact(warnings) // A step may run on several hosts.
}

func isFinishedStepWithoutScope(p *cluster.ProcessView) bool {
	return p.Rules.WaitExit && p.Rules.Scope == rules.AutoScope && p.HasFinished()
}
