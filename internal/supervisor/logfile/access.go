package logfile

import (
	"cmp"
	"errors"
	"io/fs"
	"os"
	"syscall"

	"github.com/supvisors/supvisors/internal/lib/safepath"
)

// Access specifies the owner and permissions of new log files. Unset values are copied from the previous file,
// so that a user who can read one file of a log can read all of them.
type Access struct {
	// UID and GID are -1 if unset.
	UID, GID int
	// Mode is 0 if unset.
	Mode fs.FileMode
	// Refused, if not nil, is called when chown fails for the first file.
	Refused func(error)
	// Complete, if not nil, may set the values that are still unset just before a file is created.
	Complete func(*Access)
}

// inheritFrom fills the unset values from the previous log file, which may be nil.
func (a Access) inheritFrom(before *os.File) Access {
	if before == nil {
		return a
	}
	info, err := before.Stat()
	if err != nil || !info.Mode().IsRegular() {
		return a
	}
	// A chown failure is reported only for the first file.
	a.Refused = nil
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

// create creates a file that never has wider permissions than requested. If another writer has created the file
// first, create opens it unchanged.
func (a Access) create(path string, flags int) (*os.File, error) {
	if a.Complete != nil {
		a.Complete(&a)
	}
	mode := cmp.Or(a.Mode, 0o666)
	f, err := safepath.OpenFile(path, flags|os.O_CREATE|os.O_EXCL, mode)
	// O_EXCL also fails if the path is a dangling symbolic link.
	if errors.Is(err, fs.ErrExist) {
		return safepath.OpenFile(path, flags|os.O_CREATE, mode)
	}
	if err == nil {
		a.Apply(f)
	}
	return f, err
}

// Apply sets the owner and permissions of f. If chown fails, the file keeps its current owner.
func (a Access) Apply(f *os.File) {
	if a.UID >= 0 || a.GID >= 0 {
		if err := f.Chown(a.UID, a.GID); err != nil && a.Refused != nil {
			a.Refused(err)
		}
	}
	if a.Mode != 0 {
		// Chmod overrides the umask. It fails only if another user owns the file.
		_ = f.Chmod(a.Mode)
	}
}
