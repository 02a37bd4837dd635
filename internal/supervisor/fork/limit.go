package fork

import (
	"os"
	"sync"
	"sync/atomic"
	"syscall"

	"golang.org/x/sys/unix"
)

// The Go runtime raises the soft limit of open files to one less than the hard limit. That suits a daemon with
// thousands of pipes. Programs get the original limit, because some use select(2) or loop over all descriptors.

// originalLimit is the limit with which this process was started. It is nil if the runtime has not raised the limit,
// and after SetFileLimit.
var originalLimit atomic.Pointer[unix.Rlimit]

// readOriginalLimit sets originalLimit. Package syscall does not export that limit, but Exec restores it, even if the
// exec then fails. Should a later release of Go change that, programs get the raised limit, and a test fails.
var readOriginalLimit = sync.OnceFunc(func() {
	var raised, original unix.Rlimit
	if unix.Getrlimit(unix.RLIMIT_NOFILE, &raised) != nil || raised.Cur != raised.Max-1 {
		return
	}
	_ = syscall.Exec("", []string{""}, nil) // An empty path always fails.
	if unix.Getrlimit(unix.RLIMIT_NOFILE, &original) == nil {
		originalLimit.Store(&original)
	}
	_ = unix.Setrlimit(unix.RLIMIT_NOFILE, &raised) // This call succeeded earlier, when the runtime made it.
})

// FileLimit returns the limit of open files that programs get.
//
// The first call lowers the limit of this process for a moment, so it should come early. Afterwards, os/exec and
// syscall.Exec pass on the raised limit, unless the caller uses LowerFileLimit.
func FileLimit() (unix.Rlimit, error) {
	readOriginalLimit()
	var limit unix.Rlimit
	if err := unix.Getrlimit(unix.RLIMIT_NOFILE, &limit); err != nil {
		return limit, os.NewSyscallError("getrlimit", err)
	}
	// Any other limit than the raised one was set on purpose, for example with prlimit(1).
	if original := originalLimit.Load(); original != nil && limit.Max == original.Max && limit.Cur == limit.Max-1 {
		return *original, nil
	}
	return limit, nil
}

// SetFileLimit sets the limit of open files for this process and for its programs.
func SetFileLimit(limit unix.Rlimit) error {
	readOriginalLimit()
	if err := unix.Setrlimit(unix.RLIMIT_NOFILE, &limit); err != nil {
		return os.NewSyscallError("setrlimit", err)
	}
	originalLimit.Store(nil)
	return nil
}

// LowerFileLimit gives this process the limit that its programs get, so that an exec passes that limit on. The
// returned function undoes the change.
func LowerFileLimit() (undo func()) {
	var own unix.Rlimit
	limit, err := FileLimit()
	if err != nil || unix.Getrlimit(unix.RLIMIT_NOFILE, &own) != nil || own == limit {
		return func() {}
	}
	// The limits differ only if this process has changed its soft limit before, so it may do that again.
	_ = unix.Setrlimit(unix.RLIMIT_NOFILE, &limit)
	return func() { _ = unix.Setrlimit(unix.RLIMIT_NOFILE, &own) }
}
