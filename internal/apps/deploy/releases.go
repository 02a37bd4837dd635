package deploy

import (
	"context"
	"fmt"
	"slices"

	"github.com/supvisors/supvisors/internal/apps/appdir"
	"github.com/supvisors/supvisors/internal/apps/rollout"
	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/daemon/clusternode"
	"github.com/supvisors/supvisors/internal/lib/safepath"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/supervisor"
)

// releasesFolder is the folder in the state folder that has a subfolder for each release.
const releasesFolder = "releases"

// releases implements subjectKind for the program releases that the deploy command rolls out.
type releases struct {
	versionStore
	scheduler clusternode.Scheduler
	// restartedBeforeUpgrade returns the processes that the previous binary has restarted for a trial.
	restartedBeforeUpgrade func(rollout.Task) map[process.Namespec]bool
}

func (r *releases) section(name string) (config.Release, bool) {
	all := r.local.Supervisor.Loaded().Releases
	if i := slices.IndexFunc(all, func(one config.Release) bool { return one.Name == name }); i >= 0 {
		return all[i], true
	}
	return config.Release{Name: name}, false
}

func (r *releases) skipReason(name string) string {
	if _, ok := r.section(name); !ok {
		return "it has no section [release:" + name + "]"
	}
	return ""
}

func (r *releases) codePath(name string) string {
	section, _ := r.section(name)
	return section.Path
}

// findUsage returns the zero value, because a release moves no data between its versions.
func (r *releases) findUsage(appdir.Dir) appdir.Usage { return appdir.Usage{} }

// observeBuild does nothing, because only the folders of a release's versions are guarded.
func (r *releases) observeBuild(context.Context, appdir.Dir) (end func()) { return func() {} }

func (r *releases) open(name string) (appdir.Dir, error) {
	section, _ := r.section(name)
	dir, err := r.openDir(section)
	if err != nil && safepath.AsRefused(err) == nil {
		err = fmt.Errorf("%w; create the folder", err)
	}
	return dir, err
}

func (r *releases) preflight(_ context.Context, q preflightRequest) (found preflightResult) {
	name := q.Subject.Name()
	dir, err := r.open(name)
	if err == nil {
		defer dir.Close()
		_, err = dir.Current()
	}
	found.Warnings = append(r.describeUnmatched(name), r.describeDoubtfulShared(name)...)
	found.AbsentShared = r.findAbsentShared(dir.Release)
	found.HasAfter = dir.After != ""
	found.PrepareTimeout = dir.PrepareTimeout
	found.Migrates = dir.PrepareOnce != ""
	switch {
	case err != nil:
		found.Errors = []string{err.Error()}
	case !q.ReusesVersion:
		found.MinNumber = dir.HighestNumber() + 1
	case q.Version.Number == 0 && r.records(name).OriginalLink() == "":
		found.Errors = []string{"there is no release before this one"}
	case q.Version.Number > 0:
		found.LacksFolder = !r.isPrepared(dir, r.rollouts.snapshot().Inventories[q.Subject], q.Version)
		found.LacksArchive = !r.hasArchive(name, q.Version)
	}
	return found
}

func (r *releases) prepare(ctx context.Context, t rollout.Task) error {
	dir, err := r.open(t.Rollout.Subject.Name())
	if err != nil {
		return err
	}
	defer dir.Close()
	return r.prepareFolder(ctx, dir, t)
}

func (r *releases) guardLinks(t rollout.Task) appdir.LinkGuard {
	dir, err := r.open(t.Rollout.Subject.Name())
	if err != nil {
		return appdir.LinkGuard{} // The activation reports the error.
	}
	return dir.GuardLinks(t.Version.Number)
}

func (r *releases) activate(t rollout.Task, trial *supervisor.Trial) error {
	name := t.Rollout.Subject.Name()
	dir, err := r.open(name)
	if err != nil {
		return err
	}
	defer dir.Close()
	hasMoved, err := r.linkVersion(dir, t)
	first := isFirstVersion(t)
	// changed holds the processes that the previous binary already restarted before an in-place upgrade.
	var changed map[process.Namespec]bool
	if !hasMoved {
		changed = r.restartedBeforeUpgrade(t)
	}
	// A rollback needs no restart if the trial failed before it switched the symlink.
	needsRestart := hasMoved || t.Action != rollout.Rollback || t.Inventory.Unsure
	if err == nil && needsRestart {
		trial.Restart(func(spec *process.Spec) bool { return dir.Restarts(spec) && !changed[spec.Namespec()] }, first)
	}
	return err
}

func (r *releases) migrate(ctx context.Context, t rollout.Task) error {
	section, _ := r.section(t.Rollout.Subject.Name())
	return r.commands.runMigration(ctx, r.newCommand(section, nil, migrationOption, section.PrepareOnce), t)
}

func (r *releases) runAfter(ctx context.Context, t rollout.Task) error {
	section, _ := r.section(t.Rollout.Subject.Name())
	return r.commands.runCommand(ctx, r.newCommand(section, nil, afterOption, section.After), t.Version)
}

func (r *releases) commit(rollout.Task) error { return nil }

func (r *releases) prune(t rollout.Task) (retained []rollout.Version, err error) {
	name := t.Rollout.Subject.Name()
	dir, err := r.open(name)
	if err != nil {
		// Clear the delay flags, or every tick would request this task again.
		r.saveHolders(name, withoutDelays(r.recordedHolders(name)))
		return t.Inventory.Retained, err
	}
	defer dir.Close()
	retained = retainedVersions(t.Inventory, dir.Keep)
	return retained, r.pruneFolders(dir, t, retained)
}

// targets returns nil, because a release has no templates.
func (r *releases) targets(string) []string { return nil }

func (r *releases) writtenTargets(string) []string { return nil }

func (r *releases) checkTemplates(context.Context, string) error { return nil }
