package appdata

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/supvisors/supvisors/internal/caller"
	"github.com/supvisors/supvisors/internal/config"
)

// This file keeps drain and rebalance from moving an app that is not sticky away from a database.

// CheckDeparture implements api.AppData.
func (p *Part) CheckDeparture(ctx context.Context, app, node string) error {
	v := p.local.Scheduler.View()
	if v.DataPlacement(app).IsSticky() || !slices.Contains(listKeepingNodes(v), node) {
		return nil
	}
	// The node sends the request with its own identity, because the user does not need permission to access the data.
	ctx, cancel := context.WithTimeout(caller.With(ctx, caller.Caller{}), fullSurvey)
	defer cancel()
	result := make(chan error, 1)
	go func() { // The local disk may hang.
		r, err := p.local.peers.call(ctx, node, call{request: request{Op: opFindLeft, App: app}})
		if err != nil {
			result <- fmt.Errorf("cannot look for the databases of %s on %s: %w", app, node, err)
			return
		}
		result <- refuseMissing(r.Missing)
	}()
	select {
	case err := <-result:
		return err
	case <-ctx.Done():
		return fmt.Errorf("the search for the databases of %s on %s has not ended", app, node)
	}
}

// serveFindLeft describes the databases that a replica would lack on another node. The data of an app that already runs
// on several nodes does not count, because each of these has its own.
func serveFindLeft(ctx context.Context, k *keeper, _ call) (r response, err error) {
	if app, isHere := k.Supervisor.Loaded().App(k.app); !isHere || app.Sticky == config.StickyNever {
		return r, nil
	}
	add := func(paths []string, remedy string) {
		if len(paths) > 0 {
			r.Missing = append(r.Missing, fmt.Sprintf("%s would run without the database that it has written in %q on %s: %s",
				k.app, strings.Join(paths, ", "), k.NodeName, remedy))
		}
	}
	move := "use supervisorctl data move " + k.app + " NODE"
	outside, searchErr := k.rollouts.FindMissingDatabases(ctx, k.app)
	add(outside, "deploy it with that file in shared and "+move+", or list the file in disposable")
	if slices.Equal(listHolders(k.Scheduler.View(), k.app), []string{k.NodeName}) {
		inside, err := k.rollouts.FindDataDatabases(ctx, k.app)
		add(inside, move+", or set sticky=false if each node may have its own")
		searchErr = errors.Join(searchErr, err)
	}
	if searchErr != nil { // A broken disk is a reason to leave the node.
		k.Env.Log.Warn("cannot look for the databases of an app", "app", k.app, "error", searchErr)
	}
	return r, ctx.Err()
}
