package doctor

import (
	"slices"
	"strings"

	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/lib/pattern"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/rules"
)

// A RuleFinding is a valid rule that does not start or place what it names.
type RuleFinding struct {
	// Name is the affected process. It has only a group if the finding concerns a whole application.
	Name process.Namespec
	// Source is the element of the rules file.
	Source     rules.Source
	Text, Hint string
	// IsDoubtful is true if the rule may be deliberate, or if the files of another node may make it right.
	IsDoubtful bool
}

// String returns the position, the text and the hint.
func (f RuleFinding) String() string { return f.Source.String() + ": " + f.Text + ": " + f.Hint }

// ReviewRules compares the rules with the groups of the local node. It needs no daemon.
func ReviewRules(groups []config.Group, options cluster.Config) []RuleFinding {
	return reviewGroups(groups, options.Rules, inventoryOfOptions(options))
}

// ChangedRules reports the rules files that have changed since they were read.
func ChangedRules(files []string, sets SetsFolder) (found []Problem) {
	for _, file := range files {
		p := Problem{
			Severity: Warning,
			Check:    Changed,
			Problem:  file + " was changed since it was read",
			Hint:     sets.loadCommand(file),
			Instance: file,
		}
		if sets.setOf(file) == "" {
			p.Command = p.Hint
		} else {
			p.Hint = "this file is the node's copy of a set; make the change in your own folder, then run " + p.Hint
		}
		found = append(found, p)
	}
	return found
}

// InvalidRules reports the errors and warnings from reading the rules files.
func InvalidRules(problems []rules.Problem, sets SetsFolder) (found []Problem) {
	for _, problem := range problems {
		p := Problem{Severity: Error, Problem: problem.String(), Hint: "correct it", Instance: problem.String()}
		if problem.Warning {
			p.Severity = Warning
		}
		found = append(found, sets.locateMistake(problem.File, p))
	}
	return found
}

// LastValidRulesInUse reports that a node has found errors in its rules files at startup, and uses earlier rules.
func LastValidRulesInUse() Problem {
	return Problem{
		Severity: Warning,
		Check:    Rules,
		Problem:  "this node uses its last valid rules, because its rules files had errors when it started",
		Hint:     "correct the files; then run supervisorctl reread_rules",
		Instance: "last valid rules",
	}
}

// IneffectiveRules is like ReviewRules, but also knows the programs of the other nodes. It omits doubtful findings.
func IneffectiveRules(cfg *config.Config, set *rules.Set, v *cluster.View, sets SetsFolder) (found []Problem) {
	if set == nil || !IsMember(v.Self) {
		return nil
	}
	for _, f := range reviewGroups(cfg.Groups, set, inventoryOfView(v)) {
		if f.IsDoubtful {
			continue
		}
		found = append(found, sets.locateMistake(f.Source.File, Problem{
			Severity: Warning,
			Name:     f.Name.String(),
			Problem:  f.Source.String() + ": " + f.Text,
			Hint:     f.Hint,
			Instance: f.Source.Name,
		}))
	}
	return append(found, unusedRules(cfg, set, v, sets)...)
}

// unusedRules reports the elements that name a group or a process which no node has. It ignores patterns, which may be
// meant for programs that are added later.
func unusedRules(cfg *config.Config, set *rules.Set, v *cluster.View, sets SetsFolder) (found []Problem) {
	if !v.MembersKnown || !areAllMembersRunning(v) {
		return nil
	}
	names := ProcessNames(cfg)
	for _, p := range v.Programs {
		names[p.Name.Group] = append(names[p.Name.Group], p.Name.Process)
	}
	for _, app := range v.Applications {
		for _, p := range app.Processes {
			names[app.Name] = append(names[app.Name], p.Namespec.Process)
		}
	}
	for _, unused := range set.UnusedNames(names) {
		unused.Problem.Warning = false // The problem has its own severity.
		meant := pattern.Nearest(unused.Name, unused.Candidates)
		p := Problem{
			Severity: Warning,
			Problem:  unused.Problem.String() + " or on any other node",
			Hint:     adviseName(unused, meant),
			Instance: unused.Problem.Element,
		}
		// The explanations of the group's processes then show why they have no rules.
		if meant != "" && !unused.IsProgram {
			for _, name := range slices.Compact(slices.Sorted(slices.Values(names[meant]))) {
				p.Processes = append(p.Processes, process.Namespec{Group: meant, Process: name}.String())
			}
		}
		found = append(found, sets.locateMistake(unused.Problem.File, p))
	}
	return found
}

// maxCandidates is the maximum number of names that the hint for an unused element suggests.
const maxCandidates = 8

// adviseName returns the hint for an unused element. meant is the name that the user probably intended, or "".
func adviseName(unused rules.UnusedName, meant string) string {
	if meant != "" {
		return "change the name to " + meant + ", or remove the element"
	}
	hint := "correct the name or remove the element"
	if names := unused.Candidates; len(names) > 0 && len(names) <= maxCandidates {
		hint += "; it could name " + strings.Join(names, ", ")
	}
	if unused.IsProgram {
		return hint + "; name selects one process, without its group, and pattern selects several"
	}
	return hint + "; an application is a [group:NAME] section, or a program that is in no group"
}

// ProcessNames returns the names of the processes of each group.
func ProcessNames(cfg *config.Config) map[string][]string {
	all := map[string][]string{}
	for _, group := range cfg.Groups {
		all[group.Name] = nil
		for _, spec := range group.Specs {
			all[group.Name] = append(all[group.Name], spec.Name)
		}
	}
	return all
}
