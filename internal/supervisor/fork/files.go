package fork

import (
	"fmt"
	"math"
	"os"
	"slices"
	"strings"
	"sync"

	"golang.org/x/sys/unix"
)

// placeFiles adds the calls that move the files to the descriptors 0, 1, 2 …, and the exec pipe to the next one.
func (s *script) placeFiles(files []uintptr, execPipe uintptr) {
	sources := append(slices.Clone(files), execPipe)
	free := uintptr(len(sources))
	for _, fd := range sources {
		if fd != NoFile {
			free = max(free, fd+1)
		}
	}
	for target, fd := range sources {
		// This descriptor is itself a target, so it is moved away before another file overwrites it.
		if fd != NoFile && int(fd) < len(sources) && int(fd) != target {
			s.addRequired(unix.SYS_DUP3, fd, free, unix.O_CLOEXEC)
			sources[target] = free
			free++
		}
	}
	for target, fd := range sources {
		isExecPipe := target == len(files)
		switch {
		case fd == NoFile:
			s.addOptional(unix.SYS_CLOSE, uintptr(target))
		case int(fd) != target && isExecPipe:
			s.addRequired(unix.SYS_DUP3, fd, uintptr(target), unix.O_CLOEXEC)
		case int(fd) != target:
			s.addRequired(unix.SYS_DUP3, fd, uintptr(target), 0)
		case !isExecPipe:
			s.addRequired(unix.SYS_FCNTL, fd, unix.F_SETFD, 0)
		}
	}
}

// closeFrom adds the calls that close all descriptors from first on. The exec would close them too. But a child that
// hangs before must not keep the pipes of other programs from reaching EOF, or their sockets bound.
func (s *script) closeFrom(first uintptr) {
	if hasCloseRange() {
		s.addOptional(unix.SYS_CLOSE_RANGE, first, math.MaxUint32, 0)
		return
	}
	for fd, end := first, descriptorTableSize(); fd < end; fd++ {
		s.addOptional(unix.SYS_CLOSE, fd)
	}
}

// hasCloseRange reports whether close_range works. It needs Linux 5.9, and older seccomp profiles refuse it.
var hasCloseRange = sync.OnceValue(func() bool {
	return unix.CloseRange(math.MaxUint32, math.MaxUint32, 0) == nil
})

// descriptorTableSize returns a number above all open descriptors of this process. Without /proc, it returns a guess.
func descriptorTableSize() uintptr {
	const guess = 1024
	status, _ := os.ReadFile("/proc/self/status") // After an error, the guess is returned below.
	_, value, _ := strings.Cut(string(status), "\nFDSize:")
	var size uintptr
	if _, err := fmt.Sscan(value, &size); err != nil {
		return guess
	}
	return size
}
