package appdir

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path"
	"strconv"
	"strings"
	"syscall"

	"golang.org/x/sys/unix"

	"github.com/supvisors/supvisors/internal/apps/archive"
	"github.com/supvisors/supvisors/internal/lib/disk"
)

// removingSuffix marks the hidden name of a folder that is being removed, and may still have written files.
const removingSuffix = ".removing"

// RemoveFolder removes the folder of a version, whether or not it is complete. Its written files go to UnsharedFolder.
//
// It renames the folder first, so that a half-deleted folder is never mistaken for the version. Then it deletes only
// the files that it knows to be replaceable, and moves the rest in one step. After a crash, the next call continues.
func (d Dir) RemoveFolder(ctx context.Context, folder string) error {
	base := path.Base(folder)
	hidden := VersionsFolder + "/." + base + removingSuffix
	unprepared := VersionsFolder + "/" + archive.TempName(base)
	if err := errors.Join(d.removeAll(unprepared), d.finishRemoval(ctx, folder, hidden)); err != nil {
		return err
	}
	if info, err := d.root.Lstat(folder); err == nil && info.IsDir() {
		target := hidden
		if d.isUnfinishedBuild(info) { // No program has run from the folder.
			target = unprepared
		}
		if err := d.rename(folder, target); err != nil {
			return err
		}
		return d.RemoveFolder(ctx, folder)
	}
	if d.IsRebuilding {
		return nil
	}
	// A folder that returned after a power cut would count as that of an older release, without its baseline.
	if err := d.syncFolder(VersionsFolder); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return d.changed(d.Records.removeBaseline(folder))
}

// isUnfinishedBuild reports whether a version's folder comes from a build that has not ended. A folder that is older
// than the build's marker does not: it lies on a volume that was not mounted during that build.
func (d Dir) isUnfinishedBuild(folder fs.FileInfo) bool {
	marker, err := os.Stat(d.Records.path(folder.Name() + incompleteSuffix))
	if err != nil {
		return false
	}
	changedAt, _ := folder.Sys().(*syscall.Stat_t).Ctim.Unix()
	return changedAt >= marker.ModTime().Unix() // Some file systems keep only whole seconds.
}

// finishRemoval deletes the replaceable files of a folder that has its hidden name, and sets the others aside.
func (d Dir) finishRemoval(ctx context.Context, folder, hidden string) error {
	if !d.Exists(hidden) {
		return nil
	}
	c, err := d.newClassifier(ctx, folder, hidden)
	if err == nil {
		err = d.inFolder(hidden, func(top entry) error { return d.sweep(ctx, c, top, false) })
	}
	if err != nil || !d.Exists(hidden) {
		return err
	}
	place := d.findFreeName(path.Join(UnsharedFolder, path.Base(folder)))
	err = d.makeFolder(UnsharedFolder)
	if err == nil {
		err = d.rename(hidden, place)
	}
	if err != nil {
		return fmt.Errorf("cannot set aside the files that the app has written: %w; move %s/%s by hand",
			err, d.Path, hidden)
	}
	d.report(fmt.Sprintf("the files that the app has written in %s are kept in %s/%s", folder, d.Path, place))
	return d.syncFolder(UnsharedFolder)
}

// sweep deletes the replaceable files below a folder, and then the folder if it is empty.
func (d Dir) sweep(ctx context.Context, c classifier, folder entry, isDisposable bool) error {
	if os.Geteuid() != 0 && folder.stat.Mode&0o700 != 0o700 { // The Go module cache has read-only folders.
		_ = unix.Fchmodat(folder.parent, folder.base, 0o700, 0) // After a failure, the folder is set aside.
	}
	err := folder.forEach(ctx, func(e entry) error {
		if e.isFolder() {
			return d.sweep(ctx, c, e, c.covers(e, isDisposable))
		}
		kind, companions := c.classify(e, isDisposable)
		if kind.IsWritten() {
			return nil
		}
		for _, file := range append(companions, e) {
			if err := d.changed(unix.Unlinkat(file.parent, file.base, 0)); err != nil {
				return err
			}
		}
		return nil
	})
	if err != nil && !isUnreadable(err) {
		return err
	}
	_ = unix.Unlinkat(folder.parent, folder.base, unix.AT_REMOVEDIR) // This fails if files have remained.
	return nil
}

