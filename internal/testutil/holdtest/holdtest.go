// Package holdtest makes a disk hang for a test, like a network disk whose server is gone.
package holdtest

import (
	"fmt"
	"sync"

	"golang.org/x/sys/unix"
)

// Folder blocks each open of a folder or of a file in it until release is called: the kernel asks us for permission. The error tells what that needs.
func Folder(path string) (release func(), err error) {
	gate, err := unix.FanotifyInit(unix.FAN_CLASS_CONTENT|unix.FAN_CLOEXEC, unix.O_RDONLY)
	if err != nil {
		return nil, fmt.Errorf("needs root, and a kernel that asks before a file is opened: %w", err)
	}
	release = sync.OnceFunc(func() { unix.Close(gate) }) // that is a yes
	if err := unix.FanotifyMark(gate, unix.FAN_MARK_ADD, unix.FAN_OPEN_PERM|unix.FAN_ONDIR|unix.FAN_EVENT_ON_CHILD,
		unix.AT_FDCWD, path); err != nil {
		release()
		return nil, fmt.Errorf("needs a file system whose files can be held: %w", err)
	}
	return release, nil
}
