package deploy

import (
	"cmp"
	"slices"

	"github.com/supvisors/supvisors/internal/api/ops"
	"github.com/supvisors/supvisors/internal/apps/rollout"
	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/supervisor"
	"github.com/supvisors/supvisors/rules"
)

// An exclusive program and its successor have different leases. If both have replicas, the scheduler keeps them apart
// in any order of the nodes. A process with the policy QUORUM comes and goes only in the turn of its node, so this file
// orders the turns for it.

// listQuorumChanges returns what the plan of this node does to processes with the policy QUORUM. next and cfg are the
// rules and the configuration after the set.
func (c clustered) listQuorumChanges(
	s *sets, next *rules.Set, cfg *config.Config, plan []ops.PlanStep,
) (changes cluster.QuorumChanges) {
	// A name has two steps if its process makes way for replicas.
	isAdded, isRemoved := map[process.Namespec]bool{}, map[process.Namespec]bool{}
	for _, step := range plan {
		switch supervisor.Action(step.Action) {
		case supervisor.AddAction:
			isAdded[process.ParseNamespec(step.Name)] = true
		case supervisor.RemoveAction:
			isRemoved[process.ParseNamespec(step.Name)] = true
		}
	}
	hasQuorum := func(set *rules.Set, spec *process.Spec) bool {
		return spec.Replica == nil && set.Program(spec.Group, spec.Name).Partition == rules.Quorum
	}
	describe := func(spec *process.Spec) cluster.QuorumProcess {
		return cluster.QuorumProcess{Name: spec.Namespec(), IsJob: spec.Schedule != ""}
	}
	for _, p := range s.local.Supervisor.Processes() {
		mayRun := p.Info.State.IsRunning() || p.Spec.Schedule != ""
		if mayRun && isRemoved[p.Spec.Namespec()] && hasQuorum(c.node.Rules.Set(), p.Spec) {
			changes.Removed = append(changes.Removed, describe(p.Spec))
		}
	}
	v := s.scheduler.View()
	for _, g := range cfg.Groups {
		for _, spec := range g.Specs {
			// A process that another node has already shares its lease with the new copy.
			isNew := isAdded[spec.Namespec()] && v.Process(spec.Namespec()) == nil
			if isNew && hasQuorum(next, spec) {
				changes.Added = append(changes.Added, describe(spec))
			}
		}
	}
	return changes
}

// orderAroundExclusive gives the first turns to the nodes that must stop an exclusive program before its successor
// starts, and warns if the two may still overlap. It must follow planPace. first is the value of --first.
func (d *driver) orderAroundExclusive(t *draftOrder, first string) {
	owners := t.findPredecessors()
	if len(owners) == 0 {
		return
	}
	t.putOwnersFirst(owners, first)
	d.redraftReplicas(t)
	t.warnOfOverlap(owners)
}

// findPredecessors returns, by node, the exclusive processes and programs that only the turn of that node stops before
// their successor starts.
func (t *draftOrder) findPredecessors() map[string][]string {
	owners := map[string][]string{}
	hasSuccessor := false
	for _, c := range t.Replicas {
		if len(c.IncompatibleProcesses) == 0 {
			continue
		}
		hasSuccessor = hasSuccessor || c.After != nil
		for _, node := range c.Holders {
			if slices.Contains(t.Nodes, node) {
				owners[node] = append(owners[node], c.Program.String())
			}
		}
	}
	for _, node := range t.Nodes {
		hasSuccessor = hasSuccessor || len(t.preflights[node].Replicas.Quorum.Added) > 0
	}
	if !hasSuccessor {
		return nil
	}
	for _, node := range t.Nodes {
		for _, p := range t.preflights[node].Replicas.Quorum.Removed {
			owners[node] = append(owners[node], p.Name.String())
		}
	}
	return owners
}

// putOwnersFirst moves the owners ahead of all nodes but first, and lets no node switch before its turn.
func (t *draftOrder) putOwnersFirst(owners map[string][]string, first string) {
	rank := func(node string) int {
		switch {
		case node == first:
			return 0
		case owners[node] != nil:
			return 1
		}
		return 2
	}
	slices.SortStableFunc(t.Nodes, func(a, b string) int { return cmp.Compare(rank(a), rank(b)) })
	t.Pace = rollout.Pace{}
}

// warnOfOverlap warns of each owner whose turn may come too late. The first node always has its turn alone.
func (t *draftOrder) warnOfOverlap(owners map[string][]string) {
	for turn, node := range t.Nodes {
		var cause string
		switch {
		case turn == 0 || owners[node] == nil:
			continue
		case owners[t.Nodes[0]] == nil:
			cause = "--first gives the first turn to " + t.Nodes[0]
		case slices.ContainsFunc(t.Nodes[:turn], t.startsSuccessor):
			cause = "only one node can have the first turn"
		case t.Parallel > 1 && len(t.Nodes) > 2:
			cause = "--parallel lets other nodes change at the same time"
		default:
			continue
		}
		t.warnings.add(node, "the exclusive program "+listNames(newNameSet(owners[node]).sorted())+
			" may run beside its successor, because "+cause+": stop the old program before you apply the set")
	}
}

// startsSuccessor reports whether the turn of a node starts a successor that does not wait for the other nodes. The
// Master starts a service with the policy QUORUM only after the last turn.
func (t *draftOrder) startsSuccessor(node string) bool {
	for _, c := range t.Replicas {
		for _, holder := range c.Added {
			if holder == node && len(c.IncompatibleProcesses) > 0 {
				return true
			}
		}
	}
	return slices.ContainsFunc(t.preflights[node].Replicas.Quorum.Added, func(p cluster.QuorumProcess) bool {
		return p.IsJob
	})
}
