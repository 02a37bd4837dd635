package posix

import "syscall"

// Windows has no setrlimit(2), so these values only distinguish the resources.
const (
	RlimitAS = iota
	RlimitCore
	RlimitCPU
	RlimitFsize
	RlimitMemlock
	RlimitNofile
	RlimitNproc
	RlimitStack
)

// SignalName returns "", because Windows has no POSIX signals.
func SignalName(syscall.Signal) string { return "" }

// SignalNum returns 0, because Windows has no POSIX signals. supervisorctl does not need the numbers: it sends the
// name of a signal to the daemon.
func SignalNum(string) syscall.Signal { return 0 }
