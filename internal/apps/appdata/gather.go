package appdata

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/supvisors/supvisors/internal/api/ops"
	"github.com/supvisors/supvisors/internal/apps/appdata/survey"
)

// gather makes one of the nodes on which an app runs its data node, and stops the app on the others.
func (p *Part) gather(ctx context.Context, app, node string, holders []string) (result ops.DataResult, err error) {
	if !slices.Contains(holders, node) {
		return result, noDataError(app, node, holders)
	}
	if err := p.checkGather(ctx, app, node, holders); err != nil {
		return result, err
	}
	others := slices.DeleteFunc(holders, func(nick string) bool { return nick == node })
	ctx, cancel := p.local.detach(ctx)
	defer cancel()
	claimed, err := p.local.peers.call(ctx, node, call{request: request{Op: opClaim, App: app}})
	if err != nil {
		return result, err
	}
	claim := claimed.Status.Known
	result = claimed.Result
	result.Notes = []string{"nothing was copied, because " + app + " already ran on " + node}
	for _, nick := range others {
		r, abandonErr := p.local.peers.call(ctx, nick, call{request: request{Op: opAbandon, App: app, Claim: claim}})
		result.Notes = append(result.Notes, r.Result.Notes...)
		result.Warnings = append(result.Warnings, r.Result.Warnings...)
		err = errors.Join(err, abandonErr)
	}
	r, confirmErr := p.local.peers.call(ctx, node, call{request: request{Op: opConfirm, App: app, Claim: claim}})
	result.Node, result.Size = node, r.Result.Size
	return result, errors.Join(err, confirmErr)
}

// checkGather returns an error if the app would leave a database behind, or all of its data.
func (p *Part) checkGather(ctx context.Context, app, node string, holders []string) error {
	var filled []string
	for _, nick := range holders {
		r, err := p.local.peers.call(ctx, nick, call{request: request{Op: opMeasure, App: app}})
		if err == nil && nick != node {
			err = refuseMissing(r.Missing)
		}
		if err != nil {
			return err
		}
		if r.Result.Size > 0 {
			filled = append(filled, nick)
		}
	}
	if len(filled) > 0 && !slices.Contains(filled, node) {
		return noDataError(app, node, filled)
	}
	return nil
}

func noDataError(app, node string, holders []string) error {
	return fmt.Errorf("%s has data on %s, but none on %s: first move it to the node whose data counts",
		app, strings.Join(holders, ", "), node)
}

// serveAbandon sets the unmarked data of this node aside, after another node has become the data node.
func serveAbandon(ctx context.Context, k *keeper, c call) (r response, err error) {
	ctx, cancel := k.detach(ctx)
	defer cancel()
	if _, err := serveYield(ctx, k, c); err != nil {
		return r, err
	}
	app, end, err := k.beginChange(ctx)
	if err != nil {
		return r, err
	}
	defer end()
	before := k.lastAside()
	err = k.dir.Learn(c.Claim)
	if err == nil && !isOnNetwork(foldersOf(app, k.State)) {
		err = k.setAside(ctx, func(context.Context) bool { return true })
	}
	r.Result.Notes = k.describeAsideSince(before)
	r.Result.Warnings = k.describeWritten(ctx, survey.DataMove, survey.Warn)
	return r, err
}
