package deploy

import (
	"cmp"
	"maps"
	"slices"

	"github.com/supvisors/supvisors/internal/api/ops"
	"github.com/supvisors/supvisors/internal/apps/rollout"
	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/supervisor"
	"github.com/supvisors/supvisors/rules"
)

// An exclusive program and the program that replaces it, its successor, have different leases, so the leases do not
// stop them from running at the same time. If both have replicas, the scheduler prevents an overlap in any order of the
// nodes. A process with the policy QUORUM is added or removed only when the roll-out updates its node, which is called
// that node's turn. This file therefore gives the first turns to the owners: the nodes that run the old program.

// listQuorumChanges returns the processes with the policy QUORUM that the plan adds to this node or removes from it.
// next and cfg are the rules and the configuration after the set.
func (c clustered) listQuorumChanges(
	s *sets, next *rules.Set, cfg *config.Config, plan []ops.PlanStep,
) (changes cluster.QuorumChanges) {
	// The plan both removes and adds a name if replicas replace the process of that name.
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
			// If another node already has the process, both copies share one lease, so it is not a successor.
			isNew := isAdded[spec.Namespec()] && v.Process(spec.Namespec()) == nil
			if isNew && hasQuorum(next, spec) {
				changes.Added = append(changes.Added, describe(spec))
			}
		}
	}
	return changes
}

// orderAroundExclusive gives the first turns to the nodes that must stop an exclusive program before its successor
// starts, and warns if the two may still overlap. If other programs could not wait for their new dependencies in that
// order, it plans a handover instead. It must follow planPace. first is the value of --first.
func (d *driver) orderAroundExclusive(t *draftOrder, first string) {
	v, owners := d.view(), t.findOwners()
	if v == nil {
		return
	}
	t.warnOfOlderNodes(v, d.members(v).master)
	if len(owners) == 0 {
		return
	}
	usualOrder := slices.Clone(t.Nodes)
	t.putOwnersFirst(owners, first)
	d.redraftReplicas(t)
	processes := t.listSetProcesses(v)
	needs := processes.listReplicaNeeds()
	waitsInVain := len(processes.findAwaited()) > 0 || slices.ContainsFunc(needs, t.isMetTooLate)
	mayOverlap := len(needs) > 0 && owners[t.Nodes[0]] == nil
	switch {
	case (waitsInVain || mayOverlap) && t.canRemoveEarly(v, processes):
		t.Nodes = usualOrder
		d.orderForHandover(t, needs, first)
	case waitsInVain: // The first turn would stop the old program, and then fail.
		t.Nodes = usualOrder
		d.redraftReplicas(t)
		for turn, node := range t.Nodes {
			if owners[node] != nil && slices.ContainsFunc(t.Nodes[:turn], t.startsSuccessor) {
				t.addOverlapWarning(node, owners[node], "other programs need the new program before this node is updated")
			}
		}
	default:
		t.warnOfOverlap(owners)
	}
}

