package datadir

import (
	"crypto/rand"
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"golang.org/x/sys/unix"

	"github.com/supvisors/supvisors/internal/state"
	"github.com/supvisors/supvisors/internal/testutil/slowtest"
)

// The ioctl EXT4_IOC_SHUTDOWN with this flag stops a file system without writing its data or its journal.
const ext4Shutdown, ext4NoLogFlush = 0x8004587d, 2

// newDisk mounts a new ext4 file system. Its cutPower drops whatever was not synced, and mounts it again.
func newDisk(t *testing.T) (top string, cutPower func()) {
	image, top := filepath.Join(t.TempDir(), "image"), t.TempDir()
	if os.Geteuid() != 0 || exec.Command("mkfs.ext4", "-q", image, "16M").Run() != nil {
		t.Skip("needs root and mkfs.ext4")
	}
	mount := func() error { return exec.Command("mount", "-o", "loop,noauto_da_alloc", image, top).Run() }
	if mount() != nil {
		t.Skip("needs loop devices")
	}
	t.Cleanup(func() { _ = unix.Unmount(top, unix.MNT_DETACH) })
	return top, func() {
		dir, err := os.Open(top)
		must(t, err)
		must(t, errors.Join(unix.IoctlSetPointerInt(fd(dir), ext4Shutdown, ext4NoLogFlush), dir.Close()))
		must(t, unix.Unmount(top, unix.MNT_DETACH))
		// Open files may keep the stopped file system alive, so the new one gets an image of its own.
		must(t, exec.Command("cp", "--sparse=always", image, image+"+").Run())
		must(t, os.Remove(image))
		image += "+"
		must(t, mount())
	}
}

// The state and the data have separate journals, so that a sync of one does not save the other.
func TestRestoreSurvivesPowerCutAfterEachStep(t *testing.T) {
	slowtest.SkipIfShort(t)
	stateDisk, cutState := newDisk(t)
	dataDisk, cutData := newDisk(t)
	interruptRestores(t, func() *lab {
		stateDir := filepath.Join(stateDisk, rand.Text())
		l := newLabIn(t, stateDir, filepath.Join(dataDisk, rand.Text()))
		l.cutPower = func() {
			cutData()
			cutState()
			l.state.Close()
			folder, err := state.OpenFolder(stateDir)
			must(t, err)
			t.Cleanup(folder.Close)
			l.state = folder
		}
		return l
	})
}
