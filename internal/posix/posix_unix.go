//go:build unix

package posix

import (
	"syscall"

	"golang.org/x/sys/unix"
)

// These are the resources of setrlimit(2).
const (
	RlimitAS      = unix.RLIMIT_AS
	RlimitCore    = unix.RLIMIT_CORE
	RlimitCPU     = unix.RLIMIT_CPU
	RlimitFsize   = unix.RLIMIT_FSIZE
	RlimitMemlock = unix.RLIMIT_MEMLOCK
	RlimitNofile  = unix.RLIMIT_NOFILE
	RlimitNproc   = unix.RLIMIT_NPROC
	RlimitStack   = unix.RLIMIT_STACK
)

// SignalName returns the name of a signal, such as "SIGTERM", or "" if the signal has no name.
func SignalName(sig syscall.Signal) string { return unix.SignalName(sig) }

// SignalNum returns the signal with a name such as "SIGTERM", or 0 if the name is unknown.
func SignalNum(name string) syscall.Signal { return unix.SignalNum(name) }
