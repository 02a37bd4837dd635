package deploy

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"math"
	"os"
	"path"
	"slices"
	"strconv"
	"strings"

	"golang.org/x/sys/unix"

	"github.com/supvisors/supvisors/internal/archive"
	"github.com/supvisors/supvisors/internal/cluster/rollout"
	"github.com/supvisors/supvisors/internal/state/disk"
	"github.com/supvisors/supvisors/internal/supervisor"
)

// This file has the steps of a roll-out for the shared paths of an app.

// sharedLaterSuffix follows a version's number in the name of a state file. The file lists the paths that became
// shared while the version ran, and the shared files, whose links a program can replace. The version's last processes
// may still write there, so its removal checks these paths again.
const sharedLaterSuffix = ".shared-later"

func (r *versionStore) sharedLaterPath(name string, number int) string {
	return r.path(name, strconv.Itoa(number)+sharedLaterSuffix)
}

// newLiveData returns a liveData without sources that can examine the given items.
func (r *versionStore) newLiveData(dir releaseDir, items []string) *liveData {
	name := dir.Release.Name
	indexes := map[string]archive.Index{}
	return &liveData{
		dir:     dir,
		journal: r.path(name, moveFile),
		report:  func(text string) { r.recordResult(r.ctx, name+": "+text, "", nil) },
		shipped: func(folder string) archive.Index {
			if _, isRead := indexes[folder]; !isRead {
				// Without the archive, all files count as live, which loses nothing.
				indexes[folder], _ = readIndex(r.ctx, r.archivePath(name, numberOfFolder(folder)), items)
			}
			return indexes[folder]
		},
	}
}

func readIndex(ctx context.Context, archivePath string, items []string) (archive.Index, error) {
	file, err := os.Open(archivePath)
	if err != nil {
		return archive.Index{}, err
	}
	defer file.Close()
	contents, err := archive.Open(ctx, file, math.MaxInt64/2) // The size was checked before the unpacking.
	if err != nil {
		return archive.Index{}, err
	}
	return contents.Index(ctx, func(name string) bool {
		return slices.ContainsFunc(items, func(item string) bool { return strings.HasPrefix(name, path.Clean(item)) })
	})
}

// folderInUse returns the folder of the version that the node uses, or "" if there is none.
func (r *versionStore) folderInUse(dir releaseDir) string {
	target, _ := dir.current() // An error leaves the target empty, which matches no folder.
	folder := dir.resolve(target)
	if path.Dir(folder) != releasesFolder || r.snapshot().Inventories[r.subject(dir.Release.Name)].Committed.Number == 0 {
		return ""
	}
	return folder
}

// findAddedShared returns the items of dir.Shared that the version in use lacks, and the means to move their data.
// next is the folder of the version that adds them. A release and a first version add nothing.
func (r *versionStore) findAddedShared(dir releaseDir, next string) (added []string, data *liveData) {
	used, _ := r.deps.Supervisor.Loaded().App(dir.Release.Name)
	// The order puts a database before its companions.
	added = slices.DeleteFunc(slices.Sorted(slices.Values(dir.Shared)), func(item string) bool {
		return slices.Contains(used.Shared, item)
	})
	current := r.folderInUse(dir)
	if r.kind != rollout.App || len(added) == 0 || current == "" || current == next {
		return nil, nil
	}
	data = r.newLiveData(dir, added)
	data.sources = r.findRunningFolders(dir, current, next)
	return added, data
}

// findRunningFolders returns current, followed by the other folders except next from which the app runs.
func (r *versionStore) findRunningFolders(dir releaseDir, current, next string) []string {
	folders := []string{current}
	// A program with restart_on_deploy=false may still run from an older folder.
	for _, p := range r.deps.Supervisor.Processes() {
		folder := folderOf(p.Spec.App.Version)
		if p.Spec.App.Name == dir.Release.Name && p.Info.PID != 0 && folder != next && !slices.Contains(folders, folder) {
			folders = append(folders, folder)
		}
	}
	return folders
}

