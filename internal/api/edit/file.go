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

// file is a configuration file at one moment.
type file struct {
	path     string
	data     []byte // nil if the file does not exist
	mode     fs.FileMode
	uid, gid int // -1 leaves the owner to the system
}

// readFile reads a regular file of maxFile bytes at most. A missing file is no error.
func readFile(path string) (file, error) {
	f := file{path: path}
	opened, err := os.OpenFile(path, os.O_RDONLY|syscall.O_NONBLOCK, 0) // a FIFO would block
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

// version identifies the path and the content.
func (f file) version() string {
	if f.data == nil {
		return ""
	}
	return fmt.Sprintf("%.12x", sha256.Sum256(append([]byte(f.path+"\x00"), f.data...)))
}

// target returns the path behind symbolic links, so that a link stays a link.
func (f file) target() string {
	if path, err := filepath.EvalSymlinks(f.path); err == nil {
		return path
	}
	return f.path
}

// locked returns why the daemon cannot write the file, "" if it can. A mode without write permission also holds for root.
func (f file) locked() string {
	path, self := f.target(), os.Geteuid()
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

// store puts the new file in place of the old one, unless that has changed.
func (e *Editor) store(ed *edit) error {
	path := ed.old.target()
	dir := filepath.Dir(path)
	temp := filepath.Join(dir, "."+filepath.Base(path)+".new") // hidden, so that a pattern such as conf.d/* does not include it
	if f := ed.new; f.data != nil {
		defer os.Remove(temp) // after a rename there is none
		if err := e.WriteFile(temp, f.data, f.mode, f.uid, f.gid); err != nil {
			return fmt.Errorf("write %s: %w", path, err)
		}
	}
	now, err := readFile(ed.old.path) // as late as possible: other writers take no lock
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
