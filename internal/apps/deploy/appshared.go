package deploy

import (
	"path"

	"github.com/supvisors/supvisors/internal/apps/appdir"
	"github.com/supvisors/supvisors/internal/apps/rollout"
	"github.com/supvisors/supvisors/internal/supervisor"
	"github.com/supvisors/supvisors/internal/supervisor/sandbox"
)

// This file connects the roll-out of an app to package appdir, which moves the app's shared data.

// findUsage describes how this node runs an app.
func (a *apps) findUsage(dir appdir.Dir) appdir.Usage {
	used, isHere := a.local.Supervisor.Loaded().App(dir.Name)
	usage := appdir.Usage{Shared: used.Shared, StateParent: sandbox.StateParent(a.local.State.Path(""))}
	if isHere {
		usage.App = &used
		usage.ListCommands = a.observations.watch(dir.Name)
		usage.ListPIDs = func() []int { return a.local.Supervisor.ListProgramPIDs(dir.Name) }
	}
	hasVersion := a.rollouts.snapshot().Inventories[a.subject(dir.Name)].Committed.Number > 0
	if folder := dir.CurrentFolder(); hasVersion && path.Dir(folder) == appdir.VersionsFolder {
		usage.Folder = folder
	}
	var restarts []bool
	for _, p := range a.local.Supervisor.Processes() {
		if p.Spec.App.Name != dir.Name || p.Info.PID == 0 {
			continue
		}
		usage.Running = append(usage.Running, appdir.FolderOf(p.Spec.App.Version))
		if p.Spec.Schedule == "" {
			restarts = append(restarts, p.Spec.App.SectionSum == "")
		}
	}
	usage.RestartsSingleProcess = len(restarts) == 1 && restarts[0]
	return usage
}

func (a *apps) newSwitch(dir appdir.Dir, to int) appdir.Switch {
	dir.TemplateTargets = a.targets(dir.Name)
	return appdir.Switch{Dir: dir, From: a.findUsage(dir), To: to}
}

// planShared warns about the live data that a version would move, and fails if that data cannot move.
func (a *apps) planShared(dir appdir.Dir, number int, found *preflightResult) error {
	forecast, err := a.newSwitch(dir, number).Plan(a.local.ctx)
	found.Replicas.MovesFiles = forecast.StopsApp
	found.FilledShared = forecast.Filled
	found.Warnings = append(found.Warnings, forecast.Warnings...)
	return err
}

// finishInterruptedMove completes the move of an app's data that a crash has interrupted, if there is one.
func (a *apps) finishInterruptedMove(name string) error {
	if !a.records(name).HasUnfinishedMove() {
		return nil
	}
	return a.inRecordedPath(name, func(dir appdir.Dir) error {
		if app, isHere := a.local.Config.App(name); isHere {
			dir.UID, dir.GID = app.UID, app.GID
		}
		return dir.FinishMove()
	})
}

func (a *apps) guardLinks(t rollout.Task) appdir.LinkGuard {
	app, _, err := a.readSection(t)
	if err != nil || len(app.Shared) == 0 {
		return appdir.LinkGuard{} // The activation reports errors.
	}
	dir, err := a.openDir(app.Release)
	if err != nil {
		return appdir.LinkGuard{}
	}
	dir.App = &app
	return dir.GuardLinks(t.Version.Number)
}

// switchShared gives the version of a task the app's data, just before the node switches to that version. It may stop
// the app. The caller must call resume after it has updated the programs, and after an error.
func (a *apps) switchShared(t rollout.Task, trial *supervisor.Trial) (resume func(), err error) {
	resume = func() {}
	name := t.Rollout.Subject.Name()
	if err := a.finishInterruptedMove(name); err != nil || t.Version.Number == 0 {
		return resume, err
	}
	app, isHere, err := a.readSection(t)
	if err != nil || !isHere {
		return resume, err
	}
	dir, err := a.openDir(app.Release)
	if err != nil {
		return resume, err
	}
	defer dir.Close()
	if !dir.IsComplete(t.Version.Number) {
		return resume, nil // The switch reports that.
	}
	dir.Report = a.reportTo(trial, name)
	dir.App = &app
	if err := a.checkWritten(dir, t); err != nil {
		return resume, err
	}
	isStopped := false
	activation := appdir.Activation{
		Switch:        a.newSwitch(dir, t.Version.Number),
		ReusesVersion: t.Rollout.ReusesVersion,
		UndoesFailure: t.Action == rollout.Rollback,
		HasSpare:      len(t.Rollout.SparesOn(a.local.NodeName)) > 0,
		WhileStopped: func(change func() error) (err error) {
			if isStopped {
				return change()
			}
			isStopped = true
			resume, err = trial.WhileStopped(a.affects(name), func() error {
				if t.Action == rollout.Rollback {
					a.local.setAsideUnlinked(t.Rollout.Subject)
				}
				return change()
			})
			return err
		},
	}
	additions, _ := a.additions.Load(name)
	activation.Additions, _ = additions.(appdir.Additions)
	err = activation.Run(a.local.ctx)
	a.additions.Store(name, activation.Additions)
	return resume, err
}

// reportTo returns a function that adds a line about an app to the history and to the notes of a trial.
func (a *apps) reportTo(trial *supervisor.Trial, name string) func(text string) {
	return func(text string) {
		a.local.recordResult(a.local.ctx, name+": "+text, "", nil)
		trial.AddNote(text)
	}
}

// watchSharedFiles protects the shared files that the version in use saves while a task replaces it, or later. The
// caller must call collect after it has updated the programs.
func (a *apps) watchSharedFiles(t rollout.Task, trial *supervisor.Trial) (collect func(), err error) {
	name := t.Rollout.Subject.Name()
	used, _ := a.local.Supervisor.Loaded().App(name)
	if len(used.Shared) == 0 {
		return func() {}, nil
	}
	var kept []string
	for _, v := range t.Inventory.Retained {
		kept = append(kept, appdir.FolderOf(v.Number))
	}
	var s appdir.Switch
	err = a.inRecordedPath(name, func(dir appdir.Dir) error {
		s = a.newSwitch(dir, t.Version.Number)
		return s.Watch(a.local.ctx, kept)
	})
	return func() {
		if t.Action == rollout.Rollback {
			a.local.setAsideUnlinked(t.Rollout.Subject)
		}
		report := a.reportTo(trial, name)
		err := a.inRecordedPath(name, func(dir appdir.Dir) error {
			s.Dir = dir
			s.Dir.Release, s.Dir.Report = used.Release, report
			_, isHere := a.local.Supervisor.Loaded().App(name)
			return s.Collect(a.local.ctx, isHere)
		})
		if err != nil { // The removal of the version sets the copies aside.
			report("warning: " + err.Error())
		}
	}, err
}
