package deploy

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"path/filepath"
	"slices"

	"github.com/supvisors/supvisors/internal/api/doctor"
	"github.com/supvisors/supvisors/internal/apps/appdata/survey"
	"github.com/supvisors/supvisors/internal/apps/appdir"
	"github.com/supvisors/supvisors/internal/apps/archive"
	"github.com/supvisors/supvisors/internal/apps/rollout"
	"github.com/supvisors/supvisors/internal/config"
)

// This file refuses or reports the loss of the files that an app has written.

// maxUnsharedBytes is the size above which the doctor command names an app's appdir.UnsharedFolder.
const maxUnsharedBytes = 1e9

// Survey lists the files that an app has written on this node, as far as they can matter to a command.
func (p *Part) Survey(ctx context.Context, name string, c survey.Command) (survey.Survey, error) {
	return p.apps.survey(ctx, name, c)
}

func (a *apps) survey(ctx context.Context, name string, c survey.Command) (found survey.Survey, err error) {
	if app, isHere := a.local.Supervisor.Loaded().App(name); isHere {
		err = a.inPathOf(&app, func(dir appdir.Dir) (err error) {
			found, err = a.newSwitch(dir, 0).Survey(ctx, c)
			return err
		})
	}
	found.Node = a.local.NodeName
	return found, err
}

// guardSwitch returns the refusals and the warnings about the files that a version would not get.
func (a *apps) guardSwitch(
	ctx context.Context, dir appdir.Dir, to int, c survey.Command,
) (refusals []survey.Message, warnings []string, err error) {
	s := a.newSwitch(dir, to)
	if a.rollouts.snapshot().Inventories[a.subject(dir.Name)].Committed.Number == 0 {
		s.RecallLastUse(a.data.ListIdleStateDirectories(dir.Name))
	}
	found, err := s.Survey(ctx, c)
	if p := a.scheduler.View().DataPlacement(dir.Name); p.IsSticky() && p.Node != a.local.NodeName {
		// The app does not use this node's data, which a move or a version has left.
		found.Findings = slices.DeleteFunc(found.Findings, func(f survey.Finding) bool { return f.Place == survey.InData })
	}
	refusals = found.Explain(c, survey.Refuse)
	for _, m := range found.Explain(c, survey.Warn) {
		if m.Place == survey.InVersion && dir.App != nil && len(refusals) == 0 && !found.GuardsDeploys {
			m.Remedy += ". Once another version is in use, you must also copy these files to " +
				filepath.Join(dir.Path, config.AppSharedFolder)
		}
		warnings = append(warnings, m.String())
	}
	if err != nil && c == survey.Rollback {
		return nil, append(warnings, err.Error()), nil
	}
	return refusals, warnings, err
}

// recordLastUse records where an app has data, so that guardSwitch can protect the data after an undeploy. It only logs
// errors, because a full disk must not prevent the undeploy.
func (a *apps) recordLastUse(name string) {
	app, isHere := a.local.Supervisor.Loaded().App(name)
	if !isHere {
		return
	}
	err := a.inPathOf(&app, func(dir appdir.Dir) error { return a.newSwitch(dir, 0).RecordLastUse(a.local.ctx) })
	if err != nil {
		a.local.Log.Warn("cannot record where an undeployed app has its data", "app", name, "error", err)
	}
}

// planWritten adds the refusals and the warnings for a deploy or a rollback.
func (a *apps) planWritten(ctx context.Context, dir appdir.Dir, q preflightRequest, found *preflightResult) error {
	command := survey.Deploy
	if q.ReusesVersion {
		command = survey.Rollback
	}
	refusals, warnings, err := a.guardSwitch(ctx, dir, q.Version.Number, command)
	for _, m := range refusals {
		found.Errors = append(found.Errors, m.String())
		if m.Place == survey.InVersion {
			found.Written.Errors = append(found.Written.Errors, m.String())
		}
	}
	if len(found.Written.Errors) > 0 {
		found.Written.Files = a.newSwitch(dir, q.Version.Number).SumWritten(ctx)
	}
	found.Warnings = append(found.Warnings, warnings...)
	return err
}

