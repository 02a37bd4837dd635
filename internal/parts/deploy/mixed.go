package deploy

import (
	"context"
	"slices"

	"github.com/supvisors/supvisors/internal/cluster/rollout"
)

// This file keeps the result of a roll-out true while some nodes of the cluster still have an earlier release.

// completeOrder adds the scope to an order that a node of an earlier release has planned. It runs on the Master.
func (d *driver) completeOrder(ctx context.Context, o *rollout.Order) {
	ctx, cancel := context.WithTimeout(ctx, masterWait/2) // The node waits for the response only a little longer.
	defer cancel()
	q := question{Subject: o.Subject, Version: o.To, Source: o.Source, Again: o.Again}
	surveys, failures := askAll(ctx, d, o.Nodes, surveyPath, d.survey, q)
	isComplete := len(failures) == 0
	for _, s := range surveys {
		isComplete = isComplete && len(s.Errors) == 0
	}
	if isComplete { // Otherwise the roll-out ends with a warning.
		setScope(o, surveys, d.view())
	}
}

// withMissing adds the processes that should run and do not to a finished roll-out whose Master has not looked for
// them. This node does not start them, because only the Master may.
func (d *driver) withMissing(ctx context.Context, r rollout.Rollout) rollout.Rollout {
	if r.Phase != rollout.Done || r.HasScope || d.view() == nil || d.refusal(r.Subject) != "" {
		return r
	}
	specs := d.affectedSpecs(d.kinds[r.Subject.Kind()], r.Subject)
	local := survey{Scope: d.scopeOf(specs, d.rulesInForce())}
	order := rollout.Order{Subject: r.Subject}
	setScope(&order, map[string]survey{d.base.NodeName(): local}, d.view())
	d.awaitProcessesKnown(ctx, r.Nodes, order.Scope)

	scope := newNameSet(order.Scope)
	failing := slices.Clone(r.Failing)
	for _, m := range d.view().MissingForRollout() {
		if scope.has(m.Process) {
			failing = append(failing, missingProcess{Name: m.Process.String(), Reason: m.Reason}.String())
		}
	}
	r.Failing = limitLines(failing)
	return r
}
