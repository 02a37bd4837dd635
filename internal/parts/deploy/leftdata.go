package deploy

import (
	"context"
	"fmt"
	"slices"

	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/parts/deploy/appdir"
)

// This file refuses a deploy whose nodes options move a program away from a database.

// planLeftData lists the databases of a node that loses a program of an app. Only the results of all nodes show whether
// the deploy abandons them.
func (a *apps) planLeftData(ctx context.Context, name string, manifest files, found *preflightResult) {
	used, isHere := a.local.Supervisor.Loaded().App(name)
	if !isHere || len(found.Replicas.Removed) == 0 {
		return
	}
	// The coming version may have no section on this node. Its file has been loaded before, so it parses.
	header, _ := config.ReadAppHeader(config.AppFile, manifest[config.AppFile])
	used.Disposable = header.Disposable
	err := a.inPathOf(&used, func(dir appdir.Dir) (err error) {
		found.Data.Databases = a.findDataDatabases(ctx, dir)
		found.Data.StrayDatabases, err = a.newSwitch(dir, 0).FindStrayDatabases(ctx)
		return err
	})
	if err != nil { // A broken disk is a reason to leave the node.
		found.Warnings = append(found.Warnings, "cannot look for the databases that stay on this node: "+err.Error())
	}
}

// checkLeftData adds an error for each node whose databases the app would lose. A rollback gets warnings instead.
// programs are those of the version in use.
func (t *draftOrder) checkLeftData(programs []*cluster.ProgramView) {
	if len(t.errors.texts) > 0 { // A node with errors has not reported all its programs.
		return
	}
	messages := &t.errors
	if t.ReusesVersion {
		messages = &t.warnings
	}
	add := func(node string, paths []string, remedy string) {
		if len(paths) > 0 {
			messages.add(node, fmt.Sprintf("nodes: the app would run on other nodes without %s: %s",
				appdir.Written{Databases: paths}.DescribeDatabases(), remedy))
		}
	}
	move := "deploy with both nodes in nodes=, and run supervisorctl data move " + t.Subject.Name() + " NODE"
	_, options := t.findEligible()
	for _, p := range programs {
		users := t.findDataUsers(p, programs)
		left := slices.DeleteFunc(slices.Clone(users), func(node string) bool { return !t.movesAway(p, node) })
		// planDataNode guards the data of a sticky app. If some replicas stay, the user has chosen their data.
		losesData := len(left) == len(users) && t.DataNode == "" && options.Sticky != config.StickyNever
		for _, node := range left {
			data := t.preflights[node].Data
			add(node, data.StrayDatabases, "add its path to shared=, or move it from HOME to a shared folder; then "+move+
				"; or list it in disposable if it may be lost")
			if losesData {
				add(node, data.Databases, move+"; or set sticky=false to leave that data behind")
			}
		}
	}
}

// findDataUsers returns the nodes whose data a program of an app uses. Only services show where the data is, because a
// job has processes on every eligible node. If no service has a replica on a node, the result is the nodes on which the
// app has written data.
func (t *draftOrder) findDataUsers(p *cluster.ProgramView, programs []*cluster.ProgramView) []string {
	holdersOf := func(p *cluster.ProgramView) (nodes []string) {
		for _, r := range p.Replicas {
			if r.Nick != "" && !p.Options.IsJob {
				nodes = append(nodes, r.Nick)
			}
		}
		return nodes
	}
	if slices.ContainsFunc(programs, func(p *cluster.ProgramView) bool { return len(holdersOf(p)) > 0 }) {
		return holdersOf(p)
	}
	writers := t.findWriters()
	return slices.DeleteFunc(slices.Clone(t.Nodes), func(node string) bool {
		return !slices.Contains(writers, node) && len(t.preflights[node].Data.StrayDatabases) == 0
	})
}

// movesAway reports whether a node loses a program that other nodes have afterwards, or loses all programs of the app.
func (t *draftOrder) movesAway(p *cluster.ProgramView, node string) bool {
	s := t.preflights[node].Replicas
	continues := slices.ContainsFunc(t.Replicas, func(c cluster.ReplicaChange) bool {
		return c.After != nil && (c.Program == p.Name || len(s.Programs) == 0)
	})
	return continues && slices.Contains(s.Removed, p.Name)
}
