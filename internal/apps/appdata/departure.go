package appdata

import (
	"context"
	"fmt"
	"slices"

	"github.com/supvisors/supvisors/internal/apps/appdata/survey"
	"github.com/supvisors/supvisors/internal/lib/caller"
	"github.com/supvisors/supvisors/internal/lib/transit"
)

// This file keeps drain and rebalance from moving an app that is not sticky away from the files that it has written.

// CheckDeparture implements api.AppData.
func (p *Part) CheckDeparture(ctx context.Context, app, node string, isForced bool) (warnings []string, err error) {
	v := p.local.Scheduler.View()
	// If files in HOME have made the app sticky, data move is no remedy, so the refusal still has to name them.
	loaded, _ := p.local.Supervisor.Loaded().App(app)
	at := v.DataPlacement(app)
	mayStickToHome := at.Node == node && loaded.SticksToFiles() && !isForced
	isLeftToDataMove := at.IsSticky() && !mayStickToHome
	if isLeftToDataMove || !slices.Contains(listKeepingNodes(v), node) {
		return nil, nil
	}
	// The node sends the request with its own identity, because the user does not need permission to access the data.
	ctx, cancel := transit.WithTimeout(caller.With(ctx, caller.Caller{}), fullSurvey)
	defer cancel()
	var r response
	result := make(chan error, 1)
	go func() { // The local disk may hang.
		var err error
		r, err = p.local.peers.call(ctx, node, call{request: request{Op: opFindLeft, App: app, IsForced: isForced}})
		result <- err
	}()
	select {
	case err := <-result:
		if err != nil {
			return nil, fmt.Errorf("cannot look for the written files of %s on %s: %w", app, node, err)
		}
		return r.Result.Warnings, refuseMissing(r.Missing)
	case <-ctx.Done():
		return nil, fmt.Errorf("the search for the written files of %s on %s has not ended", app, node)
	}
}

// serveFindLeft describes the written files that a replica would lack on another node.
func serveFindLeft(ctx context.Context, k *keeper, c call) (r response, err error) {
	found, err := k.rollouts.Survey(ctx, k.app, survey.Drain)
	found.HasOtherNodes = slices.ContainsFunc(listHolders(k.Scheduler.View(), k.app), func(nick string) bool {
		return nick != k.NodeName
	})
	if k.placement().IsSticky() {
		found.Findings = slices.DeleteFunc(found.Findings, func(f survey.Finding) bool { return f.Place != survey.InHome })
	}
	found.IsForced = c.IsForced
	r.Missing = found.Lines(survey.Drain, survey.Refuse)
	r.Result.Warnings = found.Lines(survey.Drain, survey.Warn)
	if err != nil { // A broken disk is a reason to leave the node.
		r.Result.Warnings = append(r.Result.Warnings, k.app+": "+err.Error())
	}
	return r, ctx.Err()
}
