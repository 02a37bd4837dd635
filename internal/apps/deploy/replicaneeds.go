package deploy

import (
	"cmp"
	"maps"
	"slices"

	"github.com/supvisors/supvisors/internal/apps/rollout"
)

// This file orders the turns of a roll-out so that new replicas start before the programs that depend on them.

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

// orderAroundNewReplicas changes the order of the turns if a new replicated program would start too late for a process
// that waits for it. It must follow planPace. first is the value of --first.
func (d *driver) orderAroundNewReplicas(t *draftOrder, first string) {
	if t.IsAllAtOnce {
		return
	}
	needs := t.listSetProcesses(d.view()).listReplicaNeeds()
	if slices.ContainsFunc(needs, t.isMetTooLate) {
		t.Pace = rollout.Pace{}
		d.putNeededReplicasFirst(t, needs, first)
	}
}

// putNeededReplicasFirst gives the first turn to a node that can run the needed replicas, unless --first names another. It
// refuses a roll-out that would stop programs only to fail in the first turn. A rollback is never refused: it
// disregards --first, and if that does not help, it changes all nodes at once.
func (d *driver) putNeededReplicasFirst(t *draftOrder, needs []replicaNeed, first string) {
	ranks := map[string]int{first: len(needs) + 1}
	for _, need := range needs {
		for _, node := range need.dependency.nodes {
			ranks[node]++
		}
	}
	slices.SortStableFunc(t.Nodes, func(a, b string) int { return cmp.Compare(ranks[b], ranks[a]) })
	d.redraftReplicas(t)
	unmet := slices.DeleteFunc(slices.Clone(needs), func(need replicaNeed) bool {
		return t.findStartingTurn(need.dependent) != 0 || !t.isMetTooLate(need)
	})
	switch {
	case len(unmet) == 0:
	case !t.returnsToEarlierVersion():
		t.refuseUnmetNeeds(unmet, first)
	case first != "":
		t.warnings.add(first, "the rollback disregards --first, because this node would wait in vain for "+
			unmet[0].dependency.Process.String())
		d.putNeededReplicasFirst(t, needs, "")
	default:
		t.IsAllAtOnce = true
	}
}

func (t *draftOrder) refuseUnmetNeeds(unmet []replicaNeed, first string) {
	advice := "allow one node to run a replica of each new program that other programs depend on"
	if first != "" {
		advice = "omit --first"
	}
	for _, need := range unmet {
		node := t.Nodes[t.findStartingTurn(need.dependency)]
		t.errors.add(t.Nodes[0], need.dependent.Process.String()+" would wait in vain for "+
			need.dependency.Process.String()+", which starts only when "+node+" is updated: "+advice)
	}
}
