package deploy

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"strings"

	"github.com/supvisors/supvisors/internal/api/ops"
	"github.com/supvisors/supvisors/internal/apps/appdata/survey"
	"github.com/supvisors/supvisors/internal/apps/appdir"
	"github.com/supvisors/supvisors/internal/apps/rollout"
	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/cluster/sticky"
	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/lib/disk"
	"github.com/supvisors/supvisors/internal/lib/safepath"
)

// This file chooses and checks the data node of a sticky app before a roll-out begins.

// dataPreflight describes what a version means for the data of an app on one node.
type dataPreflight struct {
	// Sticky is the version's option. It is "" from older daemons, and if the nodes option excludes the node.
	Sticky config.StickyMode `json:"sticky,omitempty"`
	// BeginsSticky is true if sticky=auto applies to a first version from the start.
	BeginsSticky bool `json:"begins_sticky,omitempty"`
	// IsStateless is true if the version declares that it needs none of the files that have made the app sticky.
	IsStateless bool `json:"stateless,omitempty"`
	// LeftBytes is the size of the data that a first version finds on the node.
	LeftBytes int64 `json:"left_bytes,omitempty"`
	// HasCopies is true if the version sets copy_every. It is false, however, if sticky=auto will make the app sticky
	// as soon as the version runs, because the warning that copy_every needs a sticky app would then be wrong.
	HasCopies bool `json:"has_copies,omitempty"`
	// Left lists the written files of a node that loses a program. It is nil from older daemons.
	Left *survey.Survey `json:"left,omitempty"`
	// Databases has the paths of the databases of Left that are in the app's data, and StrayDatabases has the others. Older
	// daemons send and read only these.
	Databases      []string `json:"databases,omitempty"`
	StrayDatabases []string `json:"stray_databases,omitempty"`
}

func (a *apps) planData(ctx context.Context, app config.App, isFirst bool) dataPreflight {
	sharesDatabase := app.MayBecomeSticky() && appdir.SharesDatabaseName(app) && !sharesOverNetwork(app)
	becomesSticky := sharesDatabase && len(findServiceNodes(a.scheduler.View().ProgramsOf(app.Name))) == 1
	if !becomesSticky && app.DeclaresData() {
		becomesSticky = a.sticksToFiles(app)
	}
	used, _ := a.local.Supervisor.Loaded().App(app.Name)
	found := dataPreflight{
		Sticky:       app.Sticky,
		BeginsSticky: isFirst && sharesDatabase,
		IsStateless:  declaresStateless(used, app, a.scheduler.View().DataCause(app.Name)),
		HasCopies:    app.CopyEvery > 0 && !becomesSticky,
	}
	if isFirst && (found.needsDataNode() || !sharesOverNetwork(app)) {
		found.LeftBytes = a.measureData(ctx, app)
	}
	return found
}

// declaresStateless reports whether the new version, next, declares that it needs none of the files that keep the app
// on its data node. The option disposable can declare that for any file or shared path, and sticky=false declares it
// for the plain files in HOME.
func declaresStateless(used, next config.App, cause sticky.Cause) bool {
	used.Disposable = next.Disposable
	switch {
	case !cause.IsKnown(), next.Sticky == config.StickyAlways, appdir.HasLastingData(used), appdir.HasLastingData(next):
		return false
	case next.Sticky == config.StickyNever && !cause.HasData:
		return true
	}
	return appdir.AreDisposable(next.Disposable, cause.ListNames())
}

func sharesOverNetwork(app config.App) bool {
	return slices.ContainsFunc(app.Shared, func(item string) bool {
		return safepath.IsOnNetwork(filepath.Join(app.Path, config.AppSharedFolder, item))
	})
}

// sticksToFiles reports whether the first written file in its data or HOME makes an app sticky where it runs now.
func (a *apps) sticksToFiles(app config.App) bool {
	nodes := findServiceNodes(a.scheduler.View().ProgramsOf(app.Name))
	return app.SticksToFiles() && len(nodes) <= 1 && !sharesOverNetwork(app)
}

// describeEndedProtection returns the warnings for the rollback of a sticky app to a version with weaker options. The
// user has asked for the earlier code, and may not remember that version's file.
func describeEndedProtection(used, earlier config.App) (warnings []string) {
	if earlier.Sticky == config.StickyNever {
		warnings = append(warnings, "sticky: this version has sticky=false, so a failover or a drain can start the app "+
			"without its data: deploy it with sticky=true")
	}
	if used.CopyEvery > 0 && earlier.CopyEvery == 0 {
		warnings = append(warnings, "copy_every: this version lacks the option, so the app's data is no longer copied: "+
			"deploy it with copy_every")
	}
	return warnings
}

func (d dataPreflight) needsDataNode() bool { return d.Sticky == config.StickyAlways || d.BeginsSticky }

