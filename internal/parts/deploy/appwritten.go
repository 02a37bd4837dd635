package deploy

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/supvisors/supvisors/internal/api/doctor"
	"github.com/supvisors/supvisors/internal/cluster/rollout"
	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/parts/deploy/appdir"
	"github.com/supvisors/supvisors/internal/supervisor/sandbox"
)

// This file refuses or reports the loss of the files that an app has written into the folder of a version.

// maxUnsharedBytes is the size above which the doctor command names an app's appdir.UnsharedFolder.
const maxUnsharedBytes = 1e9

// planWritten refuses a deploy that would abandon a written database, and warns about other files. A rollback is never
// refused, because it may be needed to end an outage.
func (a *apps) planWritten(ctx context.Context, dir appdir.Dir, q preflightRequest, found *preflightResult) error {
	s := a.newSwitch(dir, q.Version.Number)
	abandoned, err := s.FindAbandoned(ctx)
	used, isUsed := a.local.Supervisor.Loaded().App(dir.Name)
	if isUsed {
		abandoned.Databases = append(abandoned.Databases, dir.FindDroppedHomes(ctx, used)...)
	}
	if q.ReusesVersion {
		found.Warnings = append(found.Warnings, asWarnings(abandoned, err)...)
		if a.scheduler.View().DataPlacement(dir.Name).IsSticky() {
			found.Warnings = append(found.Warnings, describeEndedProtection(used, *dir.App)...)
		}
		return nil
	}
	dropped, dropErr := s.FindDropped(ctx)
	state := dir.FindDroppedState(ctx, sandbox.StateParent(a.local.State.Path("")), used.StateDirectories)
	found.Errors = slices.Concat(found.Errors, abandoned.Databases, dropped.Databases, state)
	found.Warnings = slices.Concat(found.Warnings, abandoned.Others, dropped.Others)
	return errors.Join(err, dropErr)
}

// planDeparture warns about the written files of an app that leaves this node.
func (a *apps) planDeparture(ctx context.Context, name string, found *preflightResult) {
	var abandoned appdir.Abandoned
	err := a.inRecordedPath(name, func(dir appdir.Dir) (err error) {
		abandoned, err = a.newSwitch(dir, 0).FindAbandoned(ctx)
		return err
	})
	found.Warnings = append(found.Warnings, asWarnings(abandoned, err)...)
}

func asWarnings(abandoned appdir.Abandoned, err error) []string {
	warnings := slices.Concat(abandoned.Databases, abandoned.Others)
	if err != nil {
		warnings = append(warnings, err.Error())
	}
	return warnings
}

// checkWritten runs just before a node switches versions. It fails a deploy if the app has created a database since the
// preflight check. A catch-up and the rollback of a failed deploy have had no such check, so they get warnings.
func (a *apps) checkWritten(dir appdir.Dir, t rollout.Task) error {
	if t.Action == rollout.Try && t.Rollout.ReusesVersion {
		return nil
	}
	abandoned, err := a.newSwitch(dir, t.Version.Number).FindAbandoned(a.local.ctx)
	switch {
	case t.Action != rollout.Try:
		for _, text := range asWarnings(abandoned, err) {
			dir.Report("warning: " + text)
		}
		return nil
	case len(abandoned.Databases) > 0:
		return errors.New(abandoned.Databases[0])
	}
	return err
}

// writtenProblems searches the folders of all apps for data that is at risk, or was set aside.
func (a *apps) writtenProblems(ctx context.Context) (found []doctor.Problem) {
	inventories := a.rollouts.snapshot().Inventories
	for _, subject := range slices.Sorted(maps.Keys(inventories)) {
		if subject.Kind() != rollout.App {
			continue
		}
		name := subject.Name()
		search := func(dir appdir.Dir) error {
			dir.TemplateTargets = a.targets(name)
			for _, p := range slices.Concat(findWrittenDatabases(ctx, dir), findLeftDatabases(ctx, dir, inventories[subject]),
				a.findSupersededData(ctx, dir), findUnsharedData(ctx, dir)) {
				p.Severity, p.Check, p.Name, p.App = doctor.Warning, doctor.Data, name, name
				p.Instance += " of " + name
				found = append(found, p)
			}
			return nil
		}
		// Part.problems reports a path that cannot be opened.
		if app, isHere := a.local.Supervisor.Loaded().App(name); isHere {
			_ = a.inPathOf(&app, search)
		} else {
			_ = a.inRecordedPath(name, search)
		}
	}
	return found
}

