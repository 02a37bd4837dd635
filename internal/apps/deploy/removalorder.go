package deploy

import (
	"maps"
	"slices"

	"github.com/supvisors/supvisors/internal/api/ops"
	"github.com/supvisors/supvisors/internal/apps/rollout"
	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/process/dependency"
	"github.com/supvisors/supvisors/internal/supervisor"
)

// A removed program stops after the removed programs that depend on it. All nodes remove replicas together at the end of
// a roll-out, and wait for each other. Any other process is removed in the turn of its node, so the prelude removes its
// dependents on other nodes.

// findRemovedRuns returns the runs of the removed processes and programs on all nodes.
func findRemovedRuns(v *cluster.View, removals []rollout.EarlyRemoval) []dependency.Run {
	return v.FindRuns(func(info *cluster.ProcessInfo) bool {
		return slices.ContainsFunc(removals, func(removal rollout.EarlyRemoval) bool {
			return removal.IsReplicated == info.IsReplica && removal.Name == fullName(removalName(info))
		})
	})
}

// removalName returns the name under which a process is removed, which for a replica is that of its program.
func removalName(info *cluster.ProcessInfo) process.Namespec {
	if info.IsReplica {
		return process.Namespec{Group: info.Group, Process: info.Program}
	}
	return info.Namespec()
}

// listRetiredPrograms returns the replicated programs that a roll-out removes. The results have no Nodes.
func listRetiredPrograms(r *rollout.Rollout) (removals []rollout.EarlyRemoval) {
	for _, c := range r.Replicas {
		if c.After == nil {
			removals = append(removals, rollout.EarlyRemoval{Name: fullName(c.Program), IsReplicated: true})
		}
	}
	return removals
}

// planEarlyDependents adds to the prelude the removed programs that need a removed process on another node, directly or
// through each other. If several nodes run that process and the set adds programs, the dependents keep serving instead,
// because the new programs may be their successors.
func (t *draftOrder) planEarlyDependents(v *cluster.View) {
	removals := t.findRemovals(v)
	uses := slices.DeleteFunc(v.ListUses(), func(use dependency.Use) bool {
		return removals[use.Dependent].Name == "" || removals[use.Dependency].Name == ""
	})
	isEarly := func(run dependency.Run) bool {
		return slices.ContainsFunc(t.Prelude.Removals, func(early rollout.EarlyRemoval) bool {
			return early.Name == removals[run].Name && early.IsReplicated == removals[run].IsReplicated
		})
	}
	// inTurn has the runs that their nodes remove in their turns.
	inTurn := map[dependency.Run]bool{}
	for run, removal := range removals {
		if !removal.IsReplicated && (len(t.Additions) == 0 || len(v.Process(run.Process).Running) == 1) {
			inTurn[run] = true
		}
	}
	for hasChanged := true; hasChanged; {
		hasChanged = false
		for _, use := range uses {
			isOnSameNode := use.Dependent.Node == use.Dependency.Node
			switch {
			case isEarly(use.Dependent):
			case isEarly(use.Dependency), inTurn[use.Dependency] && !isOnSameNode:
				t.Prelude.Removals = append(t.Prelude.Removals, removals[use.Dependent])
				hasChanged = true
			case inTurn[use.Dependency] && !inTurn[use.Dependent]:
				inTurn[use.Dependent] = true
				hasChanged = true
			}
		}
	}
}

// findRemovals returns the removal that ends each run of the programs that the set does not have in any form.
func (t *draftOrder) findRemovals(v *cluster.View) map[dependency.Run]rollout.EarlyRemoval {
	planned := map[process.Namespec]bool{}
	for _, p := range t.listSetProcesses(v).all() {
		planned[process.Namespec{Group: p.Process.Group, Process: p.Program}] = true
	}
	removals := map[dependency.Run]rollout.EarlyRemoval{}
	for _, use := range v.ListUses() {
		for _, run := range []dependency.Run{use.Dependent, use.Dependency} {
			infos := v.Process(run.Process).Infos
			info := infos[slices.IndexFunc(infos, func(at cluster.ProcessAt) bool { return at.Info.PID == run.PID })].Info
			if _, isKnown := removals[run]; isKnown || planned[process.Namespec{Group: info.Group, Process: info.Program}] {
				continue
			}
			removal := t.planRemoval(removalName(info), info.IsReplica)
			if !slices.Contains(removal.Nodes, run.Node) {
				removal = rollout.EarlyRemoval{}
			}
			removals[run] = removal
		}
	}
	maps.DeleteFunc(removals, func(_ dependency.Run, removal rollout.EarlyRemoval) bool { return removal.Name == "" })
	return removals
}

// planRemoval returns the early removal of a process or a replicated program from the nodes that the set takes it from.
func (t *draftOrder) planRemoval(name process.Namespec, isReplicated bool) rollout.EarlyRemoval {
	isRemoval := func(step ops.PlanStep) bool {
		return process.ParseNamespec(step.Name) == name && supervisor.Action(step.Action) == supervisor.RemoveAction
	}
	nodes := t.findNodes(func(found preflightResult) bool {
		if isReplicated {
			return slices.Contains(found.Replicas.Removed, name)
		}
		return slices.ContainsFunc(found.Steps, isRemoval)
	})
	return rollout.EarlyRemoval{Name: fullName(name), IsReplicated: isReplicated, Nodes: nodes}
}
