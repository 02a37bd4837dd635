package deploy

import (
	"context"
	"slices"

	"github.com/supvisors/supvisors/internal/cluster/rollout"
	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/supervisor"
)

// releases implements subjectKind for the program releases that the deploy command rolls out.
type releases struct{ versionStore }

func (r *releases) section(name string) (config.Release, bool) {
	all := r.deps.Supervisor.Loaded().Releases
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

func (r *releases) open(name string) (releaseDir, error) {
	section, _ := r.section(name)
	return openReleaseDir(section)
}

func (r *releases) preflight(_ context.Context, q preflightRequest) (found preflightResult) {
	name := q.Subject.Name()
	dir, err := r.open(name)
	if err == nil {
		defer dir.Close()
		_, err = dir.current()
	}
	found.Warnings = r.describeUnmatched(name)
	found.HasAfter = dir.After != ""
	found.PrepareTimeout = dir.PrepareTimeout
	found.Migrates = new(dir.PrepareOnce != "")
	switch {
	case err != nil:
		found.Errors = []string{err.Error()}
	case !q.ReusesVersion:
		found.MinNumber = dir.highestNumber() + 1
	case q.Version.Number == 0 && r.originalLink(name) == "":
		found.Errors = []string{"there is no release before this one"}
	case q.Version.Number > 0:
		found.LacksFolder = !r.isPrepared(dir, r.snapshot().Inventories[q.Subject], q.Version)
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
	if origin, isResumed := r.interruptedOrigin(t); isResumed && !hasMoved {
		changed = r.changedSince(origin)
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
	return r.runMigration(ctx, versionCommand{section: section, option: migrationOption, line: section.PrepareOnce}, t)
}

func (r *releases) runAfter(ctx context.Context, t rollout.Task) error {
	section, _ := r.section(t.Rollout.Subject.Name())
	return r.runCommand(ctx, versionCommand{section: section, option: afterOption, line: section.After}, t.Version)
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