// writtenPreflight describes the written files in the running versions that refuse a deploy. A node has no archive yet
// during its check, so the node that has received the upload compares them.
type writtenPreflight struct {
	// Errors repeats the entries of preflightResult.Errors that are about these files.
	Errors []string `json:"errors,omitempty"`
	// Files is empty if the files cannot be compared.
	Files []appdir.FileSum `json:"files,omitempty"`
}

// excuseUploaded removes the errors about written files if an upload has all these files with the same content. uploaded
// may be nil.
func (r *preflightResult) excuseUploaded(uploaded func() archive.Index) {
	isMissing := func(f appdir.FileSum) bool { return !uploaded().HasContent(f.Name, f.Sum) }
	if uploaded != nil && len(r.Written.Files) > 0 && !slices.ContainsFunc(r.Written.Files, isMissing) {
		r.Errors = slices.DeleteFunc(r.Errors, func(text string) bool { return slices.Contains(r.Written.Errors, text) })
	}
}

// planDeparture warns about the written files of an app that leaves this node.
func (a *apps) planDeparture(ctx context.Context, name string, found *preflightResult) {
	err := a.inRecordedPath(name, func(dir appdir.Dir) error {
		_, warnings, err := a.guardSwitch(ctx, dir, 0, survey.Rollback)
		found.Warnings = append(found.Warnings, warnings...)
		return err
	})
	if err != nil {
		found.Warnings = append(found.Warnings, err.Error())
	}
}

