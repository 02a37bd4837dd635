package deploy

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/supvisors/supvisors/internal/api/doctor"
	"github.com/supvisors/supvisors/internal/apps/appdir"
	"github.com/supvisors/supvisors/internal/apps/rollout"
	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/daemon/clusternode"
	"github.com/supvisors/supvisors/internal/lib/caller"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/supervisor"
)

// apps implements subjectKind for apps, which have the code of a release and the configuration of a set. Every node
// with fleet=true keeps the manifests. Only those that the app's nodes option admits also keep the code.
type apps struct {
	versionStore
	templateWriter
	local        *localNode
	accounts     accountCreator
	scheduler    clusternode.Scheduler
	data         DataKeeper
	observations observations
	// stopCommands, tryIngressPorts, expectApp and checkWildcard are the functions of Deps with these names.
	stopCommands    func(app string)
	tryIngressPorts func(context.Context) error
	expectApp       func(app, manifestSum string)
	checkWildcard   func(app, wildcard string) error
	// offeredManifests holds the manifests of uploads, as *files keys with their checksums.
	offeredManifests sync.Map
	// additions maps the name of an app to the appdir.Additions of its latest activation.
	additions sync.Map
	// resources caches a manifestResources for the name of each app.
	resources sync.Map
	// rereading names the app for which reread is running, or is nil.
	rereading atomic.Pointer[string]
}

func isTemplateOfApp(name string, t config.Template) bool { return t.App.Name == name }

func (a *apps) skipReason(name string) string { return fleetSkipReason(a.local.Config, "apps", name) }

func (a *apps) affects(name string) func(*process.Spec) bool {
	return func(spec *process.Spec) bool { return spec.App.Name == name }
}

func (a *apps) codePath(name string) string {
	app, _ := a.local.Supervisor.Loaded().App(name)
	return app.Path
}

func (a *apps) recoverDisk(name string) {
	failure := "the data of " + name + " is half moved: an interrupted move of its shared files cannot be finished"
	a.local.recordFailure(a.local.ctx, failure, a.finishInterruptedMove(name))
	a.repairOwners(name)
	a.versionStore.recoverDisk(name)
}

// groupsOf returns a predicate for the groups that an app has now, or has in cfg.
func (a *apps) groupsOf(name string, cfg *config.Config) func(group string) bool {
	active := config.Config{Groups: a.local.Supervisor.Active()}
	groups := append(active.AppGroups(name), cfg.AppGroups(name)...)
	return func(group string) bool { return slices.Contains(groups, group) }
}

func (a *apps) addStatus(_ caller.Caller, s *nodeStatus) {
	s.SetAside = a.local.asideApps().secretNames()
	for subject := range s.Inventories {
		if _, isHere := a.local.Supervisor.Loaded().App(subject.Name()); subject.Kind() == rollout.App && !isHere {
			s.Links[subject] = "" // The node uses no version.
		}
	}
}

func (a *apps) inspect(name string, v rollout.Version) diskDifference {
	if !a.isInstalled(name, v) || a.readPointer(name) != v.Number {
		return diskDifference{missing: "its configuration in " + a.path(name, "") + " is missing or was changed"}
	}
	if a.local.Supervisor.Loaded().LacksAccount(name) {
		return diskDifference{missing: "its account " + config.AccountOf(name).Name + " is missing"}
	}
	app, isHere := a.local.Supervisor.Loaded().App(name)
	if !isHere {
		return diskDifference{}
	}
	dir, err := a.openDir(app.Release)
	if err != nil {
		return diskDifference{missing: err.Error()}
	}
	defer dir.Close()
	// Unlike the programs of a release, those of an app need the version's folder wherever the link points.
	for _, folder := range []string{config.AppLogsFolder, appdir.FolderOf(v.Number)} {
		if !dir.Exists(folder) {
			return diskDifference{missing: dir.Path + "/" + folder + " is missing"}
		}
	}
	return a.inspectFolder(dir, v)
}

