package deploy

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/supvisors/supvisors/internal/apps/appdir"
	"github.com/supvisors/supvisors/internal/apps/rollout"
	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/process"
)

// This file keeps the commands of an app near its local data, and warns if that data is on several nodes.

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
		if migrates := t.preflights[node].Migrates; migrates != nil && *migrates {
			return node
		}
	}
	return ""
}

// findLocalData describes the lasting files that the programs of an app have on this node.
func findLocalData(cfg *config.Config, name string) (places []string) {
	app, _ := cfg.App(name)
	group, hasPrograms := cfg.Group(name)
	if hasPrograms && len(app.Shared) > 0 {
		places = append(places, "shared ("+listNames(app.Shared)+")")
	}
	for _, t := range group.Replicated {
		if folders := t.First.Protection.State; len(folders) > 0 {
			places = append(places, "state_directory ("+listNames(folders)+")")
		}
	}
	return places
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

// warnAboutLocalData returns a warning for local data that several nodes can have, or that replicas leave behind.
func (t *draftOrder) warnAboutLocalData(c clusterStatus) (warnings []string) {
	if t.DataNode != "" || t.awaitsData {
		return nil
	}
	var places nodeMessages
	for _, node := range t.Nodes {
		places.add(node, t.preflights[node].LocalData...)
	}
	writers, left := t.findWriters(), t.findAbandoned()
	if len(writers) > 0 {
		keepsApp := func(node string) bool { return len(t.preflights[node].Replicas.Programs) > 0 }
		left = slices.DeleteFunc(slices.Clone(writers), keepsApp)
	}
	for _, place := range places.texts {
		nodes := places.nodes[place]
		t.preferReplicaNodes(nodes)
		limits := t.preflights[nodes[0]].Limits
		isPinned := len(limits) > 0 &&
			!slices.ContainsFunc(limits, func(s config.NodeSelector) bool { return s.Value != nodes[0] })
		if len(left) > 0 {
			warnings = append(warnings, fmt.Sprintf("the app leaves %s, and the data in %s stays behind: "+
				"copy it to %s, or keep the app there with nodes=%s", listNames(left), place, listNames(nodes),
				strings.Join(left, ",")))
		} else if len(nodes) > 1 || len(c.unreachable)+len(t.Sick) > 0 && !isPinned {
			warnings = append(warnings, fmt.Sprintf("each node has its own data in %s, and a replica that moves leaves "+
				"it behind: if the app needs one copy, %s", place, adviseNode(t.Subject.Name(), writers, nodes[0])))
		}
	}
	return warnings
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

// adviseNode tells the user how to keep an app on one node. It names fallback if no node has written data.
func adviseNode(app string, writers []string, fallback string) string {
	advice := "set sticky=true in [app:" + app + "], with copy_every=1h for a backup on another node; "
	if len(writers) > 1 {
		return advice + "compare the data on " + listNames(writers) + ", and choose one with data move or nodes="
	}
	node := append(writers, fallback)[0]
	return advice + "unless it runs only on " + node + ", also set nodes=" + node + " for that deploy"
}

// findWriters returns the nodes on which the app has written data. An older daemon counts if it has a replica.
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

// findAbandoned returns the nodes that have replicas of the app, but none of its programs after the roll-out.
func (t *draftOrder) findAbandoned() (nodes []string) {
	for _, change := range t.Replicas {
		for _, node := range change.Holders {
			if s, takesPart := t.preflights[node]; takesPart && len(s.Replicas.Programs) == 0 {
				nodes = append(nodes, node)
			}
		}
	}
	slices.Sort(nodes)
	return slices.Compact(nodes)
}
