// Package safepath opens and changes files by path without following a link that another user has planted.
//
// A daemon that runs as root works in directories of less privileged users: it writes their logs and reads their
// variables. Such a user can replace any name there by a link to a file of root. The functions of this package resolve
// a path one component at a time, with a descriptor for each directory, and apply these rules:
//
//   - A symbolic link of root or of the effective user is followed.
//   - A symbolic link of another user is followed only if it gives that user nothing new. The user must own the
//     target, be allowed to open it, or be allowed to replace the files of the directory that holds it.
//   - A file with several hard links, in a directory that other users can write, is used only if those users may
//     open it themselves.
//
// Otherwise the error wraps a [*RefusedError], and nothing was changed. The package holds no lock and no cache, so a
// file system that hangs blocks only the calls that use it. It needs Linux 3.12.
package safepath

import (
	"errors"
	"io/fs"
	"os"

	"golang.org/x/sys/unix"
)

// Access is what a caller wants to do with a file. The values are those of the permission bits.
type Access uint32

// The kinds of access.
const (
	Read   Access = 4
	Write  Access = 2
	search Access = 1
)

func accessOf(flag int) Access {
	switch flag & (os.O_WRONLY | os.O_RDWR) {
	case os.O_WRONLY:
		return Write
	case os.O_RDWR:
		return Read | Write
	}
	return Read
}

// OpenFile is like [os.OpenFile]. A caller that must not wait for the other end of a FIFO passes O_NONBLOCK.
func OpenFile(path string, flag int, perm fs.FileMode) (*os.File, error) {
	fd, err := open(path, flag, perm)
	if err != nil {
		return nil, &fs.PathError{Op: "open", Path: path, Err: err}
	}
	return os.NewFile(uintptr(fd), path), nil
}

// open tries again if the file is replaced meanwhile, as happens when a log is rotated.
func open(path string, flag int, perm fs.FileMode) (fd int, err error) {
	const tries = 5
	for range tries {
		fd, err = openOnce(path, flag, perm)
		if err != errReplaced {
			break
		}
	}
	return fd, err
}

func openOnce(path string, flag int, perm fs.FileMode) (int, error) {
	const exclusive = os.O_CREATE | os.O_EXCL
	access := accessOf(flag)
	w, err := walk(path, flag&unix.O_NOFOLLOW == 0 && flag&exclusive != exclusive)
	if err != nil {
		return -1, err
	}
	defer w.close()
	// The first check keeps the open from having an effect: it may create a file or wake a device.
	if flag&exclusive == exclusive {
		err = w.checkDir()
	} else {
		err = w.checkName(access)
	}
	if err != nil {
		return -1, err
	}
	openFlag := flag&^os.O_TRUNC | unix.O_NOCTTY
	if !w.procLink {
		openFlag |= unix.O_NOFOLLOW
	}
	fd, err := openat(w.dir, w.name, openFlag, uint32(perm.Perm()))
	if err != nil {
		return -1, err
	}
	// The second check is the one that counts, because the name may stand for another file by now.
	var st unix.Stat_t
	if err = fstat(fd, &st); err == nil {
		err = w.checkOpened(&st, access)
	}
	if err == nil && flag&os.O_TRUNC != 0 && fileType(&st) == unix.S_IFREG {
		err = ignoringEINTR(func() error { return unix.Ftruncate(fd, 0) })
	}
	if err != nil {
		unix.Close(fd)
		return -1, err
	}
	return fd, nil
}

// ErrNotRegular is the error of [OpenRegular] for a FIFO, a device, a socket or a directory.
var ErrNotRegular = errors.New("not a regular file")

// OpenRegular opens a regular file for reading. It never waits for the writer of a FIFO.
func OpenRegular(path string) (*os.File, fs.FileInfo, error) {
	file, err := OpenFile(path, os.O_RDONLY|unix.O_NONBLOCK, 0)
	if err != nil {
		return nil, nil, err
	}
	info, err := file.Stat()
	if err == nil && !info.Mode().IsRegular() {
		err = &fs.PathError{Op: "open", Path: path, Err: ErrNotRegular}
	}
	if err != nil {
		file.Close()
		return nil, nil, err
	}
	return file, info, nil
}

// Stat is like [os.Stat]. It refuses what [OpenFile] would refuse to read.
func Stat(path string) (fs.FileInfo, error) {
	file, err := OpenFile(path, unix.O_PATH, 0)
	if err != nil {
		return nil, err
	}
	defer file.Close()
	return file.Stat()
}

// Resolve returns the path without symbolic links at which a file is or would be created, if the access is allowed.
// The result is safe to use only with the functions of this package.
func Resolve(path string, access Access) (string, error) {
	w, err := walk(path, true)
	if err == nil {
		defer w.close()
		err = w.checkName(access)
	}
	if err != nil {
		return "", &fs.PathError{Op: "open", Path: path, Err: err}
	}
	return w.path(), nil
}

// Check returns the reason for which an access to a path would be refused now, or nil. It opens no file, and ignores
// all other errors.
func Check(path string, access Access) *RefusedError {
	_, err := Resolve(path, access)
	return Refusal(err)
}

// OpenRoot is like [os.OpenRoot], for a directory in which the caller will create and remove files.
func OpenRoot(path string) (*os.Root, error) {
	dir, err := OpenDir(path)
	if err != nil {
		return nil, err
	}
	defer dir.Close()
	want, err := dir.Stat()
	if err != nil {
		return nil, err
	}
	// A Root cannot be made from a descriptor, so the path is opened again and the two are compared. With the slash,
	// the open fails for a FIFO instead of waiting.
	root, err := os.OpenRoot(path + "/")
	if err != nil {
		return nil, err
	}
	got, err := root.Stat(".")
	if err == nil && !os.SameFile(got, want) {
		err = &fs.PathError{Op: "open", Path: path, Err: errReplaced}
	}
	if err != nil {
		root.Close()
		return nil, err
	}
	return root, nil
}

// OpenDir opens a directory that the caller will change.
func OpenDir(path string) (*os.File, error) {
	if path == "" {
		return nil, &fs.PathError{Op: "open", Path: path, Err: unix.ENOENT}
	}
	fd := -1
	err := At(path+"/.", func(dir int, name string) (err error) {
		fd, err = openat(dir, name, os.O_RDONLY|unix.O_DIRECTORY, 0)
		return err
	})
	if err != nil {
		return nil, &fs.PathError{Op: "open", Path: path, Err: err}
	}
	return os.NewFile(uintptr(fd), path), nil
}
