package ingress

import (
	"slices"
	"strings"

	"github.com/supvisors/supvisors/internal/apps/ingress/route"
	"github.com/supvisors/supvisors/internal/apps/rollout"
	"github.com/supvisors/supvisors/internal/cluster/sticky"
	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/process/domain"
)

// addStoredEntries completes the table with entries of the versions that the local node has installed. The cluster view
// lacks these while the node boots. Their visitors then wait for a replica, instead of finding a closed port or 404.
func addStoredEntries(table *route.Table, c clusterState, local localNode, claimants map[string][]string) {
	routed := entriesByName(table.Programs)
	for _, r := range c.rollouts {
		if len(r.CompleteClaims()) == 0 {
			continue
		}
		app := appRoutes{name: r.Subject.Name(), claimants: claimants}
		version, programs := local.installedWeb(app.name)
		if r.Phase.Ended() && version != r.Complete().Number {
			continue // The node has yet to catch up, and its entries may have been removed.
		}
		for _, p := range programs {
			entries := app.owned(p.Domains)
			// If the nodes of a program have not connected yet, keep all its entries. Otherwise its requests would go
			// to another program whose entry has a shorter path.
			isAbsent := r.Phase.Ended() && c.Program(process.Namespec{Group: app.name, Process: p.Name}) == nil
			if !isAbsent {
				entries = slices.DeleteFunc(entries, func(e domain.Entry) bool {
					return isCovered(e, routed[e.Name]) || !hasServed(&r, e.Name)
				})
			}
			if len(entries) > 0 {
				program := findOrAddProgram(table, c, app.name, p)
				program.Entries = append(program.Entries, entries...)
			}
		}
	}
}

// hasServed reports whether a name belongs to a version that has passed its roll-out. A name that only the version on
// trial has gets no route, and thus no certificate, until a replica serves it.
func hasServed(r *rollout.Rollout, name string) bool {
	return rollout.HasClaim(r.CompleteClaims(), name)
}

// isCovered reports whether one of the entries of the same name matches all requests that e matches.
func isCovered(e domain.Entry, sameName []domain.Entry) bool {
	return slices.ContainsFunc(sameName, func(other domain.Entry) bool {
		return strings.HasPrefix(e.Path+"/", other.Path+"/")
	})
}

// findOrAddProgram returns the table's element for a stored program.
func findOrAddProgram(table *route.Table, c clusterState, app string, stored config.WebProgram) *route.Program {
	i := slices.IndexFunc(table.Programs, func(p route.Program) bool { return p.App == app && p.Name == stored.Name })
	if i < 0 {
		i = len(table.Programs)
		table.Programs = append(table.Programs, route.Program{
			App:    app,
			Name:   stored.Name,
			IsDown: !isMember(c.View, c.Self) || c.DataPlacement(app).State == sticky.Lost,
		})
	}
	program := &table.Programs[i]
	program.RequestTimeout = max(program.RequestTimeout, stored.RequestTimeout)
	return program
}

// entriesByName returns all entries of the programs by their host names.
func entriesByName(programs []route.Program) map[string][]domain.Entry {
	byName := map[string][]domain.Entry{}
	for _, p := range programs {
		for _, e := range p.AllEntries() {
			byName[e.Name] = append(byName[e.Name], e)
		}
	}
	return byName
}
