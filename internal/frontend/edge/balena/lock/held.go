package lock

import (
	"errors"
	"fmt"
	"os"
	"strings"

	"golang.org/x/sys/unix"
)

// isHeld reports whether a lock is held. A lock that cannot be examined counts as held.
func (l *Locks) isHeld(p location, mode Mode) bool {
	st, err := p.stat()
	switch {
	case errors.Is(err, unix.ENOENT):
		return false
	case err != nil || mode == Exists || st.Mode&unix.S_IFMT != unix.S_IFREG:
		return true
	}
	// In a container, /proc/locks lists only the flocks of living processes of that container. It misses those
	// of other containers, and the flock of "exec 9>file; flock 9" in a shell.
	return isInProcLocks(st) || l.inContainer && l.isFlockBusy(p, st)
}

// isInProcLocks reports whether /proc/locks lists a flock on the file. It returns true if /proc/locks is
// unreadable.
func isInProcLocks(st unix.Stat_t) bool {
	table, err := os.ReadFile("/proc/locks")
	if err != nil {
		return true
	}
	file := fmt.Sprintf("%02x:%02x:%d", unix.Major(st.Dev), unix.Minor(st.Dev), st.Ino)
	for line := range strings.Lines(string(table)) {
		words := strings.Fields(line)
		if len(words) > 5 && words[1] == "FLOCK" && words[5] == file {
			return true
		}
	}
	return false
}

// isFlockBusy briefly tries to take a shared flock, and reports whether that fails. It keeps the file open for
// the next call, because closing it would wake Watch through inotify, which would call isFlockBusy again.
func (l *Locks) isFlockBusy(p location, st unix.Stat_t) bool {
	file := l.probeFiles[p.path]
	var now unix.Stat_t
	if file == nil || unix.Fstat(int(file.Fd()), &now) != nil || now.Ino != st.Ino || now.Dev != st.Dev {
		file.Close()
		delete(l.probeFiles, p.path)
		fd, err := unix.Openat(p.dir, p.name, unix.O_RDONLY|unix.O_NOFOLLOW|unix.O_NONBLOCK|unix.O_CLOEXEC, 0)
		if err != nil {
			return true
		}
		file = os.NewFile(uintptr(fd), p.path)
		l.probeFiles[p.path] = file
	}
	if unix.Flock(int(file.Fd()), unix.LOCK_SH|unix.LOCK_NB) != nil {
		return true
	}
	return unix.Flock(int(file.Fd()), unix.LOCK_UN) != nil
}
