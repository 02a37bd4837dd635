//go:build unix

package posix

import (
	"cmp"
	"syscall"
	"time"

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

// EffectiveUID replaces a negative user ID, which stands for an absent option, with the user of this process.
func EffectiveUID(uid int) int {
	if uid < 0 {
		return unix.Geteuid()
	}
	return uid
}

// Monotonic returns CLOCK_MONOTONIC, which all processes of the host share. It stands still in a suspended host.
func Monotonic() time.Duration {
	var now unix.Timespec
	_ = unix.ClockGettime(unix.CLOCK_MONOTONIC, &now) // Every kernel has this clock.
	return time.Duration(now.Nano())
}

// WithDescriptor calls f with the descriptor of a file or a socket. Unlike File.Fd, it leaves a file non-blocking.
func WithDescriptor(c syscall.Conn, f func(fd int) error) error {
	raw, err := c.SyscallConn()
	if err != nil {
		return err
	}
	controlErr := raw.Control(func(fd uintptr) { err = f(int(fd)) })
	return cmp.Or(controlErr, err)
}
