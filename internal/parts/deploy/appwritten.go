package deploy

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/supvisors/supvisors/internal/api/doctor"
	"github.com/supvisors/supvisors/internal/cluster/rollout"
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
	if q.ReusesVersion {
		found.Warnings = append(found.Warnings, asWarnings(abandoned, err)...)
		return nil
	}
	dropped, dropErr := s.FindDropped(ctx)
	used, _ := a.local.Supervisor.Loaded().App(dir.Name)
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
	for _, app := range a.local.Supervisor.Loaded().Apps {
		dir, err := a.openDir(app.Release)
		if err != nil {
			continue // Part.problems reports a missing path.
		}
		dir.App, dir.TemplateTargets = &app, a.targets(app.Name)
		for _, p := range slices.Concat(findWrittenDatabases(ctx, dir), findUnsharedData(ctx, dir)) {
			p.Severity, p.Check, p.Name, p.App = doctor.Warning, doctor.Data, app.Name, app.Name
			p.Instance += " of " + app.Name
			found = append(found, p)
		}
		dir.Close()
	}
	return found
}

func findWrittenDatabases(ctx context.Context, dir appdir.Dir) []doctor.Problem {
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