// findReplacedLinks examines the shared files of the version in use. next is the folder of the new version.
// The result has no names for a release and for a first version.
func (r *versionStore) findReplacedLinks(dir releaseDir, next string) replacedLinks {
	used, _ := r.deps.Supervisor.Loaded().App(dir.Release.Name)
	links := replacedLinks{liveData: r.newLiveData(dir, used.Shared)}
	if current := r.folderInUse(dir); r.kind == rollout.App && current != "" && current != next {
		links.names = dir.sharedFiles(used.Shared)
		links.sources = r.findRunningFolders(dir, current, next)
	}
	return links
}

// planShared warns about the live data that a version would move, and fails if that data cannot move.
func (a *apps) planShared(dir releaseDir, number int, found *preflightResult) error {
	links := a.findReplacedLinks(dir, folderOf(number))
	found.Replicas.MovesFiles = a.mustStopForLinks(links)
	warnings, err := links.warn()
	if err != nil {
		return err
	}
	found.Warnings = append(found.Warnings, warnings...)
	added, data := a.findAddedShared(dir, folderOf(number))
	if len(added) == 0 {
		return nil
	}
	for _, m := range data.plan(added...) {
		found.Replicas.MovesFiles = true
		text := fmt.Sprintf("shared: the app has written %s, so it stops on this node while the data moves to %s",
			m.From, m.To)
		if dir.hasContent(m.To) {
			text = fmt.Sprintf("shared: the app has written %s, but will use %s, which exists already; "+
				"it stops on this node while its own copy moves to %s/%s", m.From, m.To, dir.Path, unsharedFolder)
		} else if err := m.check(dir); err != nil {
			return err
		}
		found.Warnings = append(found.Warnings, text)
	}
	return nil
}

// prepareShared readies the shared paths in the folder of a new version.
func (r *versionStore) prepareShared(dir releaseDir, folder string) error {
	added, data := r.findAddedShared(dir, folder)
	links := r.findReplacedLinks(dir, folder)
	for _, item := range dir.Shared {
		prepare := dir.linkShared
		if slices.Contains(added, item) {
			prepare = data.stage
		} else if slices.Contains(links.names, item) {
			prepare = links.linkNewest
		}
		if err := prepare(folder, item); err != nil {
			return fmt.Errorf("shared: %s: %w", item, err)
		}
	}
	return nil
}

// switchShared gives the version of a task the app's data, just before the node switches to that version. It may stop
// the app. The caller must call resume after it has updated the programs, and after an error.
func (a *apps) switchShared(t rollout.Task, trial *supervisor.Trial) (resume func(), err error) {
	resume = func() {}
	name, next := t.Rollout.Subject.Name(), folderOf(t.Version.Number)
	if err := a.finishInterruptedMove(name); err != nil || t.Version.Number == 0 {
		return resume, err
	}
	app, isHere, err := a.readSection(t)
	if err != nil || !isHere {
		return resume, err
	}
	dir, err := openAppDir(app.Release)
	if err != nil {
		return resume, err
	}
	defer dir.Close()
	if !a.hasFolder(dir, t.Version.Number) {
		return resume, nil // The switch reports that.
	}
	isStopped := false
	whileStopped := func(change func() error) (err error) {
		if isStopped {
			return change()
		}
		isStopped = true
		resume, err = trial.WhileStopped(a.affects(name), change)
		return err
	}
	links := a.findReplacedLinks(dir, next)
	links.report = a.reportTo(trial, name)
	change := func() error {
		if err := links.restore(next, dir.Shared); err != nil {
			return err
		}
		return a.switchAdded(dir, t, links.report, whileStopped)
	}
	if a.mustStopForLinks(links) {
		err = whileStopped(change)
	} else {
		err = change()
	}
	return resume, err
}

