package appdir

import (
	"context"
	"errors"
	"io/fs"
	"strconv"

	"golang.org/x/sys/unix"

	"github.com/supvisors/supvisors/internal/archive"
	"github.com/supvisors/supvisors/internal/state/disk"
)

// RemoveFolder deletes the folder of a release, whether or not it is complete. It renames the folder first, so that a
// half-deleted folder is never mistaken for the release.
func (d Dir) RemoveFolder(number int) error {
	unfinished := VersionsFolder + "/" + archive.TempName(strconv.Itoa(number))
	err := d.removeAll(unfinished)
	if err == nil && d.Has(number) {
		if err = d.rename(FolderOf(number), unfinished); err == nil {
			err = d.removeAll(unfinished)
		}
	}
	return err
}

// RemoveVersion deletes the folder of a version and its records.
func (d Dir) RemoveVersion(ctx context.Context, folder string) error {
	number := NumberOf(folder)
	if number == 0 {
		return d.removeAll(folder)
	}
	if err := d.rescueLateWrites(ctx, number); err != nil {
		return err
	}
	if err := d.RemoveFolder(number); err != nil {
		return err
	}
	return errors.Join(disk.Remove(d.Records.ArchivePath(number)), d.Records.ClearIncomplete(number))
}

// rescueLateWrites sets aside what a version has written into its own folder after those paths became shared.
func (d Dir) rescueLateWrites(ctx context.Context, number int) error {
	items, err := d.Records.readSharedLater(number)
	items = append(items, d.sharedFiles(d.Shared)...) // A release has no such record.
	if err != nil || len(items) == 0 {
		return err
	}
	data := newLiveData(ctx, d, items, FolderOf(number))
	for _, m := range data.plan(items...) {
		if !d.hasOwn(m.From) { // The file has moved with its database or its folder.
			continue
		}
		if err := data.setAside(m.From); err != nil {
			return err
		}
	}
	return disk.Remove(d.Records.path(recordOf(number, sharedLaterSuffix)))
}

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

// RemoveDisplaced deletes the versions that Displace has moved into a folder.
func (d Dir) RemoveDisplaced(folder string) error {
	err := d.removeAll(folder + "/" + VersionsFolder)
	// Remove fails for a folder that has data, which must stay.
	_ = d.root.Remove(folder + "/" + sharedFolder)
	_ = d.root.Remove(folder)
	return err
}
