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

// The state folder has the archive of each release in releases/NAME/NUMBER.archive, for nodes that come later. The file also marks the folder of that number
// as the daemon's own. olderFile has the target that the link had before the first release.
const archiveEnding, olderFile = ".archive", "older-link"

// releases is the kind of deploy.
type releases struct {
	*driver
	offered sync.Map // the keys are *upload: the archives of clients, until all nodes have them
	output  liveOutput

	// migrations is held for reading while prepare_once runs.
	migrations sync.RWMutex
	// holders maps the name of a release to a []holder that never changes.
	holders sync.Map
}

func (r *releases) section(name string) (config.Release, bool) {
	all := r.base.Supervisor.Loaded().Releases
	if i := slices.IndexFunc(all, func(one config.Release) bool { return one.Name == name }); i >= 0 {
		return all[i], true
	}
	return config.Release{Name: name}, false
}

func (r *releases) refusal(name string) string {
	if _, ok := r.section(name); !ok {
		return "it has no section [release:" + name + "]"
	}
	return ""
}

func (r *releases) open(name string) (releaseDir, error) {
	section, _ := r.section(name)
	return openReleaseDir(section)
}

// path returns a file in the state of a release.
func (r *releases) path(name, file string) string {
	return r.base.State.Path(filepath.Join(releasesFolder, name, file))
}

func (r *releases) archivePath(name string, number int) string {
	return r.path(name, strconv.Itoa(number)+archiveEnding)
}

func (r *releases) survey(_ context.Context, q question) (found survey) {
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
	case !q.Again:
		found.Least = dir.greatest() + 1
	case q.Version.Number == 0 && r.olderLink(name) == "":
		found.Errors = []string{"there is no release before this one"}
	case q.Version.Number > 0:
		found.LacksFolder = !r.isPrepared(dir, r.snapshot().Holdings[q.Subject], q.Version)
		found.LacksArchive = !r.hasArchive(name, q.Version)
	}
	return found
}

func (r *releases) olderLink(name string) string {
	target, _ := os.ReadFile(r.path(name, olderFile)) // without the file there was none
	return string(target)
}

func (r *releases) content(name, sum string) (io.ReadCloser, error) {
	for key := range r.offered.Range {
		if u := key.(*upload); u.sum == sum {
			return io.NopCloser(io.NewSectionReader(u.file, 0, u.size)), nil
		}
	}
	h := r.snapshot().Holdings[rollout.Of(rollout.Release, name)]
	for _, v := range append([]rollout.Version{h.InUse()}, h.Kept...) {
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
	case r.isPrepared(dir, t.Holding, v):
		return nil
	case t.Action == rollout.Try: // The node lacks an earlier release, and has not yet checked its author.
		if err := r.authorizeTask(rollout.Task{Action: rollout.Prepare, Version: v, Rollout: t.Rollout}); err != nil {
			return err
		}
	case t.Action == rollout.Adopt:
	case v.Number == t.Holding.Settled.Number ||
		dir.has(v.Number) && !slices.Contains(r.own(name, t.Holding), v.Number):
		return fmt.Errorf("%s/%s has other files: deploy the archive again, which gives it a new number", dir.Path,
			folderOf(v.Number))
	}
	return r.buildFolder(ctx, dir, t)
}

func (r *releases) change(t rollout.Task, trial *supervisor.Trial) error {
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
	first := t.Holding.Settled.Number == 0 && t.Action != rollout.Undo
	target := folderOf(t.Version.Number)
	switch {
	case t.Version.Number == 0:
		target = r.olderLink(name)
	case !r.hasFolder(dir, t.Version.Number):
		return fmt.Errorf("%s/%s is missing", dir.Path, target)
	case first && before != target: // A repeated trial finds its own link.
		err = disk.Replace(r.path(name, olderFile), []byte(before), 0o600)
	}
	if err == nil {
		err = r.turnLink(dir, before, target)
	}
	var changed map[process.Namespec]bool // by the image before an upgrade in place
	if origin, isResumed := r.interruptedOrigin(t); isResumed && before == target {
		changed = r.changedSince(origin)
	}
	if err == nil && (before != target || t.Action != rollout.Undo || t.Holding.Unsure) { // a trial that failed before the link has restarted nothing
		trial.Restart(func(spec *process.Spec) bool { return dir.Restarts(spec) && !changed[spec.Namespec()] }, first)
	}
	return err
}

// turnLink points the link to a new target, and records which processes still run from the old one.
func (r *releases) turnLink(dir releaseDir, before, target string) error {
	if before == "" || before == target {
		return dir.link(target)
	}
	holders := r.withNewHolders(dir, dir.resolve(before))
	defer r.saveHolders(dir.Release.Name, holders)
	return dir.link(target)
}

func (r *releases) settle(rollout.Task) error { return nil }

// own returns the numbers of the folders that this daemon has made.
func (r *releases) own(name string, h rollout.Holding) (numbers []int) {
	for _, v := range h.Kept {
		numbers = append(numbers, v.Number)
	}
	entries, _ := os.ReadDir(r.path(name, "")) // there may be none yet
	for _, e := range entries {
		stem := strings.TrimSuffix(strings.TrimSuffix(e.Name(), archiveEnding), incompleteEnding)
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

func (r *releases) tidy(t rollout.Task) (kept []rollout.Version, err error) {
	name := t.Rollout.Subject.Name()
	used := t.Holding.Settled
	dir, err := r.open(name)
	if err != nil {
		r.saveHolders(name, withoutDelays(r.recordedHolders(name))) // Otherwise each tick would ask for this task again.
		return t.Holding.Kept, err
	}
	defer dir.Close()
	others := 0
	for _, v := range slices.Backward(t.Holding.Kept) {
		if v.Number != used.Number && v.Number != used.Replaces {
			others++
			if others > dir.Keep {
				continue
			}
		}
		kept = slices.Insert(kept, 0, v)
	}
	unwanted := dir.replacedFolders()
	for _, number := range r.own(name, t.Holding) {
		if !slices.ContainsFunc(kept, func(v rollout.Version) bool { return v.Number == number }) &&
			number != used.Number {
			unwanted = append(unwanted, folderOf(number))
		}
	}
	found := r.findHolders(dir)
	if isWithdrawn := !t.Rollout.Again && !t.Rollout.Complete().Is(t.Rollout.To); isWithdrawn {
		// What the stopped programs of a withdrawn release have left behind may never end, so it does not keep the folder.
		folder := folderOf(t.Rollout.To.Number)
		recorded := r.recordedHolders(name)
		found[folder] = slices.DeleteFunc(found[folder], func(h holder) bool {
			return !slices.ContainsFunc(recorded, h.isSameProcess)
		})
	}
	return kept, r.removeUnused(dir, unwanted, found)
}

// removeUnused removes those of the folders that no link names and that have no holders in found.
func (r *releases) removeUnused(dir releaseDir, folders []string, found map[string][]holder) (err error) {
	name := dir.Release.Name
	holders := withoutDelays(slices.DeleteFunc(r.recordedHolders(name), holder.hasEnded))
	for _, folder := range slices.Compact(slices.Sorted(slices.Values(folders))) {
		switch number := numberOfFolder(folder); {
		case r.isLinked(dir, folder):
		case len(found[folder]) > 0:
			holders = slices.DeleteFunc(holders, func(h holder) bool { return h.Folder == folder })
			for _, h := range found[folder] {
				h.Delays = true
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

// A release has no templates.
func (r *releases) targets(string) []string { return nil }

func (r *releases) writtenTargets(string) []string { return nil }

func (r *releases) judgeTemplates(context.Context, string) error { return nil }
