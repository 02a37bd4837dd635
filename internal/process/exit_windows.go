package process

import "syscall"

// This file lets supervisorctl compile for Windows, where syscall.WaitStatus is a struct.

// Unwatched is the wait status of a process that was not a child of this daemon, so that its real exit status
// is unknown.
var Unwatched = syscall.WaitStatus{ExitCode: ^uint32(0)}

func rawStatus(status syscall.WaitStatus) uint32 { return status.ExitCode }