// loadProblems reports the installed apps whose files have errors on this node. inspect reports a missing account.
func (a *apps) loadProblems() (found []doctor.Problem) {
	cfg := a.local.Supervisor.Loaded()
	for _, b := range cfg.Broken {
		if b.App == "" || cfg.LacksAccount(b.App) {
			continue
		}
		found = append(found, doctor.Problem{
			Severity: doctor.Error,
			Check:    doctor.Changed,
			Problem:  "the app " + b.App + " cannot be loaded: " + b.Problems[0].String(),
			Impact:   "the daemon starts without the app",
			Hint:     "deploy a corrected version, or restore what the file needs on this node",
			Instance: "app " + b.App,
		})
	}
	return found
}

func (a *apps) prepare(ctx context.Context, t rollout.Task) error {
	name := t.Rollout.Subject.Name()
	for _, sum := range []string{t.Version.App.ManifestSum, t.Version.App.AdminSum} {
		if err := a.storeManifest(ctx, name, sum, t.Rollout.Source); err != nil {
			return err
		}
	}
	if err := a.authorizeVersion(ctx, t); err != nil {
		return err
	}
	// Remove the saved files of an earlier roll-out, whose end this node may have missed.
	if err := os.RemoveAll(a.backupFolder(name)); err != nil {
		return err
	}
	app, targets, isHere, err := a.readSectionAndTargets(t)
	if err != nil || !isHere {
		return err
	}
	if t.Action == rollout.Adopt {
		a.expectApp(name, t.Version.App.ManifestSum)
	}
	dir, err := a.createPath(&app, t)
	if err != nil {
		return err
	}
	defer dir.Close()
	if err := a.claimData(ctx, app, t); err != nil {
		return err
	}
	dir.TemplateTargets = targets
	if app.Prepare != "" && t.Action == rollout.Prepare && !a.isPrepared(dir, t.Inventory, t.Version) {
		a.takeSnapshot(ctx, app, t)
		defer a.warnOfEmptied(ctx, app, t)
	}
	return a.prepareFolder(ctx, dir, t)
}

func (a *apps) migrate(ctx context.Context, t rollout.Task) error {
	app, _, err := a.readSection(t)
	if err != nil {
		return err
	}
	if err := a.admitNewUser(&app, app.PrepareOnce); err != nil {
		return err
	}
	if err := a.scheduler.View().CheckDataNode(app.Name); err != nil && t.Rollout.WaivedGeneration == 0 {
		return fmt.Errorf("%s: %w", migrationOption, err)
	}
	run := func() error {
		return a.commands.runMigration(ctx, a.newCommand(app.Release, &app, migrationOption, app.PrepareOnce), t)
	}
	if app.PrepareOnce == "" || t.Rollout.DataNode == "" {
		return run()
	}
	a.takeSnapshot(ctx, app, t)
	if now := rolloutFor(a.rollouts.snapshot().Rollouts, t.Rollout.Subject); now.Phase == rollout.RollingBack {
		return errors.New("the deploy has ended before prepare_once began")
	}
	defer a.warnOfEmptied(ctx, app, t)
	return a.data.WatchMigration(ctx, &t.Rollout, run)
}

func (a *apps) runAfter(ctx context.Context, t rollout.Task) error {
	app, _, err := a.readSection(t)
	if err != nil {
		return err
	}
	defer a.warnOfEmptied(ctx, app, t)
	command := a.newCommand(app.Release, &app, afterOption, app.After)
	return a.commands.runCommand(ctx, command, t.Version)
}

