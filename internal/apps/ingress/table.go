package ingress

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"github.com/supvisors/supvisors/internal/apps/ingress/route"
	"github.com/supvisors/supvisors/internal/apps/rollout"
	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/process/domain"
)

// localNode answers the questions that a view cannot.
type localNode interface {
	hasApp(name string) bool
	// installedWeb returns the version of an app that the local node has, and all its programs that have a domain.
	installedWeb(app string) (version int, programs []config.WebProgram)
	// isRunning reports whether a child is still RUNNING. The view learns of a stop a moment later.
	isRunning(name process.Namespec, pid int) bool
}

// tableBuilder derives the routes of a node from the state of the cluster. The zero value is ready to use.
type tableBuilder struct {
	// established holds, by app and location, the entries whose requests wait for a replica: those from before the
	// app's roll-out, and those that a replica has served since. It is nil before the first table.
	established map[string]map[string]domain.Entry
	// expected maps the apps that this node lacks to the manifest sums that were passed to Part.ExpectApp.
	expected map[string]string
	moves    moves
	health   health
}

// build returns the routes to the apps of the local node, without peers, a key and certificates.
func (b *tableBuilder) build(c clusterState, local localNode) route.Table {
	table := route.Table{Node: c.Self.Nick, IsDrained: c.Self.Availability >= cluster.Draining}
	byApp := map[string][]*cluster.ProgramView{}
	webPrograms := c.webPrograms()
	now := time.Now()
	b.moves = b.moves.next(webPrograms, now)
	for _, p := range webPrograms {
		byApp[p.Name.Group] = append(byApp[p.Name.Group], p)
	}
	maps.DeleteFunc(b.expected, func(app, _ string) bool { return local.hasApp(app) })
	claimants := rollout.DomainClaimants(c.rollouts)
	established := map[string]map[string]domain.Entry{}
	for _, name := range slices.Sorted(maps.Keys(byApp)) {
		app := appRoutes{clusterState: c, name: name, local: local, claimants: claimants, moves: b.moves}
		app.established = map[string]domain.Entry{}
		if c.isRollingOut(name) {
			maps.Copy(app.established, b.established[name])
		}
		programs := app.build(byApp[name], b.established == nil)
		established[name] = app.established
		if b.serves(c, local, name) {
			table.Programs = append(table.Programs, programs...)
		}
	}
	b.established = established
	addStoredEntries(&table, c, local, claimants)
	addPredecessors(&table, c, local)
	routed := entriesByName(table.Programs)
	for _, name := range slices.Sorted(maps.Keys(claimants)) {
		switch {
		case len(routed[domain.WildcardOf(name)]) > 0 && c.isChangingClaim(claimants[name][0], name):
			// The wildcard serves the name until its first replica does, and after its last replica has stopped.
		case !b.serves(c, local, claimants[name][0]):
			table.UnservedNames = append(table.UnservedNames, name)
		case len(routed[name]) == 0:
			table.UnroutedNames = append(table.UnroutedNames, name)
		}
	}
	b.health.update(&table, c, now)
	return table
}

// addPredecessors keeps the programs that a roll-out renames in the table until it ends. The recorder would otherwise
// forget the requests with which the new version is compared.
func addPredecessors(table *route.Table, c clusterState, local localNode) {
	for _, r := range c.rollouts {
		for _, change := range r.Replicas {
			if old := change.Predecessor; change.HasPredecessor() && !r.Phase.Ended() && local.hasApp(old.Group) {
				findOrAddProgram(table, c, old.Group, config.WebProgram{Name: old.Process})
			}
		}
	}
}

// serves reports whether the local node accepts the requests of an app.
func (b *tableBuilder) serves(c clusterState, local localNode, app string) bool {
	sum, isExpected := b.expected[app]
	return local.hasApp(app) || isExpected && slices.ContainsFunc(c.rollouts, func(r rollout.Rollout) bool {
		return r.Subject == rollout.NewSubject(rollout.App, app) && r.Complete().App.ManifestSum == sum
	})
}

// expiry returns the time at which the last table must be built again although its sources have not changed, or zero.
func (b *tableBuilder) expiry() time.Time {
	move, verdict := b.moves.firstEnd(), b.health.nextVerdict
	if move.IsZero() || !verdict.IsZero() && verdict.Before(move) {
		return verdict
	}
	return move
}

// appRoutes builds the routes of one app.
type appRoutes struct {
	clusterState
	name        string
	local       localNode
	claimants   map[string][]string
	established map[string]domain.Entry
	moves       moves
}

