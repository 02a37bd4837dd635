package deploy

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path"
	"strconv"

	"golang.org/x/sys/unix"

	"github.com/supvisors/supvisors/internal/archive"
	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/safepath"
)

// Each release's directory contains the symlink currentLink and the subfolder releasesFolder, which has one
// folder per version.
const currentLink, releasesFolder = "current", "releases"

// releaseDir is the open directory named by a release's path option. The release's user may own it, so all
// access goes through os.Root, which does not follow symlinks out of the directory.
type releaseDir struct {
	*os.Root
	config.Release
	// app is nil unless the directory was opened to run the commands of an app.
	app *config.App
}

func openReleaseDir(r config.Release) (releaseDir, error) {
	root, err := safepath.OpenRoot(r.Path)
	if safepath.AsRefused(err) != nil {
		err = fmt.Errorf("path of [release:%s]: %w", r.Name, err)
	} else if err != nil {
		err = fmt.Errorf("path of [release:%s]: %w; create the folder", r.Name, err)
	}
	return releaseDir{Root: root, Release: r}, err
}

func folderOf(number int) string { return releasesFolder + "/" + strconv.Itoa(number) }

func (d releaseDir) has(number int) bool {
	info, err := d.Lstat(folderOf(number))
	return err == nil && info.IsDir()
}

// maxNumber is the upper bound for release numbers. Larger folder names are timestamps, such as those that
// Capistrano creates.
const maxNumber = 1_000_000

// highestNumber returns the highest release number among the existing folders, or 0 if there is none.
func (d releaseDir) highestNumber() (greatest int) {
	entries, _ := fs.ReadDir(d.FS(), releasesFolder) // The folder may not exist yet.
	for _, e := range entries {
		if number, err := strconv.Atoi(e.Name()); err == nil && number < maxNumber {
			greatest = max(greatest, number)
		}
	}
	return greatest
}

// current returns the target of the "current" symlink, or "" if the symlink does not exist.
func (d releaseDir) current() (string, error) {
	target, err := d.Readlink(currentLink)
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return "", nil
	case errors.Is(err, unix.EINVAL):
		return "", fmt.Errorf("%s/%s is not a link: move it to another name, and make %[2]s a link to that", d.Path,
			currentLink)
	}
	return target, err
}

// setLink atomically points the "current" symlink to target. An empty target removes the symlink.
func (d releaseDir) setLink(target string) error {
	const next = "." + currentLink + ".tmp"
	before, err := d.current()
	switch {
	case err != nil || before == target:
		return err
	case target == "":
		err = d.Remove(currentLink)
	default:
		_ = d.Remove(next) // The temporary symlink exists only after a crash.
		err = errors.Join(d.Symlink(target, next), d.Lchown(next, d.UID, d.GID))
		if err == nil {
			err = d.Rename(next, currentLink)
		}
	}
	if err != nil {
		return err
	}
	return d.sync(unix.Fsync)
}

// sync calls Fsync or Syncfs for the folder.
func (d releaseDir) sync(call func(fd int) error) error {
	dir, err := d.Open(".")
	if err != nil {
		return err
	}
	defer dir.Close()
	return call(int(dir.Fd()))
}

// openReleasesFolder opens the folder that contains all versions, and creates it if necessary.
func (d releaseDir) openReleasesFolder() (*os.Root, error) {
	if err := d.makeFolder(releasesFolder); err != nil {
		return nil, err
	}
	return d.OpenRoot(releasesFolder)
}

// makeFolder creates a folder and its parents for the release's user. It leaves existing ones as they are.
func (d releaseDir) makeFolder(name string) error {
	if _, err := d.Lstat(name); !errors.Is(err, fs.ErrNotExist) || name == "." {
		return err
	}
	if err := d.makeFolder(path.Dir(name)); err != nil {
		return err
	}
	if err := d.Mkdir(name, 0o755); err != nil {
		return err
	}
	if name == unsharedFolder && d.hasSafeModes() {
		return d.closeUnshared()
	}
	return d.giveToUser(name)
}

// giveToUser sets the owner and the mode of a new folder, regardless of the umask.
func (d releaseDir) giveToUser(name string) error {
	folder, err := d.OpenFile(name, os.O_RDONLY|unix.O_DIRECTORY, 0)
	if err != nil {
		return err
	}
	defer folder.Close()
	return errors.Join(folder.Chown(d.UID, d.GID), folder.Chmod(0o755))
}

// remove deletes the folder of a release, whether or not it is complete. It renames the folder first, so that a
// half-deleted folder is never mistaken for the release.
func (d releaseDir) remove(number int) error {
	unfinished := releasesFolder + "/" + archive.TempName(strconv.Itoa(number))
	err := archive.Remove(d.Root, unfinished)
	if err == nil && d.has(number) {
		if err = d.Rename(folderOf(number), unfinished); err == nil {
			err = archive.Remove(d.Root, unfinished)
		}
	}
	return err
}
