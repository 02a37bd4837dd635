package configfiles

import (
	"slices"

	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/rules"
)

// ManagedAutostarts returns one process of each program that the daemon starts by itself although the cluster manages
// its application. Such a program runs once on each node that has it. Jobs do not count, and neither do programs that
// need a lease to start.
func ManagedAutostarts(cfg *config.Config, set *rules.Set) (specs []*process.Spec) {
	for _, group := range cfg.Groups {
		if !set.Application(group.Name, rules.Config).Managed {
			continue
		}
		first := len(specs)
		for _, spec := range group.Specs {
			isListed := slices.ContainsFunc(specs[first:], func(s *process.Spec) bool {
				return s.Program == spec.Program
			})
			if isListed || !spec.Autostart || spec.Schedule != "" {
				continue
			}
			if set.Program(group.Name, spec.Name).Partition != rules.Quorum {
				specs = append(specs, spec)
			}
		}
	}
	return specs
}
