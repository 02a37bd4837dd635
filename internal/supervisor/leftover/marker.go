package leftover

import (
	"bytes"
	"fmt"
	"os"
	"strings"
	"time"

	"golang.org/x/sys/unix"
)

// A marker is an empty file in memory that a program inherits as descriptor MarkerFD. It identifies descendants that
// have lost their parent, lead a session and overwrite their environment, as the backends of PostgreSQL do.
const (
	MarkerFD     = 213 // Shell scripts do not use this number.
	markerPrefix = "supvisors-tree-"
)

// OpenMarker creates a marker for a child. The caller must close the descriptor.
func OpenMarker(name string) (fd int, err error) {
	fd, err = unix.MemfdCreate(markerPrefix+name, unix.MFD_CLOEXEC)
	return fd, os.NewSyscallError("memfd_create", err)
}

// Mark gives this process a marker, which survives fork and exec.
func Mark(name string) error {
	fd, err := OpenMarker(name)
	if err != nil {
		return err
	}
	defer unix.Close(fd)
	_, err = unix.FcntlInt(uintptr(fd), unix.F_DUPFD, MarkerFD)
	return os.NewSyscallError("fcntl", err)
}

// Marker returns the name of the marker of a process. It returns "" if the process has none or may not be inspected.
func Marker(pid int) string {
	link, _ := os.Readlink(fmt.Sprintf("/proc/%d/fd/%d", pid, MarkerFD))
	name, isMarker := strings.CutPrefix(link, "/memfd:"+markerPrefix)
	if !isMarker {
		return ""
	}
	return strings.TrimSuffix(name, " (deleted)")
}

// environTimeout bounds the read of an environment, which blocks while the process hangs in the kernel.
const environTimeout = time.Second

// Environment returns the variables with which a process was started, or nil if they cannot be read in time.
func Environment(pid int) []string {
	read := make(chan []byte, 1)
	go func() { read <- environ(pid) }()
	select {
	case env := <-read:
		return strings.Split(string(bytes.TrimRight(env, "\x00")), "\x00")
	case <-time.After(environTimeout):
		return nil
	}
}
