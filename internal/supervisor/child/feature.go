package child

import (
	"context"
	"errors"
	"os"
	"sync"
	"syscall"
	"time"

	"golang.org/x/sys/unix"
)

// Feature names a system call that some kernels, sandboxes and seccomp filters refuse.
type Feature string

// CheckFeature can test these features.
const (
	Memfd      Feature = "memfd_create"
	Inotify    Feature = "inotify_init1"
	Timerfd    Feature = "timerfd_create"
	Netlink    Feature = "socket(AF_NETLINK)"
	PidfdGetfd Feature = "pidfd_getfd"
	Clone3     Feature = "clone3"
	Priority   Feature = "setpriority"
)

// featureCalls has a call without side effects for each feature. A call may return a descriptor.
var featureCalls = map[Feature]func() (fd int, err error){
	Memfd:      func() (int, error) { return unix.MemfdCreate("probe", unix.MFD_CLOEXEC) },
	Inotify:    func() (int, error) { return unix.InotifyInit1(unix.IN_CLOEXEC) },
	Timerfd:    func() (int, error) { return unix.TimerfdCreate(unix.CLOCK_MONOTONIC, unix.TFD_CLOEXEC) },
	PidfdGetfd: func() (int, error) { return unix.PidfdGetfd(-1, 0, 0) },
	Clone3: func() (int, error) {
		_, _, errno := unix.Syscall(unix.SYS_CLONE3, 0, 0, 0) // Without arguments, the call always fails.
		return -1, errno
	},
	Priority: func() (int, error) {
		// Both calls have an invalid target, so they always fail.
		_, _, _ = unix.Syscall(unix.SYS_IOPRIO_SET, 0, 0, 0)
		return -1, unix.Setpriority(-1, 0, 0)
	},
	Netlink: func() (int, error) {
		return unix.Socket(unix.AF_NETLINK, unix.SOCK_RAW|unix.SOCK_CLOEXEC, unix.NETLINK_ROUTE)
	},
}

// FeatureError reports that the system refuses a feature.
type FeatureError struct {
	Feature Feature
	Errno   syscall.Errno // Errno is 0 if a seccomp filter kills the caller.
}

func (e *FeatureError) Error() string {
	if e.Errno == 0 {
		return string(e.Feature) + ": a system call filter forbids it"
	}
	return string(e.Feature) + ": " + e.Errno.Error()
}

const (
	// tryFeatureArgument makes ExecShim call exitWithFeature.
	tryFeatureArgument = "try-feature"
	// exitFeatureBase plus an errno is the exit status of a child to which the system has refused a feature.
	exitFeatureBase = 128
	featureTimeout  = 5 * time.Second
)

// checkedFeatures maps a Feature to the result of its check in a child: nil or a *FeatureError.
var checkedFeatures sync.Map

// CheckFeature returns a *FeatureError if the system refuses a feature. Any other error means that the check itself
// failed. A seccomp filter may kill the process that makes a forbidden call, as SystemCallFilter= of systemd does. So
// under a filter, a child tries the call, and the result is cached.
func CheckFeature(ctx context.Context, spawner Spawner, feature Feature) error {
	if mode, err := unix.PrctlRetInt(unix.PR_GET_SECCOMP, 0, 0, 0, 0); err == nil && mode == 0 {
		if errno := tryFeature(feature); errno != 0 {
			return &FeatureError{Feature: feature, Errno: errno}
		}
		return nil
	}
	if result, ok := checkedFeatures.Load(feature); ok {
		err, _ := result.(error)
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, featureTimeout)
	defer cancel()
	args := []string{os.Args[0], ShimCommand, tryFeatureArgument, string(feature)}
	_, err := Output(ctx, spawner, Command{Path: Self(), Args: args, Env: os.Environ(), UID: -1, Umask: -1})
	ended, hasEnded := errors.AsType[*StatusError](err)
	switch {
	case hasEnded && ended.Status.Signal() == syscall.SIGSYS:
		err = &FeatureError{Feature: feature}
	case hasEnded && ended.Status.ExitStatus() > exitFeatureBase:
		err = &FeatureError{Feature: feature, Errno: syscall.Errno(ended.Status.ExitStatus() - exitFeatureBase)}
	case err != nil:
		return err
	}
	checkedFeatures.Store(feature, err)
	return err
}

// tryFeature returns the error with which the system refuses a feature, or 0. A lack of resources is no refusal.
func tryFeature(feature Feature) syscall.Errno {
	fd, err := featureCalls[feature]()
	switch err {
	case nil:
		unix.Close(fd)
	case unix.ENOSYS, unix.EPERM, unix.EACCES, unix.EAFNOSUPPORT, unix.EPROTONOSUPPORT:
		return err.(syscall.Errno)
	}
	return 0
}

// exitWithFeature runs in the child that CheckFeature starts. It reports the result through the exit status.
func exitWithFeature(feature Feature) {
	_ = unix.Prctl(unix.PR_SET_DUMPABLE, 0, 0, 0, 0) // SIGSYS would leave a core dump.
	if errno := tryFeature(feature); errno != 0 {
		os.Exit(exitFeatureBase + int(errno))
	}
	os.Exit(0)
}
