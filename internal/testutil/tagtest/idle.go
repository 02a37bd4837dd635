package tagtest

import "syscall"

// Idle is the rest of a child process that has nothing to do until a signal ends it. Go without cgo takes an empty select for a deadlock.
func Idle() {
	for {
		syscall.Pause()
	}
}