func (a *apps) activate(t rollout.Task, trial *supervisor.Trial) error {
	name := t.Rollout.Subject.Name()
	before := a.local.Supervisor.Loaded()
	a.recordTargetSums(t)
	if t.Rollout.IsRemoval() && t.Version.Number == 0 {
		a.recordLastUse(name)
	}
	// Pause first, because the reread of the configuration already makes the daemon render the new templates.
	readers := trial.PauseReaders()
	defer readers.Resume()
	collectSharedFiles, watchErr := a.watchSharedFiles(t, trial)
	resume, err := a.switchShared(t, trial)
	defer resume()
	err = errors.Join(err, watchErr)
	if err != nil && t.Action == rollout.Rollback { // The failed version must not stay in use.
		a.local.Log.Warn("cannot link the shared files of an app's previous version", "app", name, "error", err)
		err = nil
	}
	if err == nil {
		err = a.switchTo(t, before)
	}
	if err != nil {
		a.outcomes.Delete(name)
		return err
	}
	if t.Version.Number == 0 {
		a.stopCommands(name)
		trial.EndRuns()
	}
	if err := a.transferPath(name, before); err != nil {
		if t.Action == rollout.Try && !t.Rollout.IsFinal {
			return err
		}
		// No rollback follows this task, so the node starts the programs despite the error.
		a.local.Log.Warn("cannot change the owner of an app's files", "app", name, "error", err)
	}
	err = a.applyLoaded(t, readers, before, a.groupsOf(name, a.local.Supervisor.Loaded()))
	if err == nil {
		collectSharedFiles()
	}
	if err == nil && t.Inventory.IsDisplaced() {
		return a.local.asideApps().setAside(a, name, t.Inventory.Displacement)
	}
	// After a repair or a partition, a folder may have new files under its old number, which no spec shows.
	if err == nil && t.Action == rollout.Adopt && t.Version.Number == t.Inventory.Committed.Number {
		trial.Restart(a.affects(name), false)
	}
	return err
}

// switchTo makes the daemon read the version of a task. After an error, the daemon reads the committed version.
func (a *apps) switchTo(t rollout.Task, before *config.Config) error {
	a.local.switching.Lock()
	defer a.local.switching.Unlock()
	name := t.Rollout.Subject.Name()
	err := a.install(name, t.Version)
	if err == nil && t.Action == rollout.Try && !t.Rollout.IsFinal {
		err = a.saveTargets(name, before)
	}
	if err == nil {
		err = a.reread(name)
	}
	if err == nil {
		err = a.updateLink(t)
	}
	if err != nil {
		err = errors.Join(err, a.install(name, t.Inventory.Committed))
		_ = a.reread(name) // A failure would repeat the first error.
	}
	return err
}

// reread reads the configuration again. Errors in other apps and groups do not count.
func (a *apps) reread(name string) error {
	a.rereading.Store(&name)
	defer a.rereading.Store(nil)
	if err := a.local.Supervisor.StageGroup(name); err != nil {
		return err
	}
	return a.local.Supervisor.Loaded().AppError(name)
}

func (a *apps) commit(t rollout.Task) error {
	switch {
	case t.Action != rollout.Commit:
		return a.lastTemplates(t.Rollout.Subject.Name()).err
	case t.Version.Number == 0: // An undeploy must not end before the files are gone, so it cannot wait for Prune.
		t.Inventory.Committed = t.Version
		_, err := a.prune(t)
		return err
	}
	a.data.SettleSnapshots(&t.Rollout)
	return a.releaseData(t)
}

func (a *apps) prune(t rollout.Task) ([]rollout.Version, error) {
	name, used := t.Rollout.Subject.Name(), t.Inventory.Committed
	retained := retainedVersions(t.Inventory, used.App.Keep)
	if err := errors.Join(a.releaseData(t), a.prunePath(t, retained)); err != nil {
		return retained, err
	}
	isHeld := slices.ContainsFunc(a.recordedHolders(name), func(h holder) bool { return h.DelaysRemoval })
	a.settleOwners(t, isHeld)
	if t.Rollout.IsRemoval() && used.Number == 0 && !isHeld {
		a.holders.Delete(name)
		a.additions.Delete(name)
		a.unavailable.Delete(name)
		a.formerSums.Delete(name)
		a.resources.Delete(name)
		a.outcomes.Delete(name)
		err := a.local.asideApps().removeVersions(a.local.ctx, &t.Rollout)
		return nil, errors.Join(os.RemoveAll(a.path(name, "")), err)
	}
	err := a.pruneManifests(name, append([]rollout.Version{used}, retained...), a.recordFailed(&t.Rollout))
	return retained, errors.Join(err, os.RemoveAll(a.backupFolder(name)))
}
