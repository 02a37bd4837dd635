package logfile

import (
	"io/fs"
	"os"
	"path/filepath"
	"syscall"
	"testing"
)

// TestAccess checks that each new log file gets the requested mode and owner, regardless of the umask and the
// previous file.
func TestAccess(t *testing.T) {
	access := Access{UID: os.Getuid(), GID: os.Getgid(), Mode: 0o660, Refused: func(err error) { t.Error(err) }}
	if os.Getuid() == 0 {
		access.UID, access.GID = 54321, 12345
	}
	path := filepath.Join(t.TempDir(), "log")
	wants := func(when string, mode fs.FileMode, uid, gid int) {
		t.Helper()
		info, err := os.Stat(path)
		if err != nil {
			t.Fatal(err)
		}
		if owner := info.Sys().(*syscall.Stat_t); info.Mode() != mode || int(owner.Uid) != uid ||
			int(owner.Gid) != gid {
			t.Errorf("%s: %v %d:%d, wanted %v %d:%d", when, info.Mode(), owner.Uid, owner.Gid, mode, uid, gid)
		}
	}
	w, err := (*Disks)(nil).Open(access, path, 10, 1)
	if err != nil {
		t.Fatal(err)
	}
	defer w.Close()
	wants("first", 0o660, access.UID, access.GID)
	if err := os.Chmod(path, 0o600); err != nil {
		t.Fatal(err)
	}
	if err := w.Reopen(); err != nil {
		t.Fatal(err)
	}
	wants("one that was there", 0o600, access.UID, access.GID)
	if _, err := w.Write(make([]byte, 10)); err != nil {
		t.Fatal(err)
	}
	wants("rotated", 0o660, access.UID, access.GID)
}

// TestRefusedOwner checks that a log is still written if chown fails.
func TestRefusedOwner(t *testing.T) {
	if os.Getuid() == 0 {
		t.Skip("needs a user who is not root")
	}
	told := 0
	w, err := (*Disks)(nil).Open(Access{UID: 0, GID: -1, Refused: func(error) { told++ }},
		filepath.Join(t.TempDir(), "log"), 1, 1)
	if err != nil {
		t.Fatal(err)
	}
	defer w.Close()
	for range 3 { // Each write starts a new file.
		if _, err := w.Write([]byte("x")); err != nil {
			t.Error(err)
		}
	}
	if told != 1 {
		t.Errorf("told %d times", told)
	}
}
