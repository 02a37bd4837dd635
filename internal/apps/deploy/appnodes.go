package deploy

import (
	"cmp"
	"slices"

	"github.com/supvisors/supvisors/internal/apps/appdir"
	"github.com/supvisors/supvisors/internal/apps/rollout"
	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/process"
)

// This file keeps the commands of an app near its local data, and finds the nodes that have such data.

// preferReplicaNodes sorts the nodes that have a replica after the roll-out before the others.
func (t *draftOrder) preferReplicaNodes(nodes []string) {
	const hasProgram, getsReplica, keepsReplica = 1, 2, 3
	ranks := map[string]int{}
	for node, s := range t.preflights {
		if len(s.Replicas.Programs) > 0 {
			ranks[node] = hasProgram
		}
	}
	for _, change := range t.Replicas {
		if change.After == nil || change.After.IsJob {
			continue
		}
		for _, node := range change.Added {
			ranks[node] = max(ranks[node], getsReplica)
		}
		for index, node := range change.Holders {
			if !change.StopsLast(node, index) {
				ranks[node] = keepsReplica
			}
		}
	}
	for node, s := range t.preflights {
		for _, p := range s.Replicas.Programs {
			if p.IsOnAllNodes && !p.IsJob {
				ranks[node] = max(ranks[node], getsReplica)
			}
		}
	}
	slices.SortStableFunc(nodes, func(a, b string) int { return cmp.Compare(ranks[b], ranks[a]) })
}

// chooseAppMigrator returns the node that runs prepare_once, or "" if the app has no such command. first is the node
// that the user has named, if any.
func (t *draftOrder) chooseAppMigrator(first string) string {
	// The roll-out fails if this node is lost. Among equals, the node that received the upload is preferred, because
	// the roll-out already depends on that node.
	nodes := append([]string{t.Source}, t.Nodes...)
	t.preferReplicaNodes(nodes)
	for _, node := range append([]string{first}, nodes...) {
		if t.preflights[node].Migrates {
			return node
		}
	}
	return ""
}

// hasWrittenData reports whether the programs of an app have written lasting files on this node. nextShared is the shared
// option of the coming version.
func (a *apps) hasWrittenData(name string, nextShared []string) (found bool) {
	cfg := a.local.Supervisor.Loaded()
	used, isHere := cfg.App(name)
	if _, hasPrograms := cfg.Group(name); isHere && hasPrograms {
		_ = a.inPathOf(&used, func(dir appdir.Dir) error { // planPath reports a path that cannot be opened.
			found = a.newSwitch(dir, 0).HasWrittenData(a.local.ctx, slices.Concat(used.Shared, nextShared))
			return nil
		})
	}
	return found
}

// warnAboutUnseenData adds a warning if a program will move to other nodes because the roll-out leaves out all its
// current nodes, whose data cannot be checked. absent lists the nodes that have not responded, and last is the app's
// previous roll-out.
func (t *draftOrder) warnAboutUnseenData(v *cluster.View, last rollout.Rollout, absent []string) {
	if t.Subject.Kind() != rollout.App || t.IsRemoval() || last.Complete().Number == 0 {
		return
	}
	isOffered := map[process.Namespec]bool{}
	for _, p := range v.ProgramsOf(t.Subject.Name()) {
		for _, offer := range p.Offers {
			if n := v.Instance(offer.Identifier); n != nil && slices.Contains(t.Nodes, n.Nick) {
				isOffered[p.Name] = true
			}
		}
	}
	isDisplaced := func(p process.ReplicatedProgram) bool {
		existed := slices.ContainsFunc(last.Replicas, func(c cluster.ReplicaChange) bool {
			return c.Program == p.Name() && c.After != nil
		})
		return len(isOffered) == 0 || existed && !isOffered[p.Name()]
	}
	if !slices.ContainsFunc(t.Nodes, func(node string) bool {
		return slices.ContainsFunc(t.preflights[node].Replicas.Programs, isDisplaced)
	}) {
		return
	}
	leftOut := slices.Sorted(slices.Values(slices.Concat(absent, t.Sick)))
	former := slices.DeleteFunc(slices.Clone(leftOut), func(node string) bool { return !slices.Contains(last.CodeNodes, node) })
	if len(former) == 0 { // The previous roll-out has left these nodes out too.
		former = leftOut
	}
	for _, node := range former {
		t.warnings.add(node, "the app may have written data there, which cannot be checked now: it will run on other nodes "+
			"without that data, and supervisorctl doctor names any database there once the node has caught up")
	}
}

// findWriters returns the nodes on which the app has written data. A node that has not looked counts if it has a
// replica.
func (t *draftOrder) findWriters() []string {
	isHolder := map[string]bool{}
	for _, change := range t.Replicas {
		for _, node := range change.Holders {
			isHolder[node] = true
		}
	}
	return slices.DeleteFunc(slices.Sorted(slices.Values(t.Nodes)), func(node string) bool {
		if hasWritten := t.preflights[node].HasWrittenData; hasWritten != nil {
			return !*hasWritten
		}
		return !isHolder[node]
	})
}
