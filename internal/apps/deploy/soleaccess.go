package deploy

import (
	"context"
	"slices"
	"sync"
	"time"

	"github.com/supvisors/supvisors/internal/apps/appdir"
	"github.com/supvisors/supvisors/internal/apps/deploy/peercall"
	"github.com/supvisors/supvisors/internal/apps/rollout"
	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/lib/transit"
	"github.com/supvisors/supvisors/internal/process"
)

// A server that keeps its records in memory overwrites what a second process has saved. This file decides which programs
// need sole access to their app's data, and reports them to the scheduler, which then gives them no spare.

// databaseSearchTimeout limits the search for a SQLite database. A command waits for that search.
const databaseSearchTimeout = 5 * time.Second

// listSoleAccess returns the programs of an app in cfg that need sole access to the data on this node. Those are the
// programs with a domain and a command, if the version declares data. There are two exceptions: a max_per_node above 1
// says that processes can share the data, and so does a SQLite database in it. Unless the version is new, the data of
// the version in use counts too.
func (a *apps) listSoleAccess(
	ctx context.Context, cfg *config.Config, name string, isNew bool,
) (programs []process.Namespec) {
	app, _ := cfg.App(name)
	hasData := hasProtectedData(app)
	if !isNew || !app.FollowsDataRules {
		hasData = hasData || a.usesData(name)
	}
	for _, t := range affectedTemplates(cfg.Groups, a.affects(name)) {
		if t.HasDomain && !t.First.IsStatic() && t.MaxPerNode <= 1 {
			programs = append(programs, t.Name())
		}
	}
	if len(programs) == 0 || !hasData || a.hasSQLiteData(ctx, name) {
		return nil
	}
	return programs
}

// hasSQLiteData reports whether a quick search finds a SQLite database in the data of the version in use.
func (a *apps) hasSQLiteData(ctx context.Context, name string) (found bool) {
	ctx, cancel := context.WithTimeout(ctx, databaseSearchTimeout)
	defer cancel()
	if used, isHere := a.local.Supervisor.Loaded().App(name); isHere {
		_ = a.inPathOf(&used, func(dir appdir.Dir) error { // A path that cannot be opened shows no database.
			found = a.newSwitch(dir, 0).HasSQLiteData(ctx)
			return nil
		})
	}
	return found
}

// planSoleAccess marks the programs of a proposal that need sole access with the version in cfg.
func (a *apps) planSoleAccess(ctx context.Context, q preflightRequest, cfg *config.Config, proposal *cluster.NodeProposal) {
	programs := a.listSoleAccess(ctx, cfg, q.Subject.Name(), !q.ReusesVersion)
	for i := range proposal.Programs {
		p := &proposal.Programs[i]
		p.NeedsSoleAccess = slices.Contains(programs, p.Name())
	}
}

// publishSoleAccess reports the programs that need sole access with the version in use, and returns them. It serves
// soleAccessPath.
func (p *Part) publishSoleAccess(ctx context.Context, app string) []process.Namespec {
	programs := p.apps.listSoleAccess(ctx, p.deps.Supervisor.Loaded(), app, false)
	p.deps.Supervisor.SetSoleAccess(app, programs)
	return programs
}

// followSoleAccess calls publishSoleAccess for each app at the daemon's start, and whenever the node has switched to
// another version or a roll-out has ended.
func (p *Part) followSoleAccess() {
	type state struct {
		version  int
		hasEnded bool
	}
	published := map[string]state{}
	for {
		now, current := p.snapshot(), map[string]state{}
		for _, r := range now.Rollouts {
			if r.Subject.Kind() != rollout.App {
				continue
			}
			name := r.Subject.Name()
			app, _ := p.deps.Supervisor.Loaded().App(name)
			current[name] = state{version: app.Version, hasEnded: r.Phase.Ended()}
			if current[name] != published[name] {
				p.publishSoleAccess(p.ctx, name)
			}
		}
		published = current
		select {
		case <-now.stale:
		case <-p.ctx.Done():
			return
		}
	}
}

// ReviewSoleAccess implements api.Rollouts. An app may have created its database since its deploy.
func (p *Part) ReviewSoleAccess(ctx context.Context, programs []process.Namespec) {
	ctx, cancel := transit.WithTimeout(ctx, databaseSearchTimeout+peerTimeout)
	defer cancel()
	var all sync.WaitGroup
	for _, name := range programs {
		program := p.deps.Scheduler.View().Program(name)
		if program != nil && program.Options.Count == 1 && program.Running > 0 {
			all.Go(func() { p.reviewSoleAccess(ctx, name, program.Replicas[0]) })
		}
	}
	all.Wait()
}

// reviewSoleAccess makes the node of a replica decide again, and waits until this node's view shows the result. After a
// failure, the earlier decision stays.
func (p *Part) reviewSoleAccess(ctx context.Context, name process.Namespec, r cluster.ReplicaView) {
	watch := p.deps.Scheduler.Watch(1)
	defer watch.Close()
	programs, err := peercall.Call(ctx, p.peerClient, r.Nick, soleAccessPath, p.publishSoleAccess, name.Group)
	isStale := func(o cluster.Offer) bool {
		return o.Identifier == r.Identifier && o.NeedsSoleAccess != slices.Contains(programs, name)
	}
	for err == nil {
		if program := p.deps.Scheduler.View().Program(name); program == nil || !slices.ContainsFunc(program.Offers, isStale) {
			return
		}
		select {
		case <-watch.C:
		case <-ctx.Done():
			return
		}
	}
}
