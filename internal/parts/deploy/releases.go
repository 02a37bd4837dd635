package deploy

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"

	"github.com/supvisors/supvisors/internal/cluster/rollout"
	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/parts/deploy/archive"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/state/disk"
	"github.com/supvisors/supvisors/internal/supervisor"
)

// The state folder stores the archive of each release as releases/NAME/NUMBER.archive, for nodes that catch up
// later. That file also marks the release folder with this number as created by the daemon. originalLinkFile
// stores the target that the "current" symlink had before the first release.
const archiveSuffix, originalLinkFile = ".archive", "older-link"

// releases implements subjectKind for the program releases that the deploy command rolls out.
type releases struct {
	*driver
	// offered holds the clients' uploads, as *upload keys, until all nodes have fetched them.
	offered sync.Map
	output  liveOutput

	// migrations is held for reading while prepare_once runs.
	migrations sync.RWMutex
	// holders maps the name of a release to a []holder. A stored slice is never modified.
	holders sync.Map
}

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

// path returns the path of a file in the state folder of the named release.
func (r *releases) path(name, file string) string {
	return r.deps.State.Path(filepath.Join(releasesFolder, name, file))
}

func (r *releases) archivePath(name string, number int) string {
	return r.path(name, strconv.Itoa(number)+archiveSuffix)
}

