package deploy

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"strconv"

	"golang.org/x/sys/unix"

	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/parts/deploy/archive"
	"github.com/supvisors/supvisors/internal/safepath"
)

// The names in the path of a release.
const currentLink, releasesFolder = "current", "releases"

// releaseDir is the path of a release. The user of the release may own it, so no link in it leads the daemon elsewhere.
type releaseDir struct {
	*os.Root
	config.Release
}

func openReleaseDir(r config.Release) (releaseDir, error) {
	root, err := safepath.OpenRoot(r.Path)
	if safepath.Refusal(err) != nil {
		err = fmt.Errorf("path of [release:%s]: %w", r.Name, err)
	} else if err != nil {
		err = fmt.Errorf("path of [release:%s]: %w; make the folder", r.Name, err)
	}
	return releaseDir{Root: root, Release: r}, err
}

func folderOf(number int) string { return releasesFolder + "/" + strconv.Itoa(number) }

func (d releaseDir) has(number int) bool {
	info, err := d.Lstat(folderOf(number))
	return err == nil && info.IsDir()
}

// maxNumber tells numbers from the dates by which Capistrano names its folders.
const maxNumber = 1_000_000

// greatest returns the greatest number that a folder has.
func (d releaseDir) greatest() (greatest int) {
	entries, _ := fs.ReadDir(d.FS(), releasesFolder) // there may be none yet
	for _, e := range entries {
		if number, err := strconv.Atoi(e.Name()); err == nil && number < maxNumber {
			greatest = max(greatest, number)
		}
	}
	return greatest
}

// current returns the target of the link, "" if there is none.
func (d releaseDir) current() (string, error) {
	target, err := d.Readlink(currentLink)
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return "", nil
	case errors.Is(err, unix.EINVAL):
		return "", fmt.Errorf("%s/%s is no link: move it to another name, and make %[2]s a link to that", d.Path,
			currentLink)
	}
	return target, err
}

// link makes current point to a target in one step; "" removes it.
func (d releaseDir) link(target string) error {
	const next = "." + currentLink + ".tmp"
	before, err := d.current()
	switch {
	case err != nil || before == target:
		return err
	case target == "":
		err = d.Remove(currentLink)
	default:
		_ = d.Remove(next) // it is there only after a crash
		if err = errors.Join(d.Symlink(target, next), d.Lchown(next, d.UID, d.GID)); err == nil {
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

// folders opens the folder of all releases, which it makes if there is none.
func (d releaseDir) folders() (*os.Root, error) {
	if d.Mkdir(releasesFolder, 0o755) == nil {
		if err := errors.Join(d.Lchown(releasesFolder, d.UID, d.GID), d.Chmod(releasesFolder, 0o755)); err != nil {
			return nil, err
		}
	}
	return d.OpenRoot(releasesFolder)
}

// remove removes the folder of a release, finished or not. A folder that loses its files does not keep its number meanwhile.
func (d releaseDir) remove(number int) error {
	unfinished := releasesFolder + "/" + archive.Unfinished(strconv.Itoa(number))
	err := archive.Remove(d.Root, unfinished)
	if err == nil && d.has(number) {
		if err = d.Rename(folderOf(number), unfinished); err == nil {
			err = archive.Remove(d.Root, unfinished)
		}
	}
	return err
}
