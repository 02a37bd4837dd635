package check

import (
	"log/slog"
	"slices"

	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/daemon/clusternode"
)

// checkVoters checks that the configured voters can form a majority that grants leases for
// partition_policy=QUORUM and for exclusive replicas.
func (p *checker) checkVoters(cfg *config.Config, options cluster.Config) {
	nicks := clusternode.Voters(cfg, options)
	hasStereotype := nicks == nil && len(cfg.Supvisors.CoreIdentifiers) > 0
	if hasStereotype && len(cfg.Supvisors.Instances) == 0 {
		p.report(slog.LevelError, cfg.SupvisorsProblem("core_identifiers",
			"a stereotype can select the voters only if supvisors_list is set. "+
				"Name three nodes instead.").String())
	}
	if nicks == nil && !hasStereotype && !cfg.Supvisors.Identity {
		p.report(slog.LevelError, cfg.SupvisorsProblem("core_identifiers",
			"exclusive programs need voters, which the options join and multicast_group do not define. "+
				"Name three nodes in core_identifiers.").String())
	}
	if text := clusternode.VotersWarning(nicks); text != "" {
		p.report(slog.LevelWarn, cfg.SupvisorsProblem("core_identifiers", text).String())
	}
}

func hasExclusiveReplicas(cfg *config.Config) bool {
	return slices.ContainsFunc(cfg.ReplicaTemplates(), func(t *config.ReplicaTemplate) bool { return t.IsExclusive })
}
