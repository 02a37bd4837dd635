package logfile

import (
	"cmp"
	"errors"
	"io/fs"
	"os"
	"syscall"

	"github.com/supvisors/supvisors/internal/safepath"
)

// Access is the owner and the permissions of new files of a log. What it leaves open is taken from the file before, so that a user that may read one of
// them may read all.
type Access struct {
	UID, GID int         // -1 leaves it open
	Mode     fs.FileMode // 0 leaves it open
	Refused  func(error) // told if the system does not give the first file to that owner; may be nil
}

// after completes it with that of the file before, if there is one.
func (a Access) after(before *os.File) Access {
	if before == nil {
		return a
	}
	info, err := before.Stat()
	if err != nil || !info.Mode().IsRegular() {
		return a
	}
	a.Refused = nil // it was told of the first file
	if a.Mode == 0 {
		a.Mode = cmp.Or(info.Mode().Perm(), 0o600)
	}
	owner := info.Sys().(*syscall.Stat_t)
	if a.UID < 0 {
		a.UID = int(owner.Uid)
	}
	if a.GID < 0 {
		a.GID = int(owner.Gid)
	}
	return a
}

// create makes a new file, which nobody else can open before it has its permissions. If another writer was faster, that one's file is opened as it is.
func (a Access) create(path string, flags int) (*os.File, error) {
	mode := cmp.Or(a.Mode, 0o666)
	f, err := safepath.OpenFile(path, flags|os.O_CREATE|os.O_EXCL, mode)
	if errors.Is(err, fs.ErrExist) { // or it is a link to a file that is missing
		return safepath.OpenFile(path, flags|os.O_CREATE, mode)
	}
	if err == nil {
		a.Give(f)
	}
	return f, err
}

// Give gives a file to its owner. It keeps the one that it has if the system refuses that.
func (a Access) Give(f *os.File) {
	if a.UID >= 0 || a.GID >= 0 {
		if err := f.Chown(a.UID, a.GID); err != nil && a.Refused != nil {
			a.Refused(err)
		}
	}
	if a.Mode != 0 {
		_ = f.Chmod(a.Mode) // the umask does not count; it fails only for a file that is not ours
	}
}
