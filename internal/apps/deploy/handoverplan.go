package deploy

import (
	"cmp"
	"maps"
	"slices"

	"github.com/supvisors/supvisors/internal/api/ops"
	"github.com/supvisors/supvisors/internal/apps/rollout"
	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/supervisor"
)

// A roll-out updates the nodes one after another, and the update of one node is its turn. A new dependency must be
// running before the first turn ends. It must also never run at the same time as a predecessor, which is a removed
// program that it may replace. A handover meets both requirements: all nodes remove the old programs before the first
// turn. This file plans the handover, and handover.go carries it out.

// mayHandOver reports whether the prelude may remove the predecessors. A failed roll-out then leaves them down until its
// rollback. That is the usual price of replacing an exclusive program, and "apply --back" pays it too, because it must
// be able to restore an earlier set.
func (t *draftOrder) mayHandOver(v *cluster.View, s *setProcesses) bool {
	isExclusive := func(p predecessor) bool { return p.IsReplica || slices.Contains(t.listQuorumRemovals(), p.Process) }
	isWanted := t.needsHandover || t.To.Restores != 0 || slices.ContainsFunc(s.predecessors, isExclusive)
	return isWanted && t.canRemoveEarly(v, s)
}

// canRemoveEarly reports whether the nodes are able to remove all predecessors before their turns. They cannot remove a
// single replica of a program that stays.
func (t *draftOrder) canRemoveEarly(v *cluster.View, s *setProcesses) bool {
	removed := t.listRemovedExclusivePrograms()
	stays := func(p predecessor) bool {
		program, _, _ := process.ParseReplicaName(p.Process.Process)
		return p.IsReplica && !slices.Contains(removed, process.Namespec{Group: p.Process.Group, Process: program})
	}
	return findOlderNode(v, cluster.EarlyDependenciesProtocol) == "" && !slices.ContainsFunc(s.predecessors, stays)
}

func (t *draftOrder) listQuorumRemovals() (names []process.Namespec) {
	for _, node := range t.Nodes {
		for _, p := range t.preflights[node].Replicas.Quorum.Removed {
			names = append(names, p.Name)
		}
	}
	return names
}

func (t *draftOrder) listRemovedExclusivePrograms() (names []process.Namespec) {
	for _, c := range t.Replicas {
		if c.After == nil && c.Before != nil && c.Before.IsExclusive {
			names = append(names, c.Program)
		}
	}
	return names
}

// listRemovals returns the removals of a handover: all exclusive programs that the set removes, and the given
// predecessors.
func (t *draftOrder) listRemovals(predecessors []predecessor) (removals []rollout.EarlyRemoval) {
	names := nameSet{}
	for _, name := range t.listQuorumRemovals() {
		names[fullName(name)] = true
	}
	for _, p := range predecessors {
		if !p.IsReplica {
			names[fullName(p.Process)] = true
		}
	}
	for _, name := range names.sorted() {
		isRemoval := func(step ops.PlanStep) bool {
			isNamed := fullName(process.ParseNamespec(step.Name)) == name
			return isNamed && supervisor.Action(step.Action) == supervisor.RemoveAction
		}
		nodes := t.findNodes(func(found preflightResult) bool { return slices.ContainsFunc(found.Steps, isRemoval) })
		removals = append(removals, rollout.EarlyRemoval{Name: name, Nodes: nodes})
	}
	for _, name := range t.listRemovedExclusivePrograms() {
		nodes := t.findNodes(func(found preflightResult) bool { return slices.Contains(found.Replicas.Removed, name) })
		removals = append(removals, rollout.EarlyRemoval{Name: fullName(name), IsReplicated: true, Nodes: nodes})
	}
	return removals
}

// findNodes returns the nodes whose preflight matches.
func (t *draftOrder) findNodes(matches func(preflightResult) bool) []string {
	return slices.DeleteFunc(slices.Clone(t.Nodes), func(node string) bool { return !matches(t.preflights[node]) })
}

// A replicaNeed pairs a new replicated program with a dependent process whose start the roll-out checks. Unlike other
// dependencies, a replicated program cannot start early: each replica starts in the turn of its own node.
type replicaNeed struct{ dependent, dependency *placedProcess }

func (s *setProcesses) listReplicaNeeds() (needs []replicaNeed) {
	all := s.all()
	for _, p := range all {
		if p.Kind != replicatedProgram || !p.IsNew || !p.Starts {
			continue
		}
		for _, dependent := range all {
			if dependent.isJudgedInTurn() && dependent.dependsOn(p) {
				needs = append(needs, replicaNeed{dependent: dependent, dependency: p})
			}
		}
	}
	return needs
}

// isMetTooLate reports whether the dependency starts in a later turn than the process that waits for it.
func (t *draftOrder) isMetTooLate(need replicaNeed) bool {
	return t.findStartingTurn(need.dependency) > t.findStartingTurn(need.dependent)
}

// findStartingTurn returns the first turn that starts a process, or a replica of a program.
func (t *draftOrder) findStartingTurn(p *placedProcess) int {
	nodes := p.nodes
	for _, c := range t.Replicas {
		if p.Kind == replicatedProgram && c.Program == p.Process && len(c.Holders)+len(c.Added) > 0 {
			nodes = slices.AppendSeq(slices.Collect(maps.Values(c.Holders)), maps.Values(c.Added))
		}
	}
	return slices.IndexFunc(t.Nodes, func(node string) bool { return slices.Contains(nodes, node) })
}

// orderForHandover gives the first turn to a node that can run the needed replicas, unless --first names another. It
// refuses a roll-out that would remove the old programs only to fail in the first turn.
func (d *driver) orderForHandover(t *draftOrder, needs []replicaNeed, first string) {
	t.needsHandover = true
	ranks := map[string]int{first: len(needs) + 1}
	for _, need := range needs {
		for _, node := range need.dependency.nodes {
			ranks[node]++
		}
	}
	slices.SortStableFunc(t.Nodes, func(a, b string) int { return cmp.Compare(ranks[b], ranks[a]) })
	t.proposal.HasHandover = true
	d.redraftReplicas(t)
	for _, need := range needs {
		if t.findStartingTurn(need.dependent) != 0 || !t.isMetTooLate(need) {
			continue
		}
		node := t.Nodes[t.findStartingTurn(need.dependency)]
		advice := "allow one node to run a replica of each new program that other programs depend on"
		if first != "" {
			advice = "omit --first"
		}
		t.errors.add(t.Nodes[0], need.dependent.Process.String()+" would wait in vain for "+
			need.dependency.Process.String()+", which starts only when "+node+" is updated: "+advice)
	}
}