// mustStopForLinks reports whether an app has to stop while the links of its shared files are restored.
func (a *apps) mustStopForLinks(links replacedLinks) bool {
	// If the app's data had to be set aside earlier, the app might save its data only when it stops.
	maySaveAtStop := len(links.names) > 0 && links.dir.hasOwn(unsharedFolder) &&
		a.restartsSingleProcess(links.dir.Release.Name)
	return links.hasCopies() || maySaveAtStop
}

// reportTo returns a function that adds a line about an app to the history and to the notes of a trial.
func (a *apps) reportTo(trial *supervisor.Trial, name string) func(text string) {
	return func(text string) {
		a.recordResult(a.ctx, name+": "+text, "", nil)
		trial.AddNote(text)
	}
}

// watchSharedFiles protects the shared files that the version in use saves while a task replaces it, or later. The
// caller must call collect after it has updated the programs.
func (a *apps) watchSharedFiles(t rollout.Task, trial *supervisor.Trial) (collect func(), err error) {
	name := t.Rollout.Subject.Name()
	used, _ := a.deps.Supervisor.Loaded().App(name)
	if len(used.Shared) == 0 {
		return func() {}, nil
	}
	var links replacedLinks
	err = a.inRecordedPath(name, func(dir releaseDir) error {
		links = a.findReplacedLinks(dir, folderOf(t.Version.Number))
		folders := slices.Clone(links.sources)
		for _, v := range t.Inventory.Retained { // An older daemon may have left copies in these.
			folders = append(folders, folderOf(v.Number))
		}
		return a.recordSharedLater(name, folders, links.names)
	})
	return func() {
		if len(links.names) == 0 {
			return
		}
		links.report = a.reportTo(trial, name)
		err := a.inRecordedPath(name, func(dir releaseDir) error {
			dir.Release = used.Release
			links.dir = dir
			if _, isHere := a.deps.Supervisor.Loaded().App(name); isHere {
				return links.setCopiesAside()
			}
			return links.restore("", nil)
		})
		if err != nil { // The removal of the version sets the copies aside.
			links.report("warning: " + err.Error())
		}
	}, err
}

// switchAdded handles the paths that are shared either in the version in use or in the task's version, but not in both.
func (a *apps) switchAdded(
	dir releaseDir, t rollout.Task, report func(string), whileStopped func(change func() error) error,
) error {
	name, next := dir.Release.Name, folderOf(t.Version.Number)
	if err := a.shareWithEarlier(dir, t, report); err != nil {
		return err
	}
	added, data := a.findAddedShared(dir, next)
	if len(added) == 0 || t.Action == rollout.Rollback {
		return nil
	}
	data.report = report
	if err := a.recordSharedLater(name, data.sources, added); err != nil {
		return err
	}
	// A single process without a spare must stop before the new version starts anyway, and might write its data only
	// when it stops.
	stopsFirst := a.restartsSingleProcess(name) && len(t.Rollout.SparesOn(a.deps.NodeName)) == 0
	if !stopsFirst && len(data.plan(added...)) == 0 {
		return a.linkAdded(data, next, added)
	}
	return whileStopped(func() error {
		for _, item := range added {
			if err := data.moveToShared(item); err != nil {
				return err
			}
		}
		return a.linkAdded(data, next, added)
	})
}

// restartsSingleProcess reports whether an app runs one process on this node besides jobs, which each deploy restarts.
func (a *apps) restartsSingleProcess(name string) bool {
	var restarts []bool
	for _, p := range a.deps.Supervisor.Processes() {
		if p.Spec.App.Name == name && p.Spec.Schedule == "" && p.Info.PID != 0 {
			restarts = append(restarts, p.Spec.App.SectionSum == "")
		}
	}
	return len(restarts) == 1 && restarts[0]
}

