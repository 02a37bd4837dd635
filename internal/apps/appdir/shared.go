package appdir

import (
	"errors"
	"fmt"
	"io/fs"
	"path"
	"slices"
	"strings"

	"golang.org/x/sys/unix"

	"github.com/supvisors/supvisors/internal/config"
)

// sharedFolder is the folder in the path of a release or an app that holds the files which outlive versions.
const sharedFolder = config.AppSharedFolder

// linkShared replaces an item of the shared option in the folder of a version by a link into sharedFolder.
func (d Dir) linkShared(folder, item string) error {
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
func (d Dir) seed(own, shared string) error {
	if err := d.makeFolder(path.Dir(shared)); err != nil {
		return err
	}
	source, err := d.root.Lstat(own)
	if err != nil || source.Mode()&fs.ModeSymlink != 0 {
		return nil // The version has no seed. A relative link would lose its target.
	}
	if existing, err := d.root.Lstat(shared); err == nil {
		if existing.IsDir() && source.IsDir() && d.isEmpty(shared) {
			return d.moveEntries(own, shared)
		}
		return nil
	}
	err = d.rename(own, shared)
	if errors.Is(err, unix.EXDEV) {
		return fmt.Errorf("%s/%s is on another file system, and cannot be seeded with the files of the release: "+
			"create it by hand", d.Path, shared)
	}
	return err
}

// moveEntries fills a folder that running programs may have open. It leaves a mounted volume as it is.
func (d Dir) moveEntries(from, to string) error {
	entries, err := fs.ReadDir(d.root.FS(), from)
	for _, e := range entries {
		if err == nil {
			err = d.rename(path.Join(from, e.Name()), path.Join(to, e.Name()))
		}
	}
	if errors.Is(err, unix.EXDEV) {
		return nil
	}
	return err
}

// replaceByLink deletes name, and puts a link in its place. It replaces a file or another link atomically.
func (d Dir) replaceByLink(name, target string) error {
	next := path.Join(path.Dir(name), ".supvisors-link.tmp")
	_ = d.root.Remove(next) // The temporary link exists only after a crash.
	if err := errors.Join(d.makeFolder(path.Dir(name)), d.symlink(target, next)); err != nil {
		return err
	}
	if info, err := d.root.Lstat(name); err == nil && info.IsDir() {
		if err := d.removeAll(name); err != nil {
			return err
		}
	}
	return d.rename(next, name)
}

// linkIfMissing creates a link to target, which is relative to the directory, unless name exists or lies behind a link.
func (d Dir) linkIfMissing(name, target string) error {
	if _, err := d.root.Lstat(name); !errors.Is(err, fs.ErrNotExist) || d.crossesLink(name) {
		return nil
	}
	if err := d.makeFolder(path.Dir(name)); err != nil {
		return err
	}
	return d.symlink(path.Join(d.Path, target), name)
}

// findSharedLinks returns the paths below parent that the folder of a version links to their shared places.
func (d Dir) findSharedLinks(folder, parent string) (names []string) {
	if !d.hasOwn(path.Join(sharedFolder, parent)) {
		return nil
	}
	for _, e := range d.entriesOf(path.Join(folder, parent)) {
		name := path.Join(parent, e.Name())
		if e.IsDir() {
			names = append(names, d.findSharedLinks(folder, name)...)
		} else if d.linksTo(path.Join(folder, name), path.Join(sharedFolder, name)) {
			names = append(names, name)
		}
	}
	return names
}

// hasSharedLink reports whether the folder of a version links any path below parent to its shared place. Unlike
// findSharedLinks, it also searches where the shared folder has nothing, as on a node that the data has left.
func (d Dir) hasSharedLink(folder, parent string) bool {
	return slices.ContainsFunc(d.entriesOf(path.Join(folder, parent)), func(e fs.DirEntry) bool {
		name := path.Join(parent, e.Name())
		return e.IsDir() && d.hasSharedLink(folder, name) ||
			e.Type() == fs.ModeSymlink && d.linksTo(path.Join(folder, name), path.Join(sharedFolder, name))
	})
}

// linksTo reports whether name is the link that replaceByLink or linkIfMissing creates for a target.
func (d Dir) linksTo(name, target string) bool {
	found, _ := d.root.Readlink(name)
	return found == path.Join(d.Path, target)
}
