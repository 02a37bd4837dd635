//go:build unix

package process

import "syscall"

// Unwatched is the wait status of a process that was not a child of this daemon, so that its real exit status
// is unknown.
const Unwatched = ^syscall.WaitStatus(0)

func rawStatus(status syscall.WaitStatus) uint32 { return uint32(status) }
