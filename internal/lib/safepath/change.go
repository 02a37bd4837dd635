package safepath

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"strconv"
	"time"

	"golang.org/x/sys/unix"
)

// At calls change with a descriptor of the path's parent directory and with the last component of the path. The
// callback may create, rename or remove that name, but must not follow a symbolic link there. At repeats the
// callback if it returns EINTR.
func At(path string, change func(dir int, name string) error) error {
	w, err := walk(path, false)
	if err != nil {
		return err
	}
	defer w.close()
	if err := w.checkDir(); err != nil {
		return err
	}
	return ignoringEINTR(func() error { return change(w.dir, w.name) })
}

// Remove is like [os.Remove].
func Remove(path string) error {
	return pathError("remove", path, At(path, func(dir int, name string) error {
		err := unix.Unlinkat(dir, name, 0)
		if err == unix.EISDIR {
			return unix.Unlinkat(dir, name, unix.AT_REMOVEDIR)
		}
		return err
	}))
}

// Rename is like [os.Rename].
func Rename(from, to string) error { return atBoth("rename", from, to, unix.Renameat) }

// Link is like [os.Link].
func Link(from, to string) error {
	return atBoth("link", from, to, func(fromDir int, fromName string, toDir int, toName string) error {
		return unix.Linkat(fromDir, fromName, toDir, toName, 0)
	})
}

func atBoth(op, from, to string, change func(fromDir int, fromName string, toDir int, toName string) error) error {
	err := At(from, func(fromDir int, fromName string) error {
		return At(to, func(toDir int, toName string) error { return change(fromDir, fromName, toDir, toName) })
	})
	if err != nil {
		return &os.LinkError{Op: op, Old: from, New: to, Err: err}
	}
	return nil
}

// MkdirAll is like [os.MkdirAll].
func MkdirAll(path string, perm fs.FileMode) error {
	path = filepath.Clean(path)
	info, err := Stat(path)
	switch {
	case err == nil && info.IsDir():
		return nil
	case err == nil:
		return pathError("mkdir", path, unix.ENOTDIR)
	case AsRefused(err) != nil:
		return err
	}
	if parent := filepath.Dir(path); parent != path {
		if err := MkdirAll(parent, perm); err != nil {
			return err
		}
	}
	err = At(path, func(dir int, name string) error { return unix.Mkdirat(dir, name, uint32(perm.Perm())) })
	if info, statErr := Stat(path); statErr == nil && info.IsDir() {
		return nil // Another process may have created the directory first.
	}
	return pathError("mkdir", path, err)
}

// Touch sets the access and modification times of a file. It does not follow a link in the last component.
func Touch(path string, t time.Time) error {
	spec, err := unix.TimeToTimespec(t)
	if err == nil {
		err = At(path, func(dir int, name string) error {
			return unix.UtimesNanoAt(dir, name, []unix.Timespec{spec, spec}, unix.AT_SYMLINK_NOFOLLOW)
		})
	}
	return pathError("chtimes", path, err)
}

var errNotOurSocket = errors.New("the socket was replaced by another file, or has a hard link: remove it")

// ChownSocket changes the owner of a Unix socket's file. A uid or gid of -1 leaves that ID unchanged.
func ChownSocket(path string, uid, gid int) error {
	return pathError("chown", path, atSocket(path, func(fd int, _ *unix.Stat_t) error {
		return unix.Fchownat(fd, "", uid, gid, unix.AT_EMPTY_PATH)
	}))
}

// ChmodSocket changes the permissions of the file of a Unix socket.
func ChmodSocket(path string, perm fs.FileMode) error {
	mode := uint32(perm.Perm())
	return pathError("chmod", path, atSocket(path, func(fd int, st *unix.Stat_t) error {
		if st.Mode&0o777 == mode {
			return nil
		}
		// fchmod does not take an O_PATH descriptor.
		err := unix.Chmod("/proc/self/fd/"+strconv.Itoa(fd), mode)
		// ENOENT means that /proc is not mounted. The fallback, Fchmodat with an empty path, needs Linux 6.6.
		if err == unix.ENOENT {
			err = unix.Fchmodat(fd, "", mode, unix.AT_EMPTY_PATH)
		}
		return err
	}))
}

// atSocket calls change with an O_PATH descriptor of a socket file. It fails if the path is a symbolic link, or
// if the file has several hard links.
func atSocket(path string, change func(fd int, st *unix.Stat_t) error) error {
	fd, err := open(path, unix.O_PATH|unix.O_NOFOLLOW|os.O_WRONLY, 0)
	if err != nil {
		return err
	}
	defer unix.Close(fd)
	var st unix.Stat_t
	if err := fstat(fd, &st); err != nil {
		return err
	}
	if fileType(&st) != unix.S_IFSOCK || st.Nlink > 1 {
		return errNotOurSocket
	}
	return ignoringEINTR(func() error { return change(fd, &st) })
}

func pathError(op, path string, err error) error {
	if err == nil {
		return nil
	}
	return &fs.PathError{Op: op, Path: path, Err: err}
}
