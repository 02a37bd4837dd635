//go:build !amd64 && !arm64 && !arm

package fork

import "syscall"

func clone(_, _, _ uintptr, _ *uint32, _ *call) (result uintptr) { return ^uintptr(syscall.ENOSYS - 1) }
