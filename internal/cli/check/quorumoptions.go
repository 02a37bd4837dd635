package check

import (
	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/rules"
)

// checkQuorumOptions warns once for each program with an option that requires partition_policy=QUORUM but lacks
// it, or that conflicts with it. set may be nil.
func (p *checker) checkQuorumOptions(cfg *config.Config, set *rules.Set) {
	warned := map[string]bool{}
	for _, group := range cfg.Groups {
		for _, spec := range group.SpecsToCheck() {
			if warned[spec.QualifiedProgram()] || spec.TakeoverCheck == "" && spec.Overlap != process.OverlapAllow {
				continue
			}
			name := spec.Namespec().String()
			switch isUnderQuorum := needsLease(cfg, set, spec); {
			case spec.Replica != nil && spec.TakeoverCheck != "" && !isUnderQuorum:
				p.warnOfOption(cfg, spec, process.TakeoverCheckOption,
					"it is ignored, because replicas have a lease only with exclusive=true in a cluster")
			case spec.Replica != nil && spec.Overlap == process.OverlapAllow && isUnderQuorum:
				p.warnOfOption(cfg, spec, "overlap", "allow does not work under the lease of "+name+
					", so runs that overlap are skipped: use overlap=wait or skip")
			case spec.TakeoverCheck != "" && !isUnderQuorum:
				p.warnOfOption(cfg, spec, process.TakeoverCheckOption,
					"it is ignored, because the rules do not give "+name+" the partition_policy QUORUM")
			case spec.Overlap == process.OverlapAllow && isUnderQuorum:
				p.warnOfOption(cfg, spec, "overlap", "allow does not work under the partition_policy QUORUM of "+name+
					", so runs that overlap are skipped: use overlap=wait or skip, or remove the rule")
			default:
				continue
			}
			warned[spec.QualifiedProgram()] = true
		}
	}
}
