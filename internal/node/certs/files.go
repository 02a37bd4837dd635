package certs

import (
	"errors"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"

	"github.com/supvisors/supvisors/internal/disk"
)

// The endings of files that are about to take their place, and of those whose place was taken.
const fresh, former = ".new", ".former"

// Installation is a set of files that took their places together. Undo or Keep is to be called.
type Installation struct {
	dir      string
	made     bool     // the folder was made for them
	replaced []string // paths of those that are in place
}

// Install puts files into a folder for the owner alone: all of them, or none. The folder is made if there is none. uid and gid are those of the daemon, or
// -1 for the current user.
func Install(dir string, files map[string][]byte, uid, gid int) (*Installation, error) {
	i := &Installation{dir: dir}
	err := i.makeDir(uid, gid)
	names := slices.Sorted(maps.Keys(files))
	for _, name := range names {
		if err == nil {
			err = disk.Write(filepath.Join(dir, name)+fresh, files[name], 0o600, uid, gid)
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
		err = errors.Join(err, disk.Remove(filepath.Join(dir, name)+fresh))
	}
	return nil, errors.Join(err, i.Undo())
}

// replace gives the place of a file to its successor.
func (i *Installation) replace(path string) error {
	if err := disk.Remove(path + former); err != nil {
		return err
	}
	if err := os.Link(path, path+former); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	if err := os.Rename(path+fresh, path); err != nil {
		return errors.Join(err, disk.Remove(path+former))
	}
	i.replaced = append(i.replaced, path)
	return nil
}

// Undo brings back what was there.
func (i *Installation) Undo() (err error) {
	for _, path := range i.replaced {
		back := os.Rename(path+former, path)
		if errors.Is(back, fs.ErrNotExist) {
			back = disk.Remove(path)
		}
		err = errors.Join(err, back)
	}
	if i.made {
		err = errors.Join(err, disk.Remove(i.dir))
	}
	return err
}

// Keep gives up what was there.
func (i *Installation) Keep() (err error) {
	for _, path := range i.replaced {
		err = errors.Join(err, disk.Remove(path+former))
	}
	return err
}

func (i *Installation) makeDir(uid, gid int) error {
	if _, err := os.Stat(i.dir); err == nil {
		return nil
	}
	if err := os.MkdirAll(filepath.Dir(i.dir), 0o755); err != nil { // others may have theirs there
		return err
	}
	if err := os.Mkdir(i.dir, 0o700); err != nil {
		return err
	}
	i.made = true
	return os.Chown(i.dir, uid, gid)
}
