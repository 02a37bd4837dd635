package configfiles

import (
	"slices"

	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/rules"
)

// Autostarts returns the effective value of the option autostart for a process of cfg, under the rules of set. In a
// configuration set, the option defaults to false for a process that the rules start, because each node would otherwise
// start a copy. A written value applies as it is, and the node's own files have Supervisor's default.
func Autostarts(cfg *config.Config, set *rules.Set, spec *process.Spec) bool {
	return spec.Autostart && !(cfg.OmitsAutostartInSet(spec.Program) && IsStartedByRules(set, spec))
}

// IsStartedByRules reports whether the Master starts a process without a request: both the process and its application
// have a start_sequence.
func IsStartedByRules(set *rules.Set, spec *process.Spec) bool {
	app := set.Application(spec.Group, rules.Config)
	return app.Managed && app.StartSequence > 0 && set.Program(spec.Group, spec.Name).StartSequence > 0
}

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
			if isListed || !Autostarts(cfg, set, spec) || spec.Schedule != "" {
				continue
			}
			if set.Program(group.Name, spec.Name).Partition != rules.Quorum {
				specs = append(specs, spec)
			}
		}
	}
	return specs
}
