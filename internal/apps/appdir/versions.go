package appdir

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"golang.org/x/sys/unix"

	"github.com/supvisors/supvisors/internal/apps/archive"
)

// FolderOf returns the folder of a version.
func FolderOf(number int) string { return VersionsFolder + "/" + strconv.Itoa(number) }

// NumberOf returns the release number in a folder name of the form "releases/NUMBER", or 0 for any other
// name.
func NumberOf(folder string) int {
	number, err := strconv.Atoi(filepath.Base(folder))
	if err != nil || folder != FolderOf(number) {
		return 0
	}
	return number
}

// Has reports whether a version has a folder, whether or not the folder is complete.
func (d Dir) Has(number int) bool {
	info, err := d.root.Lstat(FolderOf(number))
	return err == nil && info.IsDir()
}

// MaxNumber is the upper bound for release numbers. Larger folder names are timestamps, such as those that
// Capistrano creates.
const MaxNumber = 1_000_000

// HighestNumber returns the highest release number among the existing folders, or 0 if there is none.
func (d Dir) HighestNumber() (greatest int) {
	entries, _ := fs.ReadDir(d.root.FS(), VersionsFolder) // The folder may not exist yet.
	for _, e := range entries {
		if number, err := strconv.Atoi(e.Name()); err == nil && number < MaxNumber {
			greatest = max(greatest, number)
		}
	}
	return greatest
}

// Current returns the target of the "current" symlink, or "" if the symlink does not exist.
func (d Dir) Current() (string, error) {
	target, err := d.root.Readlink(CurrentLink)
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return "", nil
	case errors.Is(err, unix.EINVAL):
		return "", fmt.Errorf("%s/%s is not a link: move it to another name, and make %[2]s a link to that", d.Path,
			CurrentLink)
	}
	return target, err
}

// SetLink atomically points the "current" symlink to target. An empty target removes the symlink.
func (d Dir) SetLink(target string) error {
	const next = "." + CurrentLink + ".tmp"
	before, err := d.Current()
	switch {
	case err != nil || before == target:
		return err
	case target == "":
		err = d.root.Remove(CurrentLink)
	default:
		_ = d.root.Remove(next) // The temporary symlink exists only after a crash.
		err = d.symlink(target, next)
		if err == nil {
			err = d.rename(next, CurrentLink)
		}
	}
	if err != nil {
		return err
	}
	return d.sync(unix.Fsync)
}

// ReplacedFolders returns the folders with replacedInfix, which the daemon may remove once they are
// unused.
func (d Dir) ReplacedFolders() []string {
	return slices.DeleteFunc(d.listFolders(), func(folder string) bool { return !isReplaced(folder) })
}

func isReplaced(folder string) bool {
	original, _, hasInfix := strings.Cut(folder, replacedInfix)
	return hasInfix && NumberOf(original) > 0
}

// Resolve returns "releases/NAME" for a link target that leads to such a folder, however a user has spelled it. It
// returns any other target unchanged.
func (d Dir) Resolve(target string) string {
	path := target
	if !filepath.IsAbs(path) {
		path = filepath.Join(d.Path, path)
	}
	folder := VersionsFolder + "/" + filepath.Base(path)
	linked, linkErr := os.Stat(path)
	local, ownErr := d.root.Lstat(folder)
	if linkErr == nil && ownErr == nil && os.SameFile(linked, local) {
		return folder
	}
	return target
}

// IsComplete reports whether a version has a folder that was not left half prepared.
func (d Dir) IsComplete(number int) bool {
	return !d.Records.has(recordOf(number, incompleteSuffix)) && d.Has(number)
}

// IsLinked reports whether a folder is the target of CurrentLink, or was its target before the first version and is
// thus needed for a rollback.
func (d Dir) IsLinked(folder string) bool {
	return d.CurrentFolder() == folder || d.Resolve(d.Records.OriginalLink()) == folder
}

// CurrentFolder returns the resolved target of CurrentLink, or "" if the link cannot be read.
func (d Dir) CurrentFolder() string {
	target, _ := d.Current()
	return d.Resolve(target)
}

// Unpack makes the folder of a version from its archive.
func (d Dir) Unpack(ctx context.Context, file *os.File, number int) error {
	if err := d.makeFolder(VersionsFolder); err != nil {
		return err
	}
	folders, err := d.root.OpenRoot(VersionsFolder)
	if err != nil {
		return err
	}
	defer folders.Close()
	options := archive.Options{MaxBytes: d.MaxBytes, UID: d.UID, GID: d.GID, Finish: d.closePrivateFiles}
	if d.HasSafeModes() {
		options.Umask = 0o022
	}
	return d.changed(archive.Unpack(ctx, file, folders, strconv.Itoa(number), options))
}

// Seal makes the folder of a version durable after its prepare command. Files that change later count as written.
func (d Dir) Seal(ctx context.Context, number int) error {
	// The command may have written private files.
	err := errors.Join(d.closePrivateFiles(d.root, FolderOf(number)), d.closePrivateFiles(d.root, sharedFolder))
	if err == nil {
		err = d.recordBaseline(ctx, FolderOf(number))
	}
	if err != nil {
		return err
	}
	return d.sync(unix.Syncfs)
}

// When a new version needs the number of an existing folder, that folder is renamed to NUMBER + infix + time.
// replacedInfix marks a folder that the daemon created, and removes once it is unused. foundInfix marks a folder of
// unknown origin, which the daemon never removes.
const replacedInfix, foundInfix = ".replaced-", ".found-"

// VacatedName returns a new name for a folder whose number another version needs. isOwn is true if the daemon has
// created the folder.
func VacatedName(number int, isOwn bool) string {
	infix := foundInfix
	if isOwn {
		infix = replacedInfix
	}
	return FolderOf(number) + infix + time.Now().UTC().Format("20060102T150405.000")
}

// IsOfUnknownOrigin reports whether VacatedName has named a folder that the daemon did not create.
func IsOfUnknownOrigin(folder string) bool { return strings.Contains(folder, foundInfix) }

// RenameFolder renames the folder of a version, and updates the link and the records that refer to it.
func (d Dir) RenameFolder(from, to string) (err error) {
	isCurrent, isOriginal := d.CurrentFolder() == from, d.Resolve(d.Records.OriginalLink()) == from
	if err := d.changed(d.Records.copyBaseline(from, to)); err != nil {
		return err
	}
	if err := d.rename(from, to); err != nil {
		return err
	}
	if isCurrent {
		err = d.SetLink(to)
	}
	if isOriginal {
		err = errors.Join(err, d.Records.SaveOriginalLink(to))
	}
	return errors.Join(err, d.syncFolder(VersionsFolder), d.Records.removeBaseline(from))
}
