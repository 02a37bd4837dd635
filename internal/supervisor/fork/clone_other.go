//go:build !amd64 && !arm64 && !arm

package fork

import "syscall"

// clone fails with ENOSYS, because this architecture has no assembly for the child.
func clone(_, _, _ uintptr, _ *call) (result uintptr) { return ^uintptr(syscall.ENOSYS - 1) }
