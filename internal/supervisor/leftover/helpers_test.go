package leftover

import (
	"os"
	"os/exec"
	"syscall"
	"testing"
	"time"

	"golang.org/x/sys/unix"
)

// An heir describes what a process has inherited. The zero value inherits nothing, and leads a process group.
type heir struct {
	group         int
	env           []string
	stdin, stdout *os.File
	// marker is the file at MarkerFD.
	marker *os.File
}

// programEnv is the environment of the program g:p.
var programEnv = []string{"SUPERVISOR_GROUP_NAME=g", "SUPERVISOR_PROCESS_NAME=p"}

// start starts a sleeping child. It ends with the test, or when end is called.
func (h heir) start(t *testing.T) (p Process, end func()) {
	t.Helper()
	cmd := exec.Command("sleep", "1000")
	cmd.Env = append([]string{"LC_ALL=C"}, h.env...)
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true, Pgid: h.group}
	if h.stdin != nil {
		cmd.Stdin = h.stdin
	}
	if h.stdout != nil {
		cmd.Stdout = h.stdout
	}
	if h.marker != nil {
		cmd.ExtraFiles = append(make([]*os.File, MarkerFD-3), h.marker)
	}
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	end = func() {
		cmd.Process.Kill()
		cmd.Wait()
	}
	t.Cleanup(end)
	p, _, _ = Lookup(cmd.Process.Pid)
	return p, end
}

func newPipe(t *testing.T) (read, write *os.File, inode uint64) {
	t.Helper()
	read, write, err := os.Pipe()
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		read.Close()
		write.Close()
	})
	var s unix.Stat_t
	if err := unix.Fstat(int(read.Fd()), &s); err != nil {
		t.Fatal(err)
	}
	return read, write, s.Ino
}

func newMarker(t *testing.T, name string) *os.File {
	t.Helper()
	fd, err := OpenMarker(name)
	if err != nil {
		t.Fatal(err)
	}
	marker := os.NewFile(uintptr(fd), name)
	t.Cleanup(func() { marker.Close() })
	return marker
}

func await(t *testing.T, what string, isDone func() bool) {
	t.Helper()
	ticks, deadline := time.Tick(10*time.Millisecond), time.After(time.Minute)
	for !isDone() {
		select {
		case <-ticks:
		case <-deadline:
			t.Fatal("timed out waiting for " + what)
		}
	}
}
