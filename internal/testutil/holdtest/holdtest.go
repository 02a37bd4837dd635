package holdtest

import (
	"fmt"
	"sync"

	"golang.org/x/sys/unix"
)

// BlockFolder blocks every attempt to open the folder or a file in it until release is called. It uses fanotify
// permission events and never answers them. If these are unavailable, the error names what is missing.
func BlockFolder(path string) (release func(), err error) {
	fd, err := unix.FanotifyInit(unix.FAN_CLASS_CONTENT|unix.FAN_CLOEXEC, unix.O_RDONLY)
	if err != nil {
		return nil, fmt.Errorf("needs root, and a kernel that asks before a file is opened: %w", err)
	}
	// Closing the descriptor allows all pending opens.
	release = sync.OnceFunc(func() { unix.Close(fd) })
	if err := unix.FanotifyMark(fd, unix.FAN_MARK_ADD, unix.FAN_OPEN_PERM|unix.FAN_ONDIR|unix.FAN_EVENT_ON_CHILD,
		unix.AT_FDCWD, path); err != nil {
		release()
		return nil, fmt.Errorf("needs a file system whose files can be held: %w", err)
	}
	return release, nil
}