// build returns the routes to the programs. isFirst is true if the entries from before a roll-out are unknown.
func (a *appRoutes) build(views []*cluster.ProgramView, isFirst bool) (programs []route.Program) {
	isRollingOut := a.isRollingOut(a.name)
	for _, p := range views {
		program := a.buildProgram(p)
		if !isRollingOut || isFirst {
			a.establish(program.Entries)
		}
		for _, r := range program.Replicas {
			a.establish(r.Entries)
		}
		programs = append(programs, program)
	}
	if !isRollingOut {
		return slices.DeleteFunc(programs, func(p route.Program) bool { return len(p.Entries) == 0 })
	}
	a.keepRoutes(programs)
	isServed := map[string]bool{}
	for _, p := range programs {
		for _, r := range p.Replicas {
			for _, e := range r.Entries {
				isServed[e.Location()] = true
			}
		}
	}
	for i, p := range views {
		programs[i].Entries = a.waitingEntries(p, isServed)
	}
	return programs
}

// buildProgram returns the current entries of a program, and its replicas. Outside a roll-out, all replicas serve those
// entries, even one that a deploy has not restarted.
func (a *appRoutes) buildProgram(p *cluster.ProgramView) route.Program {
	current := currentWeb(p)
	_, isMoving := a.moves[p.Name]
	program := route.Program{
		App:            a.name,
		Name:           p.Name.Process,
		RequestTimeout: current.RequestTimeout,
		Entries:        a.owned(current.Domains),
		IsDown:         a.isDown(p) && !isMoving,
		IsMoving:       isMoving,
	}
	for _, offer := range p.Offers {
		program.RequestTimeout = cmp.Or(program.RequestTimeout, offer.RequestTimeout)
	}
	isRollingOut := a.isRollingOut(a.name)
	for _, r := range runningReplicas(p) {
		web := a.webOf(p, r)
		entries := a.owned(web.Domains)
		if len(entries) == 0 || r.Identifier == a.Self.Identifier && !a.local.isRunning(r.Name, r.Info.PID) {
			continue
		}
		replica := route.Replica{
			Name:      r.Name.String(),
			Node:      r.Nick,
			Port:      r.Info.Replica.Port,
			PID:       r.Info.PID,
			Start:     r.Info.Start,
			Version:   r.Info.Replica.Version,
			IsHealthy: r.Info.Unhealthy == "",
		}
		if isRollingOut {
			replica.Entries = entries
			program.RequestTimeout = max(program.RequestTimeout, web.RequestTimeout)
		}
		program.Replicas = append(program.Replicas, replica)
	}
	return program
}

// keepRoutes handles the URLs that a roll-out moves between programs. It routes each URL to the former program until the
// new program has a replica of the new version.
func (a *appRoutes) keepRoutes(programs []route.Program) {
	replicas := map[process.Namespec][]route.Replica{}
	for _, p := range programs {
		replicas[process.Namespec{Group: p.App, Process: p.Name}] = p.Replicas
	}
	for _, r := range a.rollouts {
		isNew := func(replica route.Replica) bool { return replica.Version == r.To.Number }
		for _, change := range r.Replicas {
			if slices.ContainsFunc(replicas[change.Program], isNew) {
				continue
			}
			for _, t := range change.Takeovers {
				a.keepRoute(cmp.Or(a.established[t.Entry.Location()], t.Entry), replicas[t.From])
			}
		}
	}
}

// keepRoute adds an entry to the replicas, unless one of them still serves it with its own version.
func (a *appRoutes) keepRoute(entry domain.Entry, replicas []route.Replica) {
	for _, r := range replicas {
		if _, isServed := domain.Route(r.Entries, entry); isServed {
			return
		}
	}
	for i, r := range replicas {
		replicas[i].Entries = a.owned(append(r.Entries, entry))
	}
}

// waitingEntries returns the established entries that no replica serves at the moment, and that a replica of p will.
func (a *appRoutes) waitingEntries(p *cluster.ProgramView, isServed map[string]bool) (entries []domain.Entry) {
	isListed := map[string]bool{}
	for _, offer := range p.Offers {
		for _, e := range a.owned(offer.Domains) {
			location := e.Location()
			if known, ok := a.established[location]; ok && !isServed[location] && !isListed[location] {
				isListed[location] = true
				entries = append(entries, known)
			}
		}
	}
	return entries
}

func (a *appRoutes) establish(entries []domain.Entry) {
	for _, e := range entries {
		a.established[e.Location()] = e
	}
}

// owned returns the entries without those whose name another app has claimed earlier.
func (a *appRoutes) owned(entries []domain.Entry) []domain.Entry {
	return slices.DeleteFunc(slices.Clone(entries), func(e domain.Entry) bool {
		apps := a.claimants[e.Name]
		return len(apps) > 0 && apps[0] != a.name
	})
}
