package datadir

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"syscall"

	"golang.org/x/sys/unix"
)

func fd(f *os.File) int { return int(f.Fd()) }

// pin returns a path for a name in an open folder, which stays valid if a user renames one of the folder's parents.
func pin(dir *os.File, name string) string { return fmt.Sprintf("/proc/self/fd/%d/%s", fd(dir), name) }

func ignoreMissing(err error) error {
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	return err
}

// openAt neither follows a link in the last element of name, nor waits for the other end of a FIFO.
func openAt(dir *os.File, name string, flags int) (*os.File, error) {
	path := filepath.Join(dir.Name(), name)
	n, err := unix.Openat(fd(dir), name, flags|unix.O_NOFOLLOW|unix.O_NONBLOCK|unix.O_CLOEXEC, 0o600)
	if err != nil {
		return nil, &fs.PathError{Op: "open", Path: path, Err: err}
	}
	return os.NewFile(uintptr(n), path), nil
}

func exists(dir *os.File, name string) bool {
	return unix.Fstatat(fd(dir), name, new(unix.Stat_t), unix.AT_SYMLINK_NOFOLLOW) == nil
}

// listData returns the entries of a folder, without the reserved ones.
func listData(dir *os.File) ([]string, error) {
	if _, err := dir.Seek(0, io.SeekStart); err != nil {
		return nil, err
	}
	names, err := dir.Readdirnames(0)
	return slices.DeleteFunc(names, func(name string) bool { return slices.Contains(reservedNames, name) }), err
}

// moveEntry renames an entry into another folder. If the name is taken there, the entry gets a suffix.
func moveEntry(from, to *os.File, name string) error {
	target := name
	for n := 2; exists(to, target); n++ {
		target = fmt.Sprintf("%.200s.%d", name, n)
	}
	err := unix.Renameat(fd(from), name, fd(to), target)
	if err == unix.EACCES { // Only root can give a read-only folder another parent.
		if dir, openErr := openAt(from, name, unix.O_DIRECTORY); openErr == nil {
			defer dir.Close()
			if info, statErr := dir.Stat(); statErr == nil && dir.Chmod(info.Mode()|0o200) == nil {
				err = errors.Join(unix.Renameat(fd(from), name, fd(to), target), dir.Chmod(info.Mode()))
			}
		}
	}
	if err != nil {
		return fmt.Errorf("move %s/%s to %s: %w", from.Name(), name, to.Name(), err)
	}
	return nil
}

// copyTree durably copies a private tree with its owners, modes and times.
func copyTree(from, to string) error {
	info, err := os.Lstat(from)
	if err != nil {
		return err
	}
	if info.Mode().Type() == fs.ModeSymlink {
		target, err := os.Readlink(from)
		stat := info.Sys().(*syscall.Stat_t)
		return errors.Join(err, os.Symlink(target, to), os.Lchown(to, int(stat.Uid), int(stat.Gid)))
	}
	flags := os.O_RDONLY | unix.O_NONBLOCK
	source, err := os.OpenFile(from, flags, 0)
	if err != nil {
		return err
	}
	defer source.Close()
	switch info.Mode().Type() {
	case fs.ModeDir:
		var names []string
		names, err = source.Readdirnames(0)
		err = errors.Join(err, os.Mkdir(to, 0o700))
		for i := 0; i < len(names) && err == nil; i++ {
			err = copyTree(filepath.Join(from, names[i]), filepath.Join(to, names[i]))
		}
	case 0:
		flags = os.O_WRONLY | os.O_CREATE | os.O_EXCL
	default:
		return nil
	}
	if err != nil {
		return err
	}
	target, err := os.OpenFile(to, flags, 0o600)
	if err != nil {
		return err
	}
	if !info.IsDir() {
		_, err = io.Copy(target, source)
	}
	return errors.Join(err, copyAccess(info, target), os.Chtimes(to, info.ModTime(), info.ModTime()),
		target.Sync(), target.Close())
}

// copyAccess gives a file the mode of another one, and also its owner if the daemon is root.
func copyAccess(from fs.FileInfo, to *os.File) (err error) {
	if stat := from.Sys().(*syscall.Stat_t); os.Geteuid() == 0 {
		err = to.Chown(int(stat.Uid), int(stat.Gid))
	}
	return errors.Join(err, to.Chmod(from.Mode()))
}

// A fileID tells a file from a later one of the same name. It has no device number, which can change at a boot.
type fileID struct {
	Inode uint64 `json:"inode"`
	// Birth is in Unix nanoseconds, or 0 if it is unknown. File systems reuse the numbers of inodes.
	Birth int64 `json:"birth,omitempty"`
}

func identify(dir int, name string) (id fileID, size int64, err error) {
	var x unix.Statx_t
	if unix.Statx(dir, name, unix.AT_SYMLINK_NOFOLLOW, unix.STATX_BASIC_STATS|unix.STATX_BTIME, &x) == nil {
		return fileID{Inode: x.Ino, Birth: x.Btime.Sec*1e9 + int64(x.Btime.Nsec)}, int64(x.Size), nil
	}
	var stat unix.Stat_t
	err = unix.Fstatat(dir, name, &stat, unix.AT_SYMLINK_NOFOLLOW)
	return fileID{Inode: stat.Ino}, stat.Size, err
}

// searchFiles reports whether an entry below dir that is not a folder matches. It reads no further than necessary, and
// visits a folder's files before its subfolders.
func searchFiles(dir *os.File, matches func(parent *os.File, name string) bool) (isFound bool, err error) {
	var folders []string
	for err == nil {
		var entries []fs.DirEntry
		entries, err = dir.ReadDir(64)
		for _, e := range entries {
			switch {
			case slices.Contains(reservedNames, e.Name()):
			case e.IsDir():
				folders = append(folders, e.Name())
			case matches(dir, e.Name()):
				return true, nil
			}
		}
	}
	if err != io.EOF {
		return false, err
	}
	for _, name := range folders {
		sub, err := openAt(dir, name, unix.O_DIRECTORY)
		if err == nil {
			isFound, err = searchFiles(sub, matches)
			sub.Close()
		}
		if isFound || ignoreMissing(err) != nil {
			return isFound, err
		}
	}
	return false, nil
}
