package child

import (
	"runtime"
	"syscall"
	"unsafe"

	"golang.org/x/sys/unix"

	"github.com/supvisors/supvisors/internal/supervisor/signals"
)

// signalSet is a signal mask in the kernel's format.
type signalSet uint64

// daemonSet returns the set of signals that the daemon handles.
func daemonSet() (set signalSet) {
	for _, sig := range signals.All {
		set |= 1 << (sig.(syscall.Signal) - 1)
	}
	return set
}

// HoldSignals blocks the daemon's signals on the current thread until release is called. During an in-place
// upgrade, a signal that arrives after exec has ended the other threads thus stays pending for the new binary.
func HoldSignals() (release func()) {
	set := daemonSet()
	runtime.LockOSThread()
	set.mask(unix.SIG_BLOCK)
	return func() {
		set.mask(unix.SIG_UNBLOCK)
		runtime.UnlockOSThread()
	}
}

// mask changes the signal mask of this thread.
func (s *signalSet) mask(how uintptr) {
	// rt_sigprocmask accepts any set, so the call cannot fail.
	_, _, _ = syscall.RawSyscall6(unix.SYS_RT_SIGPROCMASK, how, uintptr(unsafe.Pointer(s)), 0, unsafe.Sizeof(*s), 0, 0)
}
