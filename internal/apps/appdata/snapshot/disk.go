package snapshot

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"golang.org/x/sys/unix"
)

// ErrNoSpace means that an operation was refused because it would fill a disk.
var ErrNoSpace = errors.New("not enough free disk space")

// IsNoSpace reports whether err is ErrNoSpace, or comes from a disk that is full or over its quota.
func IsNoSpace(err error) bool {
	return errors.Is(err, ErrNoSpace) || errors.Is(err, unix.ENOSPC) || errors.Is(err, unix.EDQUOT)
}

// Reserve returns how many bytes must stay free on a file system of the total size. A nil Reserve keeps none.
type Reserve func(total uint64) uint64

// check returns an error unless the file system of dir can take size more bytes.
func (r Reserve) check(dir string, size int64) error {
	var stat unix.Statfs_t
	if err := unix.Statfs(dir, &stat); err != nil {
		return &fs.PathError{Op: "statfs", Path: dir, Err: err}
	}
	free, total := stat.Bavail*uint64(stat.Bsize), stat.Blocks*uint64(stat.Bsize)
	var reserved uint64
	if r != nil {
		reserved = r(total)
	}
	// Some file systems report no size.
	if total == 0 || free >= reserved && free-reserved >= uint64(size) {
		return nil
	}
	if resolved, err := filepath.EvalSymlinks(dir); err == nil { // Users cannot find a folder below /proc/self/fd.
		dir = resolved
	}
	return fmt.Errorf("%w in %s: the data needs %d MB more, %d MB are free, and %d MB must stay free",
		ErrNoSpace, dir, size>>20+1, free>>20, reserved>>20)
}

// createTemp returns a file without a name, so that the kernel frees its space even if the daemon is killed.
func createTemp(dir string) (*os.File, error) {
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return nil, err
	}
	file, err := os.CreateTemp(dir, ".snapshot-")
	if err == nil {
		os.Remove(file.Name())
	}
	return file, err
}

// writeSparsely returns a visitor that fills a new file, and leaves holes for the parts that are zero.
func writeSparsely(file *os.File) visitor {
	return func(offset int64, data []byte) error {
		if isZero(data) {
			return file.Truncate(offset + int64(len(data)))
		}
		_, err := file.WriteAt(data, offset)
		return err
	}
}

// syncFile flushes a file or its whole file system to the disk. Tests replace it to simulate a power cut.
var syncFile = func(file *os.File, wholeFileSystem bool) error {
	if wholeFileSystem {
		return os.NewSyscallError("syncfs", unix.Syncfs(int(file.Fd())))
	}
	return file.Sync()
}

// Remove is like os.RemoveAll, but also removes read-only folders if the daemon is not root.
func Remove(dir string) error {
	err := os.RemoveAll(dir)
	if !errors.Is(err, fs.ErrPermission) {
		return err
	}
	root, err := os.OpenRoot(dir)
	if err != nil {
		return err
	}
	defer root.Close()
	// RemoveAll reports each folder that stays closed.
	fs.WalkDir(root.FS(), ".", func(name string, d fs.DirEntry, err error) error {
		if err == nil && d.IsDir() {
			root.Chmod(name, 0o700)
		}
		return nil
	})
	return os.RemoveAll(dir)
}