// findOwners returns, by node, the names of the old exclusive programs that stop only in the turn of that node. It
// returns nil if the roll-out adds no successor that depends on the order of the turns.
func (t *draftOrder) findOwners() map[string][]string {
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

// putOwnersFirst moves the owners to the front of the order, behind only the node that --first names. It also resets
// the pace, so that no node switches to the new version before its turn.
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

// warnOfOverlap adds a warning for each owner whose turn may come after the successor has started. The first node needs
// no warning, because no other node changes during its turn.
func (t *draftOrder) warnOfOverlap(owners map[string][]string) {
	for turn, node := range t.Nodes {
		var cause string
		switch {
		case turn == 0 || owners[node] == nil:
			continue
		case owners[t.Nodes[0]] == nil:
			cause = "--first makes " + t.Nodes[0] + " change before the node that runs it"
		case slices.ContainsFunc(t.Nodes[:turn], t.startsSuccessor):
			cause = "the old programs run on several nodes, and only one node can change first"
		case t.Parallel > 1 && len(t.Nodes) > 2:
			cause = "--parallel lets other nodes change at the same time"
		default:
			continue
		}
		t.addOverlapWarning(node, owners[node], cause)
	}
}

// warnOfEarlySuccessor adds a warning if the prelude starts a new service with the policy QUORUM before an old exclusive
// program has stopped. The prelude precedes all turns, so the order of the nodes cannot prevent that overlap. A required
// step does not count as a successor, because it is meant to run while the old programs still serve.
func (t *draftOrder) warnOfEarlySuccessor(changes sequenceChanges) {
	isSuccessor := map[process.Namespec]bool{}
	for _, found := range t.preflights {
		for _, p := range found.Replicas.Quorum.Added {
			isSuccessor[p.Name] = true
		}
	}
	for _, c := range changes.additions() {
		if c.Kind == addsStep {
			delete(isSuccessor, c.Process)
		}
	}
	i := slices.IndexFunc(t.Prelude.Starts, func(start rollout.EarlyStart) bool {
		return isSuccessor[process.ParseNamespec(start.Name)]
	})
	if i < 0 {
		return
	}
	isRemovedEarly := func(name string) bool {
		return slices.ContainsFunc(t.Prelude.Removals, func(removal rollout.EarlyRemoval) bool {
			return process.ParseNamespec(removal.Name) == process.ParseNamespec(name)
		})
	}
	cause := process.ParseNamespec(t.Prelude.Starts[i].Name).String() + " starts before the first node changes"
	owners := t.findOwners()
	for _, node := range t.Nodes {
		if remaining := slices.DeleteFunc(owners[node], isRemovedEarly); len(remaining) > 0 {
			t.addOverlapWarning(node, remaining, cause)
		}
	}
}

// warnOfOlderNodes warns that an old exclusive program may overlap with its successor, if its node or the Master runs an
// earlier release. Such a release prevents an overlap only between replicas of the same group.
func (t *draftOrder) warnOfOlderNodes(v *cluster.View, master string) {
	isOlder := func(nick string) bool {
		return slices.ContainsFunc(v.Instances, func(n *cluster.InstanceView) bool {
			return n.Nick == nick && n.Modes.Protocol < cluster.EarlyDependenciesProtocol
		})
	}
	for _, node := range t.Nodes {
		var old []string
		for _, c := range t.Replicas {
			isInOtherGroup := func(p cluster.IncompatibleProgram) bool { return p.Program.Group != c.Program.Group }
			needsMaster := isOlder(master) && slices.ContainsFunc(c.Incompatible, isInOtherGroup)
			switch {
			case c.Before == nil && c.After != nil && c.After.IsExclusive && !c.After.BeginsStopped:
				old = append(old, t.listRunningQuorumRemovals(v, node)...)
			case !slices.Contains(slices.Collect(maps.Values(c.Holders)), node):
			case needsMaster, isOlder(node) && len(c.IncompatibleProcesses) > 0:
				old = append(old, c.Program.String())
			}
		}
		culprit := master
		if isOlder(node) {
			culprit = node
		}
		if isOlder(culprit) && len(old) > 0 {
			t.addOverlapWarning(node, old, culprit+" runs an earlier release of supvisors")
		}
	}
}

// listRunningQuorumRemovals returns the running processes with the policy QUORUM that the set removes from a node. It
// relies on the view, because a node with an earlier release reports no cluster.QuorumChanges.
func (t *draftOrder) listRunningQuorumRemovals(v *cluster.View, node string) (names []string) {
	for _, step := range t.preflights[node].Steps {
		p := v.Process(process.ParseNamespec(step.Name))
		isRemoved := supervisor.Action(step.Action) == supervisor.RemoveAction && step.Running
		if isRemoved && p != nil && !p.IsReplica && p.Rules.Partition == rules.Quorum {
			names = append(names, p.Namespec.String())
		}
	}
	return names
}

func (t *draftOrder) addOverlapWarning(node string, oldPrograms []string, cause string) {
	t.warnings.add(node, "the exclusive program "+listNames(newNameSet(oldPrograms).sorted())+
		" may run beside its successor, because "+cause+": stop the old program before you apply the set")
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