// findLeftDatabases names the written databases in the versions that the node keeps, but no longer uses.
func findLeftDatabases(ctx context.Context, dir appdir.Dir, h rollout.Inventory) (found []doctor.Problem) {
	for _, v := range h.Retained {
		if dir.App != nil && v.Number == dir.App.Version || !dir.IsComplete(v.Number) {
			continue
		}
		// The version may be removed meanwhile. The files that were found before an error still count.
		written, _ := dir.FindWritten(ctx, appdir.FolderOf(v.Number), dir.SharedFiles(dir.Shared))
		if len(written.Databases) > 0 {
			found = append(found, doctor.Problem{
				Problem: fmt.Sprintf("%s holds %s, which the app %s has written but no longer uses",
					dir.Path, written.DescribeDatabases(), dir.Name),
				Impact:   "the version in use does not see that data",
				Hint:     leftDataHint,
				Instance: "database in " + written.Folder,
			})
		}
	}
	return found
}

const leftDataHint = "take from it what you need, and then remove it or move it out of the app's folders"

// findSupersededData names the databases that an app has written here before another node became its data node.
func (a *apps) findSupersededData(ctx context.Context, dir appdir.Dir) []doctor.Problem {
	node := a.data.FindSuccessor(dir.Name)
	// Without logs, no program has run here, and a database is the work of prepare.
	if node == "" || !dir.HasContent(config.AppLogsFolder) {
		return nil
	}
	paths := a.findDataDatabases(ctx, dir)
	if len(paths) == 0 {
		return nil
	}
	return []doctor.Problem{{
		Problem: fmt.Sprintf("the app %s has left %s behind, and uses its data on %s",
			dir.Name, appdir.Written{Databases: paths}.DescribeDatabases(), node),
		Impact:   "the live data may lack what the app has written there",
		Hint:     leftDataHint,
		Instance: "superseded data",
	}}
}

func findWrittenDatabases(ctx context.Context, dir appdir.Dir) []doctor.Problem {
	if dir.App == nil {
		return nil
	}
	written, err := dir.FindWritten(ctx, appdir.FolderOf(dir.App.Version), dir.SharedFiles(dir.Shared))
	switch {
	case len(written.Databases) > 0:
		return []doctor.Problem{{
			Problem:  fmt.Sprintf("the app %s has written %s outside its shared paths", dir.Name, written.DescribeDatabases()),
			Impact:   "other versions do not see that data, so the next deploy is refused",
			Hint:     dir.Advise(written, written.Databases) + "; then deploy",
			Instance: "written database",
		}}
	case err != nil:
		return []doctor.Problem{{
			Problem:  fmt.Sprintf("cannot look for the files that the app %s has written: %v", dir.Name, err),
			Hint:     "check the folder and its disk",
			Instance: "written files",
		}}
	}
	return nil
}

func findUnsharedData(ctx context.Context, dir appdir.Dir) []doctor.Problem {
	contents, _ := dir.Measure(ctx, appdir.UnsharedFolder) // The files that were found before an error still count.
	data := fmt.Sprintf("%.1f GB", float64(contents.Bytes)/1e9)
	if len(contents.Databases) > 0 {
		data = appdir.Written{Databases: contents.Databases}.DescribeDatabases()
	} else if contents.Bytes <= maxUnsharedBytes {
		return nil
	}
	return []doctor.Problem{{
		Problem: fmt.Sprintf("%s/%s/ holds %s, which the app %s has written but no longer uses",
			dir.Path, appdir.UnsharedFolder, data, dir.Name),
		Hint:     "copy the data that you need, and remove the rest; the daemon never deletes files there",
		Instance: "unshared",
	}}
}
