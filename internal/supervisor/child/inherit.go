package child

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"strconv"

	"golang.org/x/sys/unix"
)

// SetCloseOnExec marks all descriptors from 3 upwards as close-on-exec. Otherwise the children would inherit
// the locks and pipes of the script that started the daemon, and keep them open.
func SetCloseOnExec() error {
	// CloseRange fails on Linux before 5.11 and under the seccomp profile of old Docker versions.
	if unix.CloseRange(3, ^uint(0), unix.CLOSE_RANGE_CLOEXEC) == nil {
		return nil
	}
	fds, err := openDescriptors()
	if err != nil {
		return fmt.Errorf("cannot prevent child processes from inheriting the daemon's file descriptors: %w", err)
	}
	for _, fd := range fds {
		if fd > 2 {
			unix.CloseOnExec(fd)
		}
	}
	return nil
}

// openDescriptors lists the open descriptors of this process. The list may also contain closed ones.
func openDescriptors() (fds []int, err error) {
	entries, err := os.ReadDir("/proc/self/fd")
	if errors.Is(err, fs.ErrNotExist) { // A chroot may have no /proc.
		return possibleDescriptors()
	}
	for _, entry := range entries {
		if fd, err := strconv.Atoi(entry.Name()); err == nil {
			fds = append(fds, fd)
		}
	}
	return fds, err
}

// possibleDescriptors lists all descriptor numbers below RLIMIT_NOFILE, up to 2^20.
func possibleDescriptors() ([]int, error) {
	var limit unix.Rlimit
	if err := unix.Getrlimit(unix.RLIMIT_NOFILE, &limit); err != nil {
		return nil, err
	}
	fds := make([]int, min(limit.Cur, 1<<20))
	for fd := range fds {
		fds[fd] = fd
	}
	return fds, nil
}
