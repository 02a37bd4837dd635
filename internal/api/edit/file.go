package edit

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"syscall"

	"golang.org/x/sys/unix"

	"github.com/supvisors/supvisors/rpc"
)

// file is a snapshot of the content and the metadata of a configuration file.
type file struct {
	path string
	data []byte // data is nil if the file does not exist.
	mode fs.FileMode
	// uid and gid are -1 if a new file should get the default owner.
	uid, gid int
}

// readFile reads a regular file of maxFile bytes at most. A missing file is no error.
func readFile(path string) (file, error) {
	f := file{path: path}
	// Without O_NONBLOCK, opening a FIFO would block.
	opened, err := os.OpenFile(path, os.O_RDONLY|syscall.O_NONBLOCK, 0)
	if errors.Is(err, fs.ErrNotExist) {
		return f, nil
	} else if err != nil {
		return f, err
	}
	defer opened.Close()
	info, err := opened.Stat()
	if err != nil {
		return f, err
	}
	if !info.Mode().IsRegular() || info.Size() > maxFile {
		return f, fmt.Errorf("%s is not a regular file of at most %d MB", path, maxFile>>20)
	}
	owner := info.Sys().(*syscall.Stat_t)
	f.mode = info.Mode().Perm()
	f.uid = int(owner.Uid)
	f.gid = int(owner.Gid)
	f.data, err = io.ReadAll(io.LimitReader(opened, maxFile+1))
	return f, err
}

// version returns a hash of the path and the content, which detects concurrent changes. It returns "" for a
// missing file.
func (f file) version() string {
	if f.data == nil {
		return ""
	}
	return fmt.Sprintf("%.12x", sha256.Sum256(append([]byte(f.path+"\x00"), f.data...)))
}

// resolvedPath returns the path with symbolic links resolved, so that replacing the file does not replace a
// link.
func (f file) resolvedPath() string {
	if path, err := filepath.EvalSymlinks(f.path); err == nil {
		return path
	}
	return f.path
}

// lockReason returns the reason why the daemon cannot write the file, or "" if it can. A read-only mode is
// respected even if the daemon runs as root.
func (f file) lockReason() string {
	path, self := f.resolvedPath(), os.Geteuid()
	switch dir := filepath.Dir(path); {
	case f.data != nil && (f.mode&0o200 == 0 || unix.Access(path, unix.W_OK) != nil):
		return fmt.Sprintf("%s is read-only. Let the daemon write it, or edit it on the host.", f.path)
	case f.data != nil && self != 0 && self != f.uid:
		return fmt.Sprintf("%s belongs to another user, and would lose its owner. Edit it on the host.", f.path)
	case unix.Access(dir, unix.W_OK) != nil:
		return fmt.Sprintf("The daemon cannot write in %s. Create this folder, or let the daemon write there.", dir)
	}
	return ""
}

func changedFault(path string) error {
	return rpc.NewFault(rpc.Failed, path+" has changed since it was read. Read it again, and repeat the change")
}

// store atomically replaces or removes the file. It fails if the file has changed since it was read.
func (e *Editor) store(ed *edit) error {
	path := ed.old.resolvedPath()
	dir := filepath.Dir(path)
	// The temporary file is hidden, so that an include pattern such as conf.d/* does not match it.
	temp := filepath.Join(dir, "."+filepath.Base(path)+".new")
	if f := ed.new; f.data != nil {
		// After a successful rename, the temporary file no longer exists and Remove has no effect.
		defer os.Remove(temp)
		if err := e.WriteFile(temp, f.data, f.mode, f.uid, f.gid); err != nil {
			return fmt.Errorf("write %s: %w", path, err)
		}
	}
	// Check for concurrent changes as late as possible, because other writers take no lock.
	now, err := readFile(ed.old.path)
	switch {
	case err != nil:
		return err
	case now.version() != ed.old.version():
		return changedFault(ed.old.path)
	case ed.new.data == nil:
		err = os.Remove(path)
	default:
		err = os.Rename(temp, path)
	}
	if err != nil {
		return err
	}
	return e.SyncDir(dir)
}
