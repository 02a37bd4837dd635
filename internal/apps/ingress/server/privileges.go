package server

import (
	"errors"
	"fmt"
	"os"
	"syscall"
	"unsafe"

	"golang.org/x/sys/unix"
	"kernel.org/pub/linux/libs/security/libcap/psx"
)

// dropPrivileges leaves the process without root, capabilities and a terminal, and unable to regain them. Other
// processes of its user cannot trace it or read its memory. The IDs apply only to a process that runs as root.
func dropPrivileges(uid, gid int) error {
	// The name would be "exe". Only ps shows it, so an error does no harm.
	_ = os.WriteFile("/proc/self/comm", []byte("ingress"), 0)
	leaveTerminal()
	if os.Geteuid() == 0 {
		if err := switchUser(uid, gid); err != nil {
			return fmt.Errorf("cannot switch to the user %d: %w. Set user in [ingress] to another account", uid, err)
		}
	}
	// A change of the user resets this flag, so it is set afterwards.
	if err := unix.Prctl(unix.PR_SET_DUMPABLE, 0, 0, 0, 0); err != nil {
		return fmt.Errorf("forbid tracing: %w", err)
	}
	if err := dropCapabilities(); err != nil {
		return fmt.Errorf("cannot drop the capabilities of the ingress process: %w", err)
	}
	if _, _, errno := psx.Syscall6(unix.SYS_PRCTL, unix.PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0, 0); errno != 0 {
		return fmt.Errorf("cannot forbid new privileges (no_new_privs) for the ingress process: %w", errno)
	}
	return nil
}

// leaveTerminal keeps the process from typing into the terminal of a daemon that runs in the foreground.
func leaveTerminal() {
	fd, err := unix.Open("/dev/tty", unix.O_RDONLY|unix.O_NONBLOCK, 0)
	if err != nil {
		return
	}
	defer unix.Close(fd)
	_ = unix.IoctlSetInt(fd, unix.TIOCNOTTY, 0) // An error means that the terminal is gone.
}

func switchUser(uid, gid int) error {
	if uid <= 0 || gid <= 0 {
		return errors.New("the ingress never runs as root")
	}
	if err := syscall.Setgroups(nil); err != nil {
		return os.NewSyscallError("setgroups", err)
	}
	if err := syscall.Setgid(gid); err != nil {
		return os.NewSyscallError("setgid", err)
	}
	return os.NewSyscallError("setuid", syscall.Setuid(uid))
}

// dropCapabilities removes what a daemon without root may pass on, such as CAP_NET_BIND_SERVICE. Each thread has its
// own capabilities, and package psx makes the call on all of them.
func dropCapabilities() error {
	header := unix.CapUserHeader{Version: unix.LINUX_CAPABILITY_VERSION_3}
	var current, none [2]unix.CapUserData
	if unix.Capget(&header, &current[0]) == nil && current == none {
		return nil // A system call filter may forbid capset.
	}
	_, _, errno := psx.Syscall3(unix.SYS_CAPSET, uintptr(unsafe.Pointer(&header)), uintptr(unsafe.Pointer(&none)), 0)
	if errno != 0 {
		return errno
	}
	return nil
}