// linkAdded links the added items in the folder next, and in those of the running versions that lack them.
func (a *apps) linkAdded(data *liveData, next string, added []string) error {
	var seeds []string
	defer func() { a.seeds.Store(data.dir.Release.Name, seeds) }()
	for _, item := range added {
		hasSeeded, err := data.link(next, item)
		if err != nil {
			return err
		}
		if hasSeeded {
			seeds = append(seeds, path.Clean(item))
			continue // The seed is part of the version on trial, which must not affect the others.
		}
		for _, folder := range data.sources {
			if err := data.dir.linkIfMissing(path.Join(folder, item), path.Join(sharedFolder, item)); err != nil {
				return err
			}
		}
	}
	return data.dir.sync(unix.Syncfs)
}

// shareWithEarlier keeps shared data available after a rollback to a version that did not share the data yet. If a
// shared path still has the content that the version in use shipped, the earlier version keeps its own copy.
func (a *apps) shareWithEarlier(dir releaseDir, t rollout.Task, report func(string)) error {
	value, _ := a.seeds.LoadAndDelete(dir.Release.Name)
	seeds, _ := value.([]string)
	current, next := a.folderInUse(dir), folderOf(t.Version.Number)
	if current == "" || !t.Rollout.ReusesVersion && t.Version.Number >= numberOfFolder(current) {
		return nil
	}
	names := dir.findSharedLinks(current, ".")
	data := a.newLiveData(dir, names)
	data.report = report
	for _, name := range names {
		var err error
		switch isDeclared := slices.Contains(dir.Shared, name) || slices.Contains(dir.Shared, name+"/"); {
		case isDeclared || dir.crossesLink(path.Join(next, name)):
		case t.Action == rollout.Rollback && data.isLive(next, name): // Some replicas may still be using it.
		case data.differs(sharedFolder, name, current):
			_, err = data.link(next, name)
		case t.Action == rollout.Rollback && slices.Contains(seeds, name):
			// The untouched seed of a failed version would block the place for the data that the app writes later.
			err = dir.Remove(path.Join(current, name))
			if err == nil {
				err = errors.Join(dir.renameCompanions(path.Join(sharedFolder, name), path.Join(current, name)),
					dir.Rename(path.Join(sharedFolder, name), path.Join(current, name)),
					a.recordSharedLater(dir.Release.Name, []string{current}, []string{name}))
			}
		}
		if err != nil {
			return err
		}
	}
	return nil
}

func (r *versionStore) readSharedLater(name string, number int) (items []string, err error) {
	data, err := os.ReadFile(r.sharedLaterPath(name, number))
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	if err == nil {
		err = json.Unmarshal(data, &items)
	}
	return items, err
}

// recordSharedLater adds items to the state files with sharedLaterSuffix of some versions.
func (r *versionStore) recordSharedLater(name string, folders, added []string) error {
	for _, folder := range folders {
		number := numberOfFolder(folder)
		items, _ := r.readSharedLater(name, number) // A damaged list is replaced.
		if !slices.ContainsFunc(added, func(item string) bool { return !slices.Contains(items, item) }) {
			continue
		}
		items = append(items, added...)
		slices.Sort(items)
		data, err := json.Marshal(slices.Compact(items))
		if err == nil && number > 0 {
			err = disk.Replace(r.sharedLaterPath(name, number), data, 0o600)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// rescueLateWrites sets aside what a version has written into its own folder after those paths became shared.
func (r *versionStore) rescueLateWrites(dir releaseDir, number int) error {
	items, err := r.readSharedLater(dir.Release.Name, number)
	items = append(items, dir.sharedFiles(dir.Shared)...) // A release has no such state file.
	if err != nil || len(items) == 0 {
		return err
	}
	data := r.newLiveData(dir, items)
	data.sources = []string{folderOf(number)}
	for _, m := range data.plan(items...) {
		if !dir.hasOwn(m.From) { // The file has moved with its database or its folder.
			continue
		}
		if err := data.setAside(m.From); err != nil {
			return err
		}
	}
	return disk.Remove(r.sharedLaterPath(dir.Release.Name, number))
}
