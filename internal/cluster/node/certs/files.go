package certs

import (
	"errors"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"

	"github.com/supvisors/supvisors/internal/lib/disk"
)

// newSuffix marks a file that is about to be installed, and backupSuffix marks the backup of a replaced file.
const newSuffix, backupSuffix = ".new", ".former"

// Installation is a set of files that were installed together. The caller must finish it with Commit or
// Rollback.
type Installation struct {
	dir        string
	createdDir bool     // createdDir is true if Install created dir.
	replaced   []string // replaced lists the paths of the installed files.
}

// Install writes files into dir, readable only by their owner. It installs either all files or none, and
// creates dir if necessary. The uid and gid are those of the daemon, or -1 for the current user.
func Install(dir string, files map[string][]byte, uid, gid int) (*Installation, error) {
	i := &Installation{dir: dir}
	err := i.makeDir(uid, gid)
	names := slices.Sorted(maps.Keys(files))
	for _, name := range names {
		if err == nil {
			err = disk.Write(filepath.Join(dir, name)+newSuffix, files[name], 0o600, uid, gid)
		}
	}
	for _, name := range names {
		if err == nil {
			err = i.replace(filepath.Join(dir, name))
		}
	}
	if err == nil {
		err = disk.SyncDir(dir)
	}
	if err == nil {
		return i, nil
	}
	for _, name := range names {
		err = errors.Join(err, disk.Remove(filepath.Join(dir, name)+newSuffix))
	}
	return nil, errors.Join(err, i.Rollback())
}

// replace backs up the file at path and moves the new version into its place.
func (i *Installation) replace(path string) error {
	if err := disk.Remove(path + backupSuffix); err != nil {
		return err
	}
	if err := os.Link(path, path+backupSuffix); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	if err := os.Rename(path+newSuffix, path); err != nil {
		return errors.Join(err, disk.Remove(path+backupSuffix))
	}
	i.replaced = append(i.replaced, path)
	return nil
}

// Rollback restores the files that existed before Install, and removes what Install created.
func (i *Installation) Rollback() (err error) {
	for _, path := range i.replaced {
		restoreErr := os.Rename(path+backupSuffix, path)
		if errors.Is(restoreErr, fs.ErrNotExist) {
			restoreErr = disk.Remove(path)
		}
		err = errors.Join(err, restoreErr)
	}
	if i.createdDir {
		err = errors.Join(err, disk.Remove(i.dir))
	}
	return err
}

// Commit deletes the backups of the replaced files.
func (i *Installation) Commit() (err error) {
	for _, path := range i.replaced {
		err = errors.Join(err, disk.Remove(path+backupSuffix))
	}
	return err
}

func (i *Installation) makeDir(uid, gid int) error {
	if _, err := os.Stat(i.dir); err == nil {
		return nil
	}
	// The parent directories are world-readable, because other users may keep their own directories there.
	if err := os.MkdirAll(filepath.Dir(i.dir), 0o755); err != nil {
		return err
	}
	if err := os.Mkdir(i.dir, 0o700); err != nil {
		return err
	}
	i.createdDir = true
	return os.Chown(i.dir, uid, gid)
}
