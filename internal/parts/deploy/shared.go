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

// linkShared replaces the paths of the shared option in a new version by links into sharedFolder.
func (d releaseDir) linkShared(number int) error {
	for _, item := range d.Shared {
		name, isFolder := strings.CutSuffix(item, "/")
		own, shared := path.Join(folderOf(number), name), path.Join(sharedFolder, name)
		err := d.seed(own, shared)
		if err == nil && isFolder {
			err = d.makeFolder(shared)
		}
		if err == nil {
			err = d.replaceByLink(own, path.Join(d.Path, shared))
		}
		if err != nil {
			return fmt.Errorf("shared: %s: %w", item, err)
		}
	}
	return nil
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
		return fmt.Errorf("%s/%s is on another file system, and cannot be seeded: create it by hand", d.Path, shared)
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