// findEligible returns the nodes that could be the app's data node. It also returns the version's options, as reported
// by the first of these nodes.
func (t *draftOrder) findEligible() (nodes []string, options dataPreflight) {
	for _, node := range t.Nodes {
		if t.preflights[node].Data.Sticky != "" {
			nodes = append(nodes, node)
		}
	}
	if len(nodes) > 0 {
		options = t.preflights[nodes[0]].Data
	}
	return nodes, options
}

// planDataNode sets the data node of the request, if the app has one or needs one.
func (t *draftOrder) planDataNode(v *cluster.View, c clusterStatus) error {
	if t.Subject.Kind() != rollout.App || t.IsRemoval() || len(t.errors.texts) > 0 {
		return nil
	}
	last := rolloutFor(c.rollouts, t.Subject)
	isFirst, p := last.Complete().Number == 0, v.DataPlacement(t.Subject.Name())
	switch eligible, options := t.findEligible(); {
	case isFirst && options.Sticky == config.StickyNever:
		t.leavesData = p.IsSticky() && !slices.ContainsFunc(eligible, p.Admits)
		if t.leavesData {
			t.warnings.add(p.Node, "with sticky=false, the app starts without the data that it had on this node")
		}
		return nil
	case p.State == sticky.Lost && !isFirst && t.mayWaiveData(c, eligible):
		t.leavesData, t.WaivedGeneration = true, p.Generation
		t.warnings.add(p.Node, "this version declares the app stateless, so it starts without the files that it has "+
			"written on this node; they stay there")
		return nil
	case p.State == sticky.Lost && isFirst,
		p.State == sticky.Lost && len(eligible) > 0 && !t.canRestore(v):
		t.planWaitForData(p.Node)
		return nil
	case p.IsSticky():
		t.DataNode = p.Node
	case !options.needsDataNode():
		return nil
	case isFirst:
		t.DataNode, t.DataGeneration = t.chooseFirstDataNode(v, eligible), p.Generation+1
	default:
		node, err := t.findPresentNode(v, c, eligible)
		if err != nil {
			return err
		}
		t.DataNode, t.DataGeneration = node, p.Generation+1
	}
	return t.checkDataNode(v, p)
}

// mayWaiveData reports whether the version may run without the files on the app's lost data node. It returns false for
// a rollback: the user has asked only for the earlier code, and may not remember what that version's app file declares.
func (t *draftOrder) mayWaiveData(c clusterStatus, eligible []string) bool {
	for _, s := range c.nodes {
		if s.Protocol < cluster.WaivedDataProtocol {
			return false
		}
	}
	needsData := func(node string) bool { return !t.preflights[node].Data.IsStateless }
	return !t.ReusesVersion && len(eligible) > 0 && !slices.ContainsFunc(eligible, needsData)
}

// canRestore reports whether data restore would find a node with the version in use. Only then may a deploy demand it.
func (t *draftOrder) canRestore(v *cluster.View) bool {
	name := t.Subject.Name()
	return len(v.ProgramsOf(name)) > 0 &&
		slices.ContainsFunc(t.Nodes, func(node string) bool { return v.HasCurrentVersion(name, node) })
}

// planWaitForData installs the version although the app's data is lost, because data restore needs a node with the
// app's code. The commands that would use the data do not run.
func (t *draftOrder) planWaitForData(lost string) {
	t.awaitsData, t.AfterNodes = true, nil
	t.warnings.add(lost, fmt.Sprintf(
		"the data of %s on this node is missing or unreachable, so the app will not start yet: "+
			"bring the data back. %s", t.Subject.Name(), ops.AdviseLastResort(t.Subject.Name())))
	const skipped = " does not run without the data: deploy again once the data is back"
	for _, node := range t.Nodes {
		s := t.preflights[node]
		if s.Migrates != nil && *s.Migrates {
			t.warnings.add(lost, migrationOption+skipped)
			s.Migrates = new(false)
			t.preflights[node] = s
		}
		if s.HasAfter {
			t.warnings.add(lost, "the command "+afterOption+skipped)
		}
	}
}

// chooseFirstDataNode picks among the nodes with the most programs. Of those, it prefers the node with the most data,
// which an earlier app of that name has left, or a user has copied there.
func (t *draftOrder) chooseFirstDataNode(v *cluster.View, eligible []string) string {
	compare := func(a, b string) int {
		x, y := t.preflights[a], t.preflights[b]
		return cmp.Or(len(x.Replicas.Programs)-len(y.Replicas.Programs), cmp.Compare(x.Data.LeftBytes, y.Data.LeftBytes))
	}
	best := slices.MaxFunc(eligible, compare)
	equals := slices.DeleteFunc(slices.Clone(eligible), func(node string) bool { return compare(node, best) < 0 })
	return cmp.Or(v.ChooseDataNode(t.Subject.Name(), equals), best)
}

