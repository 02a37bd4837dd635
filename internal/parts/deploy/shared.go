package deploy

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path"
	"strings"

	"golang.org/x/sys/unix"

	"github.com/supvisors/supvisors/internal/archive"
	"github.com/supvisors/supvisors/internal/config"
)

// sharedFolder is the folder in the path of a release or an app that holds the files which outlive versions.
const sharedFolder = config.AppSharedFolder

// linkShared replaces an item of the shared option in the folder of a version by a link into sharedFolder.
func (d releaseDir) linkShared(folder, item string) error {
	own, shared := path.Join(folder, item), path.Join(sharedFolder, item)
	err := d.seed(own, shared)
	if err == nil && strings.HasSuffix(item, "/") {
		err = d.makeFolder(shared)
	}
	if err != nil {
		return err
	}
	return d.replaceByLink(own, path.Join(d.Path, shared))
}

// seed moves a version's own file or folder to its shared place, unless that has content already.
func (d releaseDir) seed(own, shared string) error {
	if err := d.makeFolder(path.Dir(shared)); err != nil {
		return err
	}
	source, err := d.Lstat(own)
	if err != nil || source.Mode()&fs.ModeSymlink != 0 {
		return nil // The version has no seed. A relative link would lose its target.
	}
	if existing, err := d.Lstat(shared); err == nil {
		if existing.IsDir() && source.IsDir() && d.isEmpty(shared) {
			return d.moveEntries(own, shared)
		}
		return nil
	}
	err = d.Rename(own, shared)
	if errors.Is(err, unix.EXDEV) {
		return fmt.Errorf("%s/%s is on another file system, and cannot be seeded with the files of the release: "+
			"create it by hand", d.Path, shared)
	}
	return err
}

func (d releaseDir) isEmpty(name string) bool {
	folder, err := d.OpenFile(name, os.O_RDONLY|unix.O_DIRECTORY, 0)
	if err != nil {
		return false
	}
	defer folder.Close()
	_, err = folder.Readdirnames(1)
	return err == io.EOF
}

// moveEntries fills a folder that running programs may have open. It leaves a mounted volume as it is.
func (d releaseDir) moveEntries(from, to string) error {
	entries, err := fs.ReadDir(d.FS(), from)
	for _, e := range entries {
		if err == nil {
			err = d.Rename(path.Join(from, e.Name()), path.Join(to, e.Name()))
		}
	}
	if errors.Is(err, unix.EXDEV) {
		return nil
	}
	return err
}

func (d releaseDir) replaceByLink(name, target string) error {
	if err := errors.Join(d.makeFolder(path.Dir(name)), archive.Remove(d.Root, name)); err != nil {
		return err
	}
	if err := d.Symlink(target, name); err != nil {
		return err
	}
	return d.Lchown(name, d.UID, d.GID)
}

// linkIfMissing creates a link to target, which is relative to the directory, unless name exists or lies behind a link.
func (d releaseDir) linkIfMissing(name, target string) error {
	if _, err := d.Lstat(name); !errors.Is(err, fs.ErrNotExist) || d.crossesLink(name) {
		return nil
	}
	if err := d.makeFolder(path.Dir(name)); err != nil {
		return err
	}
	if err := d.Symlink(path.Join(d.Path, target), name); err != nil {
		return err
	}
	return d.Lchown(name, d.UID, d.GID)
}

// crossesLink reports whether name or one of its parents is a symbolic link.
func (d releaseDir) crossesLink(name string) bool {
	for ; name != path.Dir(name); name = path.Dir(name) {
		if _, err := d.Readlink(name); err == nil {
			return true
		}
	}
	return false
}

// hasOwn reports whether name exists, and is reached without a symbolic link.
func (d releaseDir) hasOwn(name string) bool {
	_, err := d.Lstat(name)
	return err == nil && !d.crossesLink(name)
}

// hasContent reports whether name is neither missing nor an empty folder. It returns true if that is unknown.
func (d releaseDir) hasContent(name string) bool {
	info, err := d.Lstat(name)
	if err != nil {
		return !errors.Is(err, fs.ErrNotExist)
	}
	return !info.IsDir() || !d.isEmpty(name)
}

// mountID identifies a mounted file system. Files can be renamed only within one.
type mountID struct{ device, mount uint64 }

// mountOf returns the mount of the folder name, or else of its closest parent that exists.
func (d releaseDir) mountOf(name string) mountID {
	folder, err := d.OpenFile(name, os.O_RDONLY|unix.O_DIRECTORY, 0)
	if err != nil {
		if name == path.Dir(name) {
			return mountID{}
		}
		return d.mountOf(path.Dir(name))
	}
	defer folder.Close()
	// A failure, or Linux before 5.8, leaves a field zero. The rename itself then reports a difference.
	var info unix.Stat_t
	var extended unix.Statx_t
	_ = unix.Fstat(int(folder.Fd()), &info)
	_ = unix.Statx(int(folder.Fd()), "", unix.AT_EMPTY_PATH, unix.STATX_MNT_ID, &extended)
	return mountID{device: uint64(info.Dev), mount: extended.Mnt_id}
}

// findSharedLinks returns the paths below parent that the folder of a version links to their shared places.
func (d releaseDir) findSharedLinks(folder, parent string) (names []string) {
	if !d.hasOwn(path.Join(sharedFolder, parent)) {
		return nil
	}
	for _, e := range d.entriesOf(path.Join(folder, parent)) {
		name := path.Join(parent, e.Name())
		if e.IsDir() {
			names = append(names, d.findSharedLinks(folder, name)...)
		} else if target, _ := d.Readlink(path.Join(folder, name)); target == path.Join(d.Path, sharedFolder, name) {
			names = append(names, name)
		}
	}
	return names
}

// entriesOf returns the entries of a folder, or nil if name is no readable folder.
func (d releaseDir) entriesOf(name string) []fs.DirEntry {
	folder, err := d.OpenFile(name, os.O_RDONLY|unix.O_DIRECTORY, 0)
	if err != nil {
		return nil
	}
	defer folder.Close()
	entries, _ := folder.ReadDir(-1)
	return entries
}
