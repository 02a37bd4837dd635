package api

import (
	"context"
	"maps"
	"slices"

	"github.com/supvisors/supvisors/internal/api/ops"
	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/process"
)

// Traffic describes the requests to the programs that have a domain.
type Traffic interface {
	// Recent asks all nodes for their recent traffic. The returned function describes the traffic of one program.
	// It omits the paths that the caller of ctx may not see. Only the charted programs get a history.
	Recent(ctx context.Context, charted []process.Namespec) func(program process.Namespec) ops.Traffic
}

// domainSources provides what ops.apps says about programs with a domain.
type domainSources struct {
	certificates Certificates
	traffic      Traffic
}

// addTo sets the domains and the traffic of the programs. It asks the other nodes only if a program has a domain.
func (s domainSources) addTo(ctx context.Context, apps []ops.App, view *cluster.View, withHistory bool) {
	withDomain := map[process.Namespec]*ops.AppProgram{}
	for _, app := range apps {
		for _, p := range view.ProgramsOf(app.Name) {
			i := slices.IndexFunc(app.Programs, func(listed ops.AppProgram) bool { return listed.Name == p.Name.Process })
			if domains := s.certificates.DomainsOf(p); i >= 0 && len(domains) > 0 {
				app.Programs[i].Domains = domains
				withDomain[p.Name] = &app.Programs[i]
			}
		}
	}
	if len(withDomain) == 0 {
		return
	}
	var charted []process.Namespec
	if withHistory {
		charted = slices.Collect(maps.Keys(withDomain))
	}
	describe := s.traffic.Recent(ctx, charted)
	for name, program := range withDomain {
		program.Traffic = new(describe(name))
	}
}
