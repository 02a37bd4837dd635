package safepath

import (
	"errors"
	"io/fs"
	"os"

	"golang.org/x/sys/unix"
)

// Access is the kind of access that a caller needs to a file. The values equal the Unix permission bits.
type Access uint32

// These are the kinds of access. They can be combined with |.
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

// open opens a file and returns its descriptor. It retries if the file is replaced meanwhile, as in a log
// rotation.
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
	// Check before opening, because opening has side effects: it may create a file or activate a device.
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
	// Check again on the open descriptor, because the name may have been replaced since the first check.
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

// Stat is like [os.Stat], but refuses the paths that [OpenFile] would refuse to open for reading.
func Stat(path string) (fs.FileInfo, error) {
	file, err := OpenFile(path, unix.O_PATH, 0)
	if err != nil {
		return nil, err
	}
	defer file.Close()
	return file.Stat()
}

// Resolve checks that the access is allowed, and returns the path with all symbolic links resolved. The file
// need not exist. The result is safe to use only with the functions of this package.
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

// Check returns the reason why the access to path would be refused now, or nil. It does not open the file, and
// ignores all other errors.
func Check(path string, access Access) *RefusedError {
	_, err := Resolve(path, access)
	return AsRefused(err)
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
