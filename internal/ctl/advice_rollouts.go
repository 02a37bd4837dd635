package ctl

import (
	"context"
	"regexp"
	"slices"
	"strings"
	"sync"

	operation "github.com/supvisors/supvisors/internal/api/control"
	"github.com/supvisors/supvisors/internal/api/ops"
	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/ctl/console"
	"github.com/supvisors/supvisors/internal/lib/transit"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/process/dependency"
)

// This file has the advice that follows the daemon's messages about a roll-out. Scripts read those messages in faults,
// plans and progress lines, so the client adds the advice on standard error.

// refusalAdvice holds the next step for each phrase of a fault.
var refusalAdvice = []struct{ phrase, advice string }{
	{
		phrase: ops.NoSuchAppPhrase,
		advice: "The programs of a set roll out with supervisorctl apply, and roll back with supervisorctl apply --back",
	},
	{
		phrase: ops.NotDeployedPhrase,
		advice: "To remove a program of a set, delete its section, and run supervisorctl apply on the folder",
	},
	{
		phrase: ops.NoFleetPhrase,
		advice: "On a new host, supvisors cluster init or supvisors join sets fleet=true for you",
	},
}

// drainedNode matches the reason for which a drained node takes no replica, and captures the name of the node.
var drainedNode = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(`; (\S+): it is DRAINING\b`) })

// spellingAdvice is the next step for a dependency that matches no process.
const spellingAdvice = "check its spelling: a program in a group is named GROUP:NAME"

// adviseOnRefusal prints the next step after the daemon has refused a command for the given reason.
func (c *control) adviseOnRefusal(reason string) {
	for _, row := range refusalAdvice {
		if strings.Contains(reason, row.phrase) {
			c.notef("%s", row.advice)
		}
	}
	c.adviseUndrain(reason)
}

// adviseUndrain names the command undrain for each drained node that a refusal lists.
func (c *control) adviseUndrain(reason string) {
	var nodes []string
	for _, match := range drainedNode().FindAllStringSubmatch(reason, -1) {
		nodes = append(nodes, match[1])
	}
	for _, node := range firstNames(nodes) {
		c.advisef("When %s may run programs again, write: undrain %s", node, console.QuoteWord(node))
	}
}

// adviseOnPlanProblems follows the warnings or the errors of a plan.
func (c *control) adviseOnPlanProblems(lines []string) {
	text := strings.Join(lines, "\n")
	if strings.Contains(text, config.UndefinedDependencyPhrase) {
		c.advisef("If no node defines that dependency, %s", spellingAdvice)
	}
	c.adviseUndrain(text)
}

// adviseOnFailedRollout follows a roll-out that has failed for the given cause.
func (c *control) adviseOnFailedRollout(cause string) {
	if strings.Contains(cause, dependency.UnknownSuffix) {
		c.adviseOnScreen("For a dependency that is (unknown), first %s", spellingAdvice)
	}
}

// adviseOnCopies names the new processes that every node gets, and that neither replicas nor rules place. Users may
// expect the cluster to run such a program once, especially a job.
func (c *control) adviseOnCopies(ctx context.Context, plan ops.SetPlan) {
	names := listNewCopies(plan)
	if len(names) == 0 || !isTerminal(c.out) {
		return
	}
	// The plan mentions only the counts and the rules that change.
	ctx, cancel := transit.WithTimeout(ctx, suggestionTimeout)
	defer cancel()
	programs, _ := c.fetchReplicas(ctx, nil)
	managed := c.fetchLocations(ctx)
	names = slices.DeleteFunc(names, func(name string) bool {
		group := process.ParseNamespec(name).Group
		return programs.Has(name) || len(managed.Names(func(l operation.Location) bool { return l.Group == group })) > 0
	})
	if len(names) > 0 {
		c.advisef("%s: without replicas or rules, a program runs on each node; write replicas=1 to run it once",
			strings.Join(firstNames(names), ", "))
	}
}

// listNewCopies returns the processes that a plan adds to every node of a cluster, unless it changes their count of
// replicas or the rules of their group. If only some nodes get a process, the user has chosen those nodes.
func listNewCopies(plan ops.SetPlan) (names []string) {
	hasLine := func(lines []string, prefix string) bool {
		return slices.ContainsFunc(lines, func(line string) bool { return strings.HasPrefix(line, prefix) })
	}
	copies := map[string]int{}
	for _, node := range plan.Nodes {
		for _, step := range node.Steps {
			if isSection := strings.HasPrefix(step.Name, "["); step.Action == "add" && !isSection {
				copies[step.Name]++
			}
		}
	}
	for name, count := range copies {
		group := process.ParseNamespec(name).Group
		isOnEveryNode := count > 1 && count == len(plan.Nodes)
		if isOnEveryNode && !hasLine(plan.Replicas, name+": ") && !hasLine(plan.Rules, group+" ") {
			names = append(names, name)
		}
	}
	return names
}
