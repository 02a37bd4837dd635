package doctor

import (
	"strings"

	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/config"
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

// IneffectiveRules is like ReviewRules, but also knows the programs of the other nodes. It omits doubtful findings.
func IneffectiveRules(cfg *config.Config, set *rules.Set, v *cluster.View) (found []Problem) {
	if set == nil || !isMember(v.Self) {
		return nil
	}
	for _, f := range reviewGroups(cfg.Groups, set, inventoryOfView(v)) {
		if f.IsDoubtful {
			continue
		}
		found = append(found, Problem{
			Severity: Warning,
			Name:     f.Name.String(),
			Check:    Rules,
			Problem:  f.Source.String() + ": " + f.Text,
			Hint:     f.Hint + "; supervisorctl reread_rules loads changed rules",
			Instance: f.Source.Name,
		})
	}
	return append(found, unusedRules(cfg, set, v)...)
}

// unusedRules reports the elements that name a group or a process which no node has.
func unusedRules(cfg *config.Config, set *rules.Set, v *cluster.View) (found []Problem) {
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
	for _, unused := range set.Unused(names) {
		if selectsByPattern(unused.Element) { // A pattern may be meant for programs that are added later.
			continue
		}
		unused.Warning = false // The problem has its own severity.
		found = append(found, Problem{
			Severity: Warning,
			Check:    Rules,
			Problem:  unused.String() + " or on any other node",
			Hint:     "correct the name or remove the element, then run supervisorctl reread_rules",
			Instance: unused.Element,
		})
	}
	return found
}

// selectsByPattern reports whether the last step of an XPath has a pattern instead of a name.
func selectsByPattern(xpath string) bool {
	return strings.LastIndex(xpath, "[@pattern=") > strings.LastIndex(xpath, "[@name=")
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
