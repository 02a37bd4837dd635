package configfiles

import (
	"fmt"

	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/rules"
)

// ruleConflictRemedy ends the error for a program that has both replicas and a program rule.
const ruleConflictRemedy = "only one of the two can place a program: remove replicas, or remove or narrow the rule"

// findProgramRule returns the program rule that matches a program with replicas. It tries every name that a replica
// can have, because the scale command adds replicas without reading any file.
func findProgramRule(set *rules.Set, t *config.ReplicaTemplate) (rule rules.Source, found bool) {
	group := t.Name().Group
	if !set.Application(group, rules.Config).Managed {
		return rules.Source{}, false
	}
	names := []string{t.Program, t.ReplicaName(t.Program, 0)}
	for i := 1; i < process.MaxReplicas && !t.IsOnAllNodes && !t.IsJob; i++ {
		names = append(names, t.ReplicaName(t.Program, i))
	}
	return set.FindProgram(group, names...)
}

// rejectRuledReplicas treats it as an error in a program if the program has replicas and matches a program rule. It
// reads the rules files that belong to cfg, so that one change can replace a rule with replicas.
func rejectRuledReplicas(cfg *config.Config) (*config.Config, error) {
	if cfg.Supvisors == nil || len(cfg.ReplicaTemplates()) == 0 {
		return cfg, nil
	}
	read, err := RulesReader(cfg)
	if err != nil {
		return nil, err
	}
	// The problems of the rules files are reported when the rules are put in force.
	set, _ := rules.LoadPartly(RulesPaths(cfg.Supvisors.RulesFiles, cfg.Sets), read)
	invalid := map[string][]config.Problem{}
	for _, t := range cfg.ReplicaTemplates() {
		if rule, found := findProgramRule(set, t); found {
			group := t.Name().Group
			invalid[group] = append(invalid[group], t.Problem(fmt.Sprintf(
				"%s has replicas and matches the rule %s at %s, but %s", t.Name(), rule.Name, rule, ruleConflictRemedy)))
		}
	}
	return cfg.RejectGroups(invalid)
}

// findReplicaConflicts returns an error for each program with replicas that a program rule of set matches. It reads
// the configuration with the sets that are being rolled out, because their rules take effect before their programs.
func (l *Loader) findReplicaConflicts(set *rules.Set) (problems []rules.Problem) {
	if set == nil {
		return nil
	}
	flags := l.flags
	flags.Site = newestSite{Site: flags.Site}
	cfg, err := l.read(l.env.Path, flags, config.LoadPartly)
	if err != nil {
		return nil // The next reread reports the error, and compares the repaired files with the rules.
	}
	for _, t := range cfg.ReplicaTemplates() {
		if rule, found := findProgramRule(set, t); found {
			problems = append(problems, rules.Problem{
				File:   rule.File,
				Line:   rule.Line,
				Column: rule.Column,
				Text: fmt.Sprintf("the rule %s matches %s, which has replicas at %s, but %s",
					rule.Name, t.Name(), t.Pos, ruleConflictRemedy),
			})
		}
	}
	return problems
}

// newestSite is a config.Site that prefers the sets that are being rolled out to those in use.
type newestSite struct{ config.Site }

// Sets implements config.Site.
func (newestSite) Sets(head *config.Config) []config.Set { return newestSets(head) }
