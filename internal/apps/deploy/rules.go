package deploy

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/daemon/clusternode"
	"github.com/supvisors/supvisors/rules"
)

// ruleChange is one difference in the rules of an application.
type ruleChange struct {
	Application string `json:"application"`
	Text        string `json:"text"`
	// Start is the start_sequence of an application that becomes managed. It is 0 for other changes.
	Start int `json:"start,omitempty"`
}

// changedRules compares the rules in force with the next ones, for the groups of the cluster and of a configuration.
func changedRules(c *clusternode.Cluster, next *rules.Set, cfg *config.Config) (all []ruleChange) {
	now := c.Rules.Set()
	view := c.View()
	starting := c.Options.Starting
	processes := map[string][]string{}
	for _, app := range view.Applications {
		for _, p := range app.Processes {
			processes[app.Name] = append(processes[app.Name], p.Namespec.Process)
		}
	}
	for _, g := range cfg.Groups {
		for _, spec := range g.Specs {
			processes[g.Name] = append(processes[g.Name], spec.Name)
		}
	}
	for _, app := range slices.Sorted(maps.Keys(processes)) {
		was := now.Application(app, starting)
		is := next.Application(app, starting)
		switch known := view.Application(app) != nil; {
		case is.Managed && (!was.Managed || !known):
			all = append(all, ruleChange{Application: app, Text: "it becomes managed", Start: is.StartSequence})
		case was.Managed && !is.Managed && known:
			all = append(all, ruleChange{Application: app, Text: "it is no longer managed"})
		case is.Managed:
			for i, name := range slices.Compact(slices.Sorted(slices.Values(processes[app]))) {
				before := now.Explain(app, name, starting)
				after := next.Explain(app, name, starting)
				if i == 0 {
					all = append(all, changedDecisions(app, "", before.ApplicationRules, after.ApplicationRules)...)
				}
				all = append(all, changedDecisions(app, " of "+name, before.ProgramRules, after.ProgramRules)...)
			}
		}
	}
	return all
}

// changedDecisions returns the rules whose value differs between before and after. It omits values that are
// only derived from other rules.
func changedDecisions(app, of string, before, after []rules.Decision) (all []ruleChange) {
	display := func(d rules.Decision) string { return cmp.Or(strings.Join(strings.Fields(d.Value), " "), "-") }
	// A rule without a default value is listed only on the side that sets it.
	var names []string
	for _, d := range slices.Concat(after, before) {
		if !slices.Contains(names, d.Rule) {
			names = append(names, d.Rule)
		}
	}
	for _, name := range names {
		was, now := findDecision(before, name), findDecision(after, name)
		isWritten := was.Source != rules.Source{} || now.Source != rules.Source{}
		if was.Value != now.Value && isWritten {
			all = append(all, ruleChange{
				Application: app,
				Text:        fmt.Sprintf("%s%s: %s -> %s", name, of, display(was), display(now)),
			})
		}
	}
	return all
}

// findDecision returns the decision about a rule, or the zero value.
func findDecision(decisions []rules.Decision, rule string) rules.Decision {
	if i := slices.IndexFunc(decisions, func(d rules.Decision) bool { return d.Rule == rule }); i >= 0 {
		return decisions[i]
	}
	return rules.Decision{}
}

// mergeRules merges the rule changes that all nodes reported into one line per application. It also returns the
// newly managed applications in start order.
func mergeRules(changes []ruleChange) (lines, starts []string) {
	texts := map[string][]string{}
	start := map[string]int{}
	for _, c := range changes {
		if !slices.Contains(texts[c.Application], c.Text) {
			texts[c.Application] = append(texts[c.Application], c.Text)
		}
		start[c.Application] = max(start[c.Application], c.Start)
	}
	for _, app := range slices.Sorted(maps.Keys(texts)) {
		lines = append(lines, app+" changes ("+strings.Join(texts[app], "; ")+")")
		if start[app] > 0 {
			starts = append(starts, app)
		}
	}
	slices.SortStableFunc(starts, func(a, b string) int { return cmp.Compare(start[a], start[b]) })
	return lines, starts
}
