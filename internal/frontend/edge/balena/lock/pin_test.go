package lock

import (
	"errors"
	"os"
	"path/filepath"
	"syscall"
	"testing"
)

// systemd-tmpfiles cleans a directory only if it gets an exclusive lock on it.
func TestPin(t *testing.T) {
	legacy := filepath.Join(t.TempDir(), "balena", "updates.lock")
	l := open(t, Exists, []string{legacy})
	if err := errors.Join(l.PrepareLegacy(), l.Pin()); err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	for _, path := range []string{l.Dir(), filepath.Dir(legacy)} {
		dir, err := os.Open(path)
		if err != nil {
			t.Fatal(err)
		}
		defer dir.Close()
		if err := syscall.Flock(int(dir.Fd()), syscall.LOCK_EX|syscall.LOCK_NB); err != syscall.EWOULDBLOCK {
			t.Errorf("lock %s: got %v, want EWOULDBLOCK", path, err)
		}
	}
}