func (r *releases) preflight(_ context.Context, q preflightRequest) (found preflightResult) {
	name := q.Subject.Name()
	dir, err := r.open(name)
	if err == nil {
		defer dir.Close()
		_, err = dir.current()
	}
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

func (r *releases) originalLink(name string) string {
	// A missing file means that no symlink existed before the first release.
	target, _ := os.ReadFile(r.path(name, originalLinkFile))
	return string(target)
}

func (r *releases) openContent(name, sum string) (io.ReadCloser, error) {
	for key := range r.offered.Range {
		if u := key.(*upload); u.sum == sum {
			return io.NopCloser(io.NewSectionReader(u.file, 0, u.size)), nil
		}
	}
	h := r.snapshot().Inventories[rollout.NewSubject(rollout.Release, name)]
	for _, v := range append([]rollout.Version{h.InUse()}, h.Retained...) {
		if v.Sum == sum {
			return os.Open(r.archivePath(name, v.Number))
		}
	}
	return nil, fs.ErrNotExist
}

func (r *releases) prepare(ctx context.Context, t rollout.Task) error {
	name, v := t.Rollout.Subject.Name(), t.Version
	dir, err := r.open(name)
	if err != nil {
		return err
	}
	defer dir.Close()
	switch {
	case r.isPrepared(dir, t.Inventory, v):
		return nil
	// This is a rollback to a release that the node lacks, so no Prepare task has checked the permissions of
	// its author.
	case t.Action == rollout.Try:
		if err := r.authorizeTask(rollout.Task{Action: rollout.Prepare, Version: v, Rollout: t.Rollout}); err != nil {
			return err
		}
	case t.Action == rollout.Adopt:
	case v.Number == t.Inventory.Committed.Number ||
		dir.has(v.Number) && !slices.Contains(r.ownedNumbers(name, t.Inventory), v.Number):
		return fmt.Errorf("%s/%s has other files: deploy the archive again, which gives it a new number", dir.Path,
			folderOf(v.Number))
	}
	return r.buildFolder(ctx, dir, t)
}

func (r *releases) activate(t rollout.Task, trial *supervisor.Trial) error {
	name := t.Rollout.Subject.Name()
	dir, err := r.open(name)
	if err != nil {
		return err
	}
	defer dir.Close()
	before, err := dir.current()
	if err != nil {
		return err
	}
	first := t.Inventory.Committed.Number == 0 && t.Action != rollout.Rollback
	target := folderOf(t.Version.Number)
	switch {
	case t.Version.Number == 0:
		target = r.originalLink(name)
	case !r.hasFolder(dir, t.Version.Number):
		return fmt.Errorf("%s/%s is missing", dir.Path, target)
	// If the trial is repeated, the symlink already points to target and must not be saved as the original.
	case first && before != target:
		err = disk.Replace(r.path(name, originalLinkFile), []byte(before), 0o600)
	}
	if err == nil {
		err = r.switchLink(dir, before, target)
	}
	// changed holds the processes that the previous binary already restarted before an in-place upgrade.
	var changed map[process.Namespec]bool
	if origin, isResumed := r.interruptedOrigin(t); isResumed && before == target {
		changed = r.changedSince(origin)
	}
	// A rollback needs no restart if the trial failed before it switched the symlink.
	needsRestart := before != target || t.Action != rollout.Rollback || t.Inventory.Unsure
	if err == nil && needsRestart {
		trial.Restart(func(spec *process.Spec) bool { return dir.Restarts(spec) && !changed[spec.Namespec()] }, first)
	}
	return err
}

// switchLink points the "current" symlink to a new target, and records which processes still run from the old
// target.
func (r *releases) switchLink(dir releaseDir, before, target string) error {
	if before == "" || before == target {
		return dir.setLink(target)
	}
	holders := r.withNewHolders(dir, dir.resolve(before))
	defer r.saveHolders(dir.Release.Name, holders)
	return dir.setLink(target)
}

func (r *releases) commit(rollout.Task) error { return nil }

// ownedNumbers returns the numbers of the release folders that this daemon created.
func (r *releases) ownedNumbers(name string, h rollout.Inventory) (numbers []int) {
	for _, v := range h.Retained {
		numbers = append(numbers, v.Number)
	}
	entries, _ := os.ReadDir(r.path(name, "")) // The folder may not exist yet.
	for _, e := range entries {
		stem := strings.TrimSuffix(strings.TrimSuffix(e.Name(), archiveSuffix), incompleteSuffix)
		if number, err := strconv.Atoi(stem); err == nil {
			numbers = append(numbers, number)
		}
	}
	return numbers
}

func (r *releases) remove(dir releaseDir, number int) error {
	if err := dir.remove(number); err != nil {
		return err
	}
	name := dir.Release.Name
	return errors.Join(disk.Remove(r.archivePath(name, number)), disk.Remove(r.incompletePath(name, number)))
}

func (r *releases) prune(t rollout.Task) (retained []rollout.Version, err error) {
	name := t.Rollout.Subject.Name()
	used := t.Inventory.Committed
	dir, err := r.open(name)
	if err != nil {
		// Clear the delay flags, or every tick would request this task again.
		r.saveHolders(name, withoutDelays(r.recordedHolders(name)))
		return t.Inventory.Retained, err
	}
	defer dir.Close()
	others := 0
	for _, v := range slices.Backward(t.Inventory.Retained) {
		if v.Number != used.Number && v.Number != used.Replaces {
			others++
			if others > dir.Keep {
				continue
			}
		}
		retained = slices.Insert(retained, 0, v)
	}
	unwanted := dir.replacedFolders()
	for _, number := range r.ownedNumbers(name, t.Inventory) {
		if !slices.ContainsFunc(retained, func(v rollout.Version) bool { return v.Number == number }) &&
			number != used.Number {
			unwanted = append(unwanted, folderOf(number))
		}
	}
	found := r.findHolders(dir)
	if isRolledBack := !t.Rollout.ReusesVersion && !t.Rollout.Complete().Is(t.Rollout.To); isRolledBack {
		// Orphans of a rolled-back release may never exit, so only the recorded processes may keep its folder
		// from being removed.
		folder := folderOf(t.Rollout.To.Number)
		recorded := r.recordedHolders(name)
		found[folder] = slices.DeleteFunc(found[folder], func(h holder) bool {
			return !slices.ContainsFunc(recorded, h.isSameProcess)
		})
	}
	return retained, r.removeUnused(dir, unwanted, found)
}

// removeUnused removes each of the folders unless the current or the original symlink refers to it, or found
// lists a process that uses it.
func (r *releases) removeUnused(dir releaseDir, folders []string, found map[string][]holder) (err error) {
	name := dir.Release.Name
	holders := withoutDelays(slices.DeleteFunc(r.recordedHolders(name), holder.hasEnded))
	for _, folder := range slices.Compact(slices.Sorted(slices.Values(folders))) {
		switch number := numberOfFolder(folder); {
		case r.isLinked(dir, folder):
		case len(found[folder]) > 0:
			holders = slices.DeleteFunc(holders, func(h holder) bool { return h.Folder == folder })
			for _, h := range found[folder] {
				h.DelaysRemoval = true
				holders = append(holders, h)
			}
		case number > 0:
			err = errors.Join(err, r.remove(dir, number))
		default:
			err = errors.Join(err, archive.Remove(dir.Root, folder))
		}
	}
	r.saveHolders(name, holders)
	return err
}

// targets returns nil, because a release has no templates.
func (r *releases) targets(string) []string { return nil }

func (r *releases) writtenTargets(string) []string { return nil }

func (r *releases) checkTemplates(context.Context, string) error { return nil }
