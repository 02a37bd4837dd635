package deploy

import (
	"context"
	"slices"

	"github.com/supvisors/supvisors/internal/api/ops/progress"
	"github.com/supvisors/supvisors/internal/apps/deploy/peercall"
	"github.com/supvisors/supvisors/internal/apps/rollout"
)

// This file keeps the reported result of a roll-out accurate while some nodes still run an older version of the
// daemon.

// completeOrder fills in the affected processes of a roll-out request that came from an older daemon. It runs
// on the Master.
func (d *driver) completeOrder(ctx context.Context, o *rollout.Request) {
	// The timeout leaves time to respond, because the requesting node waits only slightly longer than
	// masterWait.
	ctx, cancel := context.WithTimeout(ctx, masterWait/2)
	defer cancel()
	q := preflightRequest{Subject: o.Subject, Version: o.To, Source: o.Source, ReusesVersion: o.ReusesVersion}
	preflights, failures := peercall.CallAll(ctx, d.peerClient, o.Nodes, preflightPath, d.localPreflight, q)
	isComplete := len(failures) == 0
	for _, s := range preflights {
		isComplete = isComplete && len(s.Errors) == 0
	}
	// If any node failed the check, the scope stays unset and the roll-out ends with a warning.
	if isComplete {
		setScope(o, preflights, d.view())
	}
}

// withMissingProcesses adds the processes that should be running but are not to a finished roll-out, if an
// older Master did not check for them. This node does not start them, because only the Master may.
func (d *driver) withMissingProcesses(ctx context.Context, r rollout.Rollout) rollout.Rollout {
	if r.Phase != rollout.Done || r.HasScope || d.view() == nil || d.subjectSkipReason(r.Subject) != "" {
		return r
	}
	specs := d.affectedSpecs(d.kinds[r.Subject.Kind()], r.Subject)
	local := preflightResult{Scope: d.scopeOf(d.topology, specs, d.rulesInForce())}
	order := rollout.Request{Subject: r.Subject}
	setScope(&order, map[string]preflightResult{d.deps.NodeName: local}, d.view())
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

// withUncheckedSite adds a warning to a roll-out that an older Master has ended without the site check.
func withUncheckedSite(r rollout.Rollout) rollout.Rollout {
	if r.Phase == rollout.Done && r.NeedsSiteCheck() && r.SiteStep != rollout.SiteChecked {
		note := progress.Message("warning: a Master with an earlier version of supvisors has ended the roll-out, " +
			"and has not checked that the site serves; check it yourself, and upgrade the Master")
		r.Notes = append(slices.Clip(r.Notes), rollout.Note{Note: note})
	}
	return r
}
