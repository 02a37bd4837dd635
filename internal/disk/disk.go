// Package disk writes files that survive a crash and a power loss: they have the old content or the new one, and never a part of it.
// It follows links as package safepath does.
package disk

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"syscall"

	"github.com/supvisors/supvisors/internal/safepath"
)

// Replace gives a file new content and this mode, whatever the umask is. A reader finds the old content or the new one. Replace writes over what an interrupted
// call has left. Two calls for one path must not overlap.
func Replace(path string, data []byte, mode fs.FileMode) error {
	return replace(path, data, mode, -1, -1)
}

// Rewrite is Replace for a file that keeps its owner and its mode, of which info tells.
func Rewrite(path string, data []byte, info fs.FileInfo) error {
	owner := info.Sys().(*syscall.Stat_t)
	return replace(path, data, info.Mode().Perm(), int(owner.Uid), int(owner.Gid))
}

func replace(path string, data []byte, mode fs.FileMode, uid, gid int) error {
	temp := path + ".tmp"
	err := Write(temp, data, mode, uid, gid)
	if err == nil {
		err = safepath.Rename(temp, path)
	}
	if err != nil {
		_ = Remove(temp) // it may hold the last room of a full disk
		return err
	}
	return SyncDir(filepath.Dir(path))
}

// Write makes a new file, in the place of one that may be there. -1 leaves the owner or the group as it is.
func Write(path string, data []byte, mode fs.FileMode, uid, gid int) error {
	if err := Remove(path); err != nil { // what is there may be anything, of any mode
		return err
	}
	f, err := safepath.OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_EXCL, mode)
	if err != nil {
		return err
	}
	_, err = f.Write(data)
	if uid != -1 || gid != -1 {
		err = errors.Join(err, f.Chown(uid, gid))
	}
	if mode&0o077 != 0 { // the umask may have taken some of it; a file system without modes has the others
		err = errors.Join(err, f.Chmod(mode))
	}
	return errors.Join(err, f.Sync(), f.Close())
}

// Remove removes a file that may be there.
func Remove(path string) error {
	if err := safepath.Remove(path); !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return nil
}

// SyncDir makes the names in a directory survive a power loss.
func SyncDir(dir string) error {
	d, err := safepath.OpenFile(dir, os.O_RDONLY|syscall.O_DIRECTORY, 0)
	if err != nil {
		return err
	}
	return errors.Join(d.Sync(), d.Close())
}
