package check

import (
	"fmt"
	"log/slog"
	"slices"

	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/daemon/clusternode"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/rules"
)

// checkVoters checks that the configured voters can form a majority that grants leases for
// partition_policy=QUORUM and for exclusive replicas.
func (p *checker) checkVoters(cfg *config.Config, options cluster.Config) {
	nicks := clusternode.Voters(cfg, options)
	hasStereotype := nicks == nil && len(cfg.Supvisors.CoreIdentifiers) > 0
	if hasStereotype && len(cfg.Supvisors.Instances) == 0 {
		p.report(slog.LevelError, cfg.SupvisorsProblem("core_identifiers",
			"a stereotype names the voters of QUORUM only with supvisors_list. Name three nodes instead.").String())
	}
	if nicks == nil && !hasStereotype && !cfg.Supvisors.Identity {
		p.report(slog.LevelError, cfg.SupvisorsProblem("core_identifiers",
			"the partition_policy QUORUM needs voters, and join or multicast_group names none. Name three nodes in core_identifiers.").String())
	}
	if text := clusternode.VotersWarning(nicks); text != "" {
		p.report(slog.LevelWarn, cfg.SupvisorsProblem("core_identifiers", text).String())
	}
}

// checkStopTimes warns once for each QUORUM program whose stopwaitsecs is longer than its lease allows.
func (p *checker) checkStopTimes(cfg *config.Config, set *rules.Set) {
	doc := cfg.Document()
	limit := cfg.Supvisors.LeaseStopTime()
	warned := map[string]bool{}
	for _, group := range cfg.Groups {
		for _, spec := range group.SpecsToCheck() {
			if warned[spec.QualifiedProgram()] || process.Seconds(spec.StopWaitSecs) <= limit || !needsLease(cfg, set, spec) {
				continue
			}
			warned[spec.QualifiedProgram()] = true
			for _, section := range doc.Sections() {
				if value, given := doc.Lookup(section, "stopwaitsecs"); given &&
					doc.Header(section) == cfg.ProgramSection(spec.QualifiedProgram()) {
					p.report(slog.LevelWarn, config.Problem{
						Pos:     value.Pos,
						Section: section,
						Key:     "stopwaitsecs",
						Text: fmt.Sprintf(
							"%d s do not fit into the lease. If the node cannot renew it, the program has %g s to stop. Lower stopwaitsecs, or raise ownership_lease.",
							spec.StopWaitSecs, limit.Seconds()),
					}.String())
				}
			}
		}
	}
}

// needsLease reports whether a process runs under a lease: by the partition_policy QUORUM, or as an exclusive replica
// in a cluster. set may be nil.
func needsLease(cfg *config.Config, set *rules.Set, spec *process.Spec) bool {
	return cfg.Supvisors != nil && spec.Replica != nil && spec.Replica.IsExclusive ||
		set.Program(spec.Group, spec.Name).Partition == rules.Quorum
}

func hasExclusiveReplicas(cfg *config.Config) bool {
	return slices.ContainsFunc(cfg.ReplicaTemplates(), func(t *config.ReplicaTemplate) bool { return t.IsExclusive })
}
