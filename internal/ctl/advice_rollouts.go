package ctl

import (
	"context"
	"slices"
	"strings"

	operation "github.com/supvisors/supvisors/internal/api/control"
	"github.com/supvisors/supvisors/internal/api/ops"
	"github.com/supvisors/supvisors/internal/api/ops/progress"
	"github.com/supvisors/supvisors/internal/lib/shellword"
	"github.com/supvisors/supvisors/internal/lib/transit"
	"github.com/supvisors/supvisors/internal/process"
)

// This file has the advice that follows the daemon's messages about a roll-out. Scripts read those messages in faults,
// plans and progress lines, so the client adds the advice on standard error.

// refusalAdvice holds the next step for each kind of fault.
var refusalAdvice = []struct {
	kind   ops.RefusalKind
	advice string
}{
	{
		kind:   ops.NoSuchApp,
		advice: "The programs of a set roll out with supervisorctl apply, and roll back with supervisorctl apply --back",
	},
	{
		kind:   ops.NotDeployed,
		advice: "To remove a program of a set, delete its section, and run supervisorctl apply on the folder",
	},
	{
		kind:   ops.NoFleet,
		advice: "On a new host, supvisors cluster init or supvisors join sets fleet=true for you",
	},
}

// spellingAdvice is the next step for a dependency that matches no process.
const spellingAdvice = "check its spelling: a program in a group is named GROUP:NAME"

// adviseOnRefusal prints the next step after the daemon has refused a command for the given reason.
func (c *control) adviseOnRefusal(reason string) {
	for _, row := range refusalAdvice {
		if row.kind.IsIn(reason) {
			c.notef("%s", row.advice)
		}
	}
	c.adviseUndrain(ops.DrainedNodes(reason))
}

// adviseUndrain names the command undrain for each drained node that could not take a replica.
func (c *control) adviseUndrain(nodes []string) {
	for _, node := range firstNames(nodes) {
		c.advisef("When %s may run programs again, write: undrain %s", node, shellword.Quote(node))
	}
}

// printPlanWarnings prints the warnings of a plan, and the advice for a dependency that a node does not define.
func (c *control) printPlanWarnings(lines []string, hasUndefinedDependency bool) {
	c.printPlanProblems("warning", lines)
	if hasUndefinedDependency {
		c.advisef("If no node defines that dependency, %s", spellingAdvice)
	}
}

// adviseOnFailedRollout follows a roll-out. The failure is nil if there was none.
func (c *control) adviseOnFailedRollout(failure *progress.Failure) {
	if failure != nil && failure.HasUnknownDependency {
		c.adviseOnScreen("For a dependency that is (unknown), first %s", spellingAdvice)
	}
}

// adviseOnCopies names the new processes that every node gets, and that neither replicas nor rules place. Users may
// expect the cluster to run such a program once, especially a job.
func (c *control) adviseOnCopies(ctx context.Context, plan ops.SetPlan) {
	names := slices.Clone(plan.Copies)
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