// checkWritten runs just before a node switches versions. It fails a deploy for a file that the app has written since the
// preflight check. A catch-up and the rollback of a failed deploy have had no such check, so they get warnings.
func (a *apps) checkWritten(dir appdir.Dir, t rollout.Task) error {
	switch {
	case t.Action != rollout.Try:
		_, warnings, err := a.guardSwitch(a.local.ctx, dir, t.Version.Number, survey.Rollback)
		for _, text := range warnings {
			dir.Report("warning: " + text)
		}
		return err
	case t.Rollout.ReusesVersion:
		return nil
	}
	refusals, _, err := a.guardSwitch(a.local.ctx, dir, t.Version.Number, survey.Deploy)
	if len(refusals) > 0 {
		return errors.New(refusals[0].String())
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
			for _, p := range slices.Concat(a.findFilesAtRisk(ctx, dir), findLeftFiles(ctx, dir, inventories[subject]),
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

// findLeftFiles names the written files in the versions that the node keeps, but does not use, if the version in use
// lacks them. Other files than databases count only if a deploy that guards them has left them behind, as when a job
// of the replaced version goes on writing.
func findLeftFiles(ctx context.Context, dir appdir.Dir, h rollout.Inventory) (found []doctor.Problem) {
	used := cmp.Or(dir.App, &config.App{})
	for _, v := range h.Retained {
		if v.Number == used.Version || !dir.IsComplete(v.Number) {
			continue
		}
		// The version may be removed meanwhile. The files that were found before an error still count.
		written, _ := switchFromReplaced(dir, v.Number, used.Version).Survey(ctx, survey.Replaced)
		if !used.FollowsDataRules || v.Number > used.Version {
			written.GuardsDeploys, written.GuardsAllFiles = false, false
		}
		if left := written.Select(survey.Replaced, survey.Refuse); len(left) > 0 {
			found = append(found, doctor.Problem{
				Problem: fmt.Sprintf("the node has %s, which the app %s has written but no longer uses",
					survey.Describe(left), dir.Name),
				Impact:   "the version in use does not see that data",
				Hint:     leftDataHint,
				Instance: "database in " + appdir.FolderOf(v.Number),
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
	written, _ := a.newSwitch(dir, 0).Survey(ctx, survey.Failover) // The files found before an error still count.
	paths := survey.Paths(written.Findings, survey.WrittenSQLite)
	if len(paths) == 0 {
		return nil
	}
	hint := leftDataHint
	if dir.App != nil {
		hint += "; to return to that data instead, " + survey.AdviseReturn(dir.Name, a.local.NodeName)
	}
	return []doctor.Problem{{
		Problem: fmt.Sprintf("the app %s has left %s behind, and uses its data on %s",
			dir.Name, survey.DescribeDatabases(paths), node),
		Impact:   "the live data may lack what the app has written there",
		Hint:     hint,
		Instance: "superseded data",
	}}
}

// findFilesAtRisk names the written files for which a command would be refused.
func (a *apps) findFilesAtRisk(ctx context.Context, dir appdir.Dir) (found []doctor.Problem) {
	if dir.App == nil {
		return nil
	}
	written, err := a.newSwitch(dir, 0).Survey(ctx, survey.Doctor)
	for _, m := range written.Explain(survey.Doctor, survey.Warn) {
		p := doctor.Problem{
			Problem:  m.Problem,
			Impact:   "saves and copies lack that data, so moving the app is refused",
			Hint:     m.Remedy,
			Instance: "written files in " + string(m.Place),
		}
		if m.Place == survey.InVersion {
			p.Impact = "other versions do not see that data, so the next deploy is refused"
			p.Hint += "; then deploy"
			p.Instance = "written database"
		}
		if m.Place == survey.InHome && a.isKeptHereByFiles(dir.Name) {
			p.Impact += "; it also makes the app sticky, so the app waits for this node instead of failing over"
		}
		found = append(found, p)
	}
	if paths := survey.Paths(written.RunFiles, survey.WrittenSQLite); len(paths) > 0 && a.runsOnlyElsewhere(dir.Name) {
		found = append(found, doctor.Problem{
			Problem: fmt.Sprintf("the app %s runs on another node without %s (%s)",
				dir.Name, survey.DescribeDatabases(paths), survey.RunFilesNote),
			Impact:   "the app may lack what it has written there",
			Hint:     leftDataHint,
			Instance: "databases of run",
		})
	}
	if err != nil && len(found) == 0 {
		found = append(found, doctor.Problem{
			Problem: err.Error(), Hint: "check the folder and its disk", Instance: "written files",
		})
	}
	return found
}

// runsOnlyElsewhere reports whether the services of an app have replicas on other nodes, and none on this one.
func (a *apps) runsOnlyElsewhere(app string) bool {
	holders := listServiceHolders(a.scheduler.View().ProgramsOf(app)...)
	return len(holders) > 0 && !slices.Contains(holders, a.local.NodeName)
}

func (a *apps) isKeptHereByFiles(app string) bool {
	v := a.scheduler.View()
	return v.DataPlacement(app).Node == a.local.NodeName && v.DataCause(app).IsKnown()
}

// unsharedProblems names the written files that the removed versions of releases have left.
func (r *releases) unsharedProblems(ctx context.Context) (found []doctor.Problem) {
	for _, section := range r.local.Supervisor.Loaded().Releases {
		dir, err := r.openDir(section)
		if err != nil { // The configuration's own warning names a missing folder.
			continue
		}
		for _, p := range findUnsharedData(ctx, dir) {
			p.Severity, p.Check = doctor.Warning, doctor.Data
			p.Instance += " of " + section.Name
			found = append(found, p)
		}
		dir.Close()
	}
	return found
}

func findUnsharedData(ctx context.Context, dir appdir.Dir) []doctor.Problem {
	contents, _ := dir.Measure(ctx, appdir.UnsharedFolder) // The files that were found before an error still count.
	data := fmt.Sprintf("%.1f GB", float64(contents.Bytes)/1e9)
	if len(contents.Databases) > 0 {
		data = survey.DescribeDatabases(contents.Databases)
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
