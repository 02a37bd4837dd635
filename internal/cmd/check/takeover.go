package check

import (
	"log/slog"

	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/rules"
)

// takeoverChecks warns once for each program whose takeover_check never runs. The rules may be nil.
func (p *problems) takeoverChecks(cfg *config.Config, set *rules.Set) {
	doc, warned := cfg.Document(), map[string]bool{}
	for _, group := range cfg.Groups {
		for _, spec := range group.Specs {
			if spec.TakeoverCheck == "" || warned[spec.Program] ||
				set.Program(group.Name, spec.Name).Partition == rules.Quorum {
				continue
			}
			warned[spec.Program] = true
			problem := config.Problem{Pos: cfg.ProgramSection(spec.Program), Key: process.TakeoverCheckOption,
				Text: "it is ignored, because the rules do not give " + spec.Namespec().String() +
					" the partition_policy QUORUM"}
			for _, section := range doc.Sections() {
				if value, given := doc.Lookup(section, problem.Key); given && doc.Header(section) == problem.Pos {
					problem.Pos, problem.Section = value.Pos, section
					break
				}
			}
			p.tell(slog.LevelWarn, problem.String())
		}
	}
}
