package deploy

import (
	"fmt"
	"slices"

	"github.com/supvisors/supvisors/internal/apps/methods"
	"github.com/supvisors/supvisors/internal/apps/rollout"
	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/process"
)

// A replicated service that exits fails its roll-out, even if another service waits for that exit. This file finds such
// a version before the roll-out begins, because the program that exits is usually a migration, which no rollback undoes.

// An awaitedExit is an entry NAME(exited) in the depends_on option of a replicated service.
type awaitedExit struct {
	Waiter process.Namespec `json:"waiter"`
	Name   string           `json:"name"`
}

func listAwaitedExits(t *config.ReplicaTemplate) (exits []awaitedExit) {
	for _, need := range t.First.Dependencies {
		if need.Exited && !t.IsJob {
			exits = append(exits, awaitedExit{Waiter: t.Name(), Name: need.Name})
		}
	}
	return exits
}

// refersTo reports whether the entry names the program of a change, its group or its first replica. The change must
// not be a removal.
func (e awaitedExit) refersTo(c cluster.ReplicaChange) bool {
	need := process.Dependency{Name: e.Name}
	first := process.Namespec{Group: c.Program.Group, Process: c.After.ReplicaName(c.Program.Process, 0)}
	namesProgram := need.Matches(c.Program.Process, c.Program)
	namesFirstReplica := need.Matches(first.Process, first)
	return c.Program != e.Waiter && (namesProgram || namesFirstReplica)
}

// checkAwaitedExits refuses a version in which a replicated service that should run awaits the exit of a new replicated
// service. It only warns if the waiting service will not start, if the user forces the roll-out, and in a rollback,
// which may be the only way out of an outage.
func (t *draftOrder) checkAwaitedExits(v *cluster.View, o methods.RolloutOptions) {
	mayRefuse := !t.returnsToEarlierVersion() && !o.IsForced && !o.ForcesMigration
	for _, node := range t.Nodes {
		for _, exit := range t.preflights[node].Replicas.AwaitedExits {
			startsWaiter := slices.ContainsFunc(t.Replicas, func(c cluster.ReplicaChange) bool {
				return c.Program == exit.Waiter && willStartService(v, c)
			})
			messages := &t.warnings
			if mayRefuse && startsWaiter {
				messages = &t.errors
			}
			for _, c := range t.Replicas {
				if c.Before == nil && willStartService(v, c) && exit.refersTo(c) {
					messages.add(node, fmt.Sprintf("%s waits for the exit of %s, but a replica that exits fails the roll-out; "+
						"remove %[2]s, and write its command as prepare_once in %s",
						exit.Waiter.Process, c.Program.Process, t.findMigrationSection(exit.Waiter)))
				}
			}
		}
	}
}

// findMigrationSection returns the header of the section that holds the prepare_once for a program.
func (t *draftOrder) findMigrationSection(program process.Namespec) string {
	if t.Subject.Kind() == rollout.Set {
		return "[program:" + program.Process + "]"
	}
	return "[" + t.Subject.Kind() + ":" + t.Subject.Name() + "]"
}

// willStartService reports whether a roll-out starts or restarts the replicas of a service.
func willStartService(v *cluster.View, c cluster.ReplicaChange) bool {
	switch {
	case c.After == nil, c.After.IsJob, c.After.Count == 0 && !c.After.IsOnAllNodes:
		return false
	case c.Activates():
		return c.DescribeInheritedStop(v) == ""
	}
	keepsChildren := c.Version > 0 && !c.ReplacesChildren
	current := v.Program(c.Program)
	return !keepsChildren && current != nil && current.Desired > 0
}
