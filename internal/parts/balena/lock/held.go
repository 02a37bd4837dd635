package lock

import (
	"errors"
	"fmt"
	"os"
	"strings"

	"golang.org/x/sys/unix"
)

// held reports whether a lock is held. One that cannot be examined counts as held.
func (l *Locks) held(p place, mode Mode) bool {
	st, err := p.stat()
	switch {
	case errors.Is(err, unix.ENOENT):
		return false
	case err != nil || mode == Exists || st.Mode&unix.S_IFMT != unix.S_IFREG:
		return true
	}
	// In a container the kernel lists only flocks that a process of the container has taken and still lives: not that of
	// "exec 9>file; flock 9" in a shell, nor those of other containers.
	return listed(st) || l.contained && l.refused(p, st)
}

// listed reports whether the kernel lists a flock of a file.
func listed(st unix.Stat_t) bool {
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

// refused tries to share a flock for a moment, and reports whether that is refused. It keeps the file open for the next time, because
// inotify would report each close to Watch, which then looks again.
func (l *Locks) refused(p place, st unix.Stat_t) bool {
	file := l.tried[p.path]
	var now unix.Stat_t
	if file == nil || unix.Fstat(int(file.Fd()), &now) != nil || now.Ino != st.Ino || now.Dev != st.Dev {
		file.Close()
		delete(l.tried, p.path)
		fd, err := unix.Openat(p.dir, p.name, unix.O_RDONLY|unix.O_NOFOLLOW|unix.O_NONBLOCK|unix.O_CLOEXEC, 0)
		if err != nil {
			return true
		}
		file = os.NewFile(uintptr(fd), p.path)
		l.tried[p.path] = file
	}
	if unix.Flock(int(file.Fd()), unix.LOCK_SH|unix.LOCK_NB) != nil {
		return true
	}
	return unix.Flock(int(file.Fd()), unix.LOCK_UN) != nil
}
