package disk

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"syscall"

	"github.com/supvisors/supvisors/internal/lib/safepath"
)

// Replace atomically replaces the content of a file and sets its mode, regardless of the umask. Readers see
// either the old or the new content. Replace overwrites the temporary file that an interrupted call has left.
// Calls for the same path must not run concurrently.
func Replace(path string, data []byte, mode fs.FileMode) error {
	return replace(path, data, mode, -1, -1)
}

// Rewrite is like [Replace], but gives the file the owner and the mode in info, which describes the existing
// file.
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
		_ = Remove(temp) // The temporary file may occupy the last free space of the disk.
		return err
	}
	return SyncDir(filepath.Dir(path))
}

// Write removes any file at path, and then creates and syncs a new one. It is not atomic. A uid or gid of -1
// leaves that ID unchanged.
func Write(path string, data []byte, mode fs.FileMode, uid, gid int) error {
	// An existing file is not reused, because it may have any type or mode.
	if err := Remove(path); err != nil {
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
	// Restore the group and other bits that the umask may have cleared. Private files skip the chmod, so that
	// they can also be written on file systems without modes.
	if mode&0o077 != 0 {
		err = errors.Join(err, f.Chmod(mode))
	}
	return errors.Join(err, f.Sync(), f.Close())
}

// Remove removes a file. It returns nil if the file does not exist.
func Remove(path string) error {
	if err := safepath.Remove(path); !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return nil
}

// SyncDir flushes a directory to disk, so that created, renamed and removed names survive a power loss.
func SyncDir(dir string) error {
	d, err := safepath.OpenFile(dir, os.O_RDONLY|syscall.O_DIRECTORY, 0)
	if err != nil {
		return err
	}
	return errors.Join(d.Sync(), d.Close())
}