// findPresentNode returns the node of a deployed app that becomes sticky.
func (t *draftOrder) findPresentNode(v *cluster.View, c clusterStatus, eligible []string) (string, error) {
	name := t.Subject.Name()
	nodes := findServiceNodes(v.ProgramsOf(name))
	if len(nodes) == 0 && len(c.unreachable) > 0 {
		return "", failedFault("sticky: %s does not run, and its data may be on %s, which does not respond: "+
			"deploy when all nodes are up", name, listNames(slices.Sorted(maps.Keys(c.unreachable))))
	}
	if len(nodes) == 0 {
		nodes = t.findWriters()
	}
	isExcluded := func(node string) bool {
		s, takesPart := t.preflights[node]
		return takesPart && s.Keep == nil
	}
	switch chosen := slices.DeleteFunc(slices.Clone(nodes), isExcluded); {
	case len(nodes) == 0:
		return t.chooseFirstDataNode(v, eligible), nil
	case len(chosen) == 1:
		return chosen[0], nil
	case len(eligible) == 1 && len(chosen) == 0 && slices.Contains(t.findWriters(), eligible[0]):
		return eligible[0], nil // The user brings the app back to the data that a failover has left behind.
	case len(nodes) == 1:
		return nodes[0], nil
	}
	return "", failedFault("sticky: %s runs on %s, and each of these nodes has its own data: choose one with "+
		"supervisorctl data move %[1]s NODE, or with nodes= in [app:%[1]s]", name, listNames(nodes))
}

// findServiceNodes returns the sorted nicks of the nodes with replicas that should run. Jobs do not count, because each
// eligible node has their processes.
func findServiceNodes(programs []*cluster.ProgramView) (nodes []string) {
	for _, p := range programs {
		for _, r := range p.Replicas {
			if !p.Options.IsJob && !r.IsStopped && r.Nick != "" {
				nodes = append(nodes, r.Nick)
			}
		}
	}
	slices.Sort(nodes)
	return slices.Compact(nodes)
}

// checkDataNode returns a fault unless the data node can take the version.
func (t *draftOrder) checkDataNode(v *cluster.View, p sticky.Placement) error {
	name, node := t.Subject.Name(), t.DataNode
	refuse := func(reason, remedy string) error {
		return failedFault("the data of %s is on %s, %s: %s", name, node, reason, remedy)
	}
	move := "run supervisorctl data move " + name + " NODE"
	switch s, takesPart := t.preflights[node]; {
	case p.State == sticky.Moving:
		return failedFault("%v", errDataBusy)
	case slices.Contains(t.Sick, node):
		return refuse("which cannot take the version ("+strings.Join(t.skipReasons.lines(), "; ")+")",
			disk.Remedy(t.skipReasons.of(node))+", or "+move)
	case p.State == sticky.Lost && takesPart:
		return refuse("which runs, but has lost that data", "put the data back. "+ops.AdviseLastResort(name))
	case !takesPart:
		remedy := "bring that node back. " + ops.AdviseLastResort(name)
		if cause := v.DataCause(name); cause.IsWaivable() {
			remedy += ". " + survey.AdviseWaiver(cause.ListNames())
		}
		return refuse("which "+v.DownReasonOf(node).Brief(), remedy)
	case s.Keep == nil:
		return refuse("which the option nodes excludes", "add that node to nodes=, or "+move)
	case s.Data.Sticky == "":
		return failedFault("sticky: the release of supvisors on %s does not support sticky apps: upgrade it", node)
	}
	return nil
}

// describeDataNode returns the warnings about the data node and the copies of an app.
func (t *draftOrder) describeDataNode(c clusterStatus) (warnings []string) {
	name := t.Subject.Name()
	if _, options := t.findEligible(); t.DataNode == "" && !t.awaitsData && options.HasCopies {
		return []string{"copy_every: only the data of a sticky app is copied: set sticky=true in [app:" + name + "]"}
	}
	older := slices.DeleteFunc(slices.Sorted(maps.Keys(c.nodes)), func(node string) bool {
		return slices.Contains(c.nodes[node].Features, stickyFeature)
	})
	if t.DataNode != "" && len(older) > 0 {
		warnings = append(warnings, fmt.Sprintf("sticky: as the Master, the older release of supvisors on %s would "+
			"ignore where the data of %s is, and could start the app without it: upgrade %[1]s", listNames(older), name))
	}
	last := rolloutFor(c.rollouts, t.Subject)
	migratesData := t.DataNode != "" && t.Migrator != "" && !t.ReusesVersion && last.Complete().Number > 0
	if migratesData && c.nodes[t.DataNode].Protocol < cluster.SurveyProtocol {
		warnings = append(warnings, fmt.Sprintf("snapshots: the older release of supvisors on the data node %s takes "+
			"none before %s: upgrade %[1]s, or run supervisorctl data save before each deploy", t.DataNode, migrationOption))
	}
	others := slices.DeleteFunc(t.findWriters(), func(node string) bool { return node == t.DataNode })
	if t.DataGeneration > 0 && len(others) > 0 {
		warnings = append(warnings, fmt.Sprintf("sticky: the app will use its data on %s; its data on %s stays there "+
			"unused", t.DataNode, listNames(others)))
	}
	return warnings
}
