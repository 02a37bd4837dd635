package safepath

import (
	"fmt"
	"io/fs"
	"os"

	"golang.org/x/sys/unix"
)

// OpenAs opens a file for reading with O_NONBLOCK, but only if the user uid could open it too. A negative uid stands
// for the effective user. For another user, OpenAs refuses /proc, devices, and files whose ACL omits the user.
func OpenAs(uid int, path string) (*os.File, error) {
	const flag = os.O_RDONLY | unix.O_NONBLOCK
	if uid < 0 || isTrusted(uint32(uid)) {
		return OpenFile(path, flag, 0)
	}
	w := &walker{dir: unix.AT_FDCWD, user: &account{uid: uint32(uid)}}
	defer w.close()
	fd, err := w.openAsUser(path, flag)
	if err != nil {
		return nil, &fs.PathError{Op: "open", Path: path, Err: err}
	}
	return os.NewFile(uintptr(fd), path), nil
}

func (w *walker) openAsUser(path string, flag int) (int, error) {
	if err := w.resolve(path, true); err != nil {
		return -1, err
	}
	// Check before opening, because opening a device has side effects.
	st, err := w.statName()
	if err == nil {
		err = w.checkUserMayRead(&st)
	}
	if err != nil {
		return -1, err
	}
	fd, err := openat(w.dir, w.name, flag|unix.O_NOFOLLOW|unix.O_NOCTTY, 0)
	if err != nil {
		return -1, err
	}
	// Check again, because the name may have been replaced since the first check.
	err = fstat(fd, &st)
	if err == nil {
		err = w.checkUserMayRead(&st)
	}
	if err != nil {
		unix.Close(fd)
		return -1, err
	}
	return fd, nil
}

func (w *walker) checkUserMayRead(file *unix.Stat_t) error {
	isDevice := fileType(file) == unix.S_IFCHR || fileType(file) == unix.S_IFBLK
	if isDevice && !isOutputSink(file, Read) || !w.user.canAccess(Read, file, w.path()) {
		return w.denyUser()
	}
	return w.checkFile(file, Read)
}

// checkUserMaySearch returns an error if the walker acts for a user who may not search its current directory.
func (w *walker) checkUserMaySearch() error {
	if w.user == nil {
		return nil
	}
	dir, err := w.statDir()
	if err == nil && (isProc(w.dir) || !w.user.canAccess(search, &dir, w.dirPath)) {
		return w.denyUser()
	}
	return err
}

func (w *walker) denyUser() error {
	return fmt.Errorf("%w for the user %s", unix.EACCES, w.user.name())
}