// findFreeName returns name, with a number appended if it exists.
func (d Dir) findFreeName(name string) string {
	free := name
	for n := 2; d.Exists(free); n++ {
		free = name + "." + strconv.Itoa(n)
	}
	return free
}

// listFolders returns the folders of all versions, including those whose removal was interrupted.
func (d Dir) listFolders() (folders []string) {
	for _, e := range d.entriesOf(VersionsFolder) {
		name, isHidden := strings.CutSuffix(e.Name(), removingSuffix)
		if isHidden {
			name = strings.TrimPrefix(name, ".")
		}
		folders = append(folders, VersionsFolder+"/"+name)
	}
	return folders
}

// RemoveVersion is like RemoveFolder, and also deletes the archive and the other records of the version.
func (d Dir) RemoveVersion(ctx context.Context, folder string) error {
	number := NumberOf(folder)
	if number == 0 {
		return d.RemoveFolder(ctx, folder)
	}
	if err := d.rescueLateWrites(ctx, number); err != nil {
		return err
	}
	if err := d.RemoveFolder(ctx, folder); err != nil {
		return err
	}
	return errors.Join(disk.Remove(d.Records.ArchivePath(number)), d.Records.ClearIncomplete(number))
}

// rescueLateWrites sets aside what a version has written into its own folder after those paths became shared.
func (d Dir) rescueLateWrites(ctx context.Context, number int) error {
	items, err := d.Records.readSharedLater(number)
	items = append(items, d.SharedFiles(d.Shared)...) // A release has no such record.
	if err != nil || len(items) == 0 {
		return err
	}
	data := newLiveData(ctx, d, items, FolderOf(number))
	for _, m := range data.plan(items...) {
		if !d.hasOwn(m.From) { // The file has moved with its database or its folder.
			continue
		}
		if d.isDuplicate(m.From, m.To) {
			err = d.removeAll(m.From)
		} else {
			err = data.setAside(m.From)
		}
		if err != nil {
			return err
		}
	}
	return disk.Remove(d.Records.path(recordOf(number, sharedLaterSuffix)))
}

// DisplacedPrefix begins the name of a target of Displace.
const DisplacedPrefix = "set-aside-"

// Displace moves all versions into a folder, so that another app of the same name can use the directory. The shared
// data moves too, unless keepsData is true.
func (d Dir) Displace(target string, keepsData bool) error {
	if err := d.root.MkdirAll(target, 0o700); err != nil {
		return err
	}
	folders := []string{VersionsFolder}
	if !keepsData {
		folders = append(folders, sharedFolder)
	}
	for _, folder := range folders {
		if err := d.rename(folder, target+"/"+folder); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return err
		}
	}
	return d.sync(unix.Fsync)
}

// RemoveDisplaced removes the versions that Displace has moved into a folder. d.Records must be their records. Their
// data stays in that folder.
func (d Dir) RemoveDisplaced(ctx context.Context, folder string) error {
	root, err := d.root.OpenRoot(folder)
	if err != nil {
		return err
	}
	defer root.Close()
	displaced := d
	displaced.root, displaced.Path = root, path.Join(d.Path, folder)
	for _, version := range displaced.listFolders() {
		if NumberOf(version) > 0 || isReplaced(version) {
			err = errors.Join(err, displaced.RemoveVersion(ctx, version))
		}
	}
	for _, name := range []string{VersionsFolder, sharedFolder, "."} {
		_ = d.root.Remove(path.Join(folder, name)) // Remove fails for a folder that has data, which must stay.
	}
	return err
}
