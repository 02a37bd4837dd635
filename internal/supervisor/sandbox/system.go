// Package sandbox limits a program to its own files and rights. The daemon makes the folders of a Run, and the child enters its Box just before the exec.
// An option that the system does not allow fails the start: no program runs with less protection than it asks for.
package sandbox

import (
	"os"
	"runtime"
	"slices"
	"sync"

	ll "github.com/landlock-lsm/go-landlock/landlock/syscall"
	"golang.org/x/sys/unix"

	"github.com/supvisors/supvisors/internal/process"
)

// System is what the kernel and the rights of a daemon allow.
type System struct {
	Root     bool
	Mounts   bool // it may make a mount namespace
	Landlock int  // the version of its interface, 0 for none
}

// The versions of Landlock that know links and renames across folders (Linux 5.19), and the truncation of files (6.2).
const knowsRefer, knowsTruncate = 2, 3

// ThisSystem finds it out once. Call it only after the daemon has become its user.
var ThisSystem = sync.OnceValue(func() System {
	root := os.Geteuid() == 0
	return System{Root: root, Mounts: root && mayMount(), Landlock: landlockVersion()}
})

func landlockVersion() int {
	version, err := ll.LandlockGetABIVersion()
	if err != nil {
		return 0
	}
	return version
}

// mayMount tries it, because seccomp or AppArmor may refuse what the capabilities allow. The thread of the try ends with its namespace.
func mayMount() bool {
	may := make(chan bool)
	go func() {
		runtime.LockOSThread()
		if unix.Gettid() == os.Getpid() { // this thread cannot end
			defer runtime.UnlockOSThread()
			may <- mayMount()
			return
		}
		may <- leaveMounts() == nil
	}()
	return <-may
}

// leaveMounts gives the thread mounts of its own. It still sees what the host mounts later.
func leaveMounts() error {
	if err := unix.Unshare(unix.CLONE_NEWNS); err != nil {
		return err
	}
	return unix.Mount("", "/", "", unix.MS_REC|unix.MS_SLAVE, "")
}

func needsLandlock(option string) bool {
	return option == "protect" || option == "writable" || option == "readable"
}

// Refusal returns why the system does not allow an option, with the cure; "" if it does.
func (s System) Refusal(option string) string {
	switch {
	case needsLandlock(option) && s.Landlock == 0:
		return "this kernel has no Landlock: it takes Linux 5.13 with landlock among its security modules, and a container that allows its system calls"
	case !s.Root && (option == "capabilities" || option == "groups" || option == "private_tmp"):
		return "it takes a daemon that runs as root"
	case !s.Mounts && option == "private_tmp":
		return "the daemon may not mount: give its container CAP_SYS_ADMIN, or leave the option out"
	}
	return ""
}

// Weakness returns what an option that the system allows cannot forbid there, "" for nothing.
func (s System) Weakness(option string) string {
	if needsLandlock(option) && s.Landlock > 0 && s.Landlock < knowsTruncate {
		return "before Linux 6.2, the program can still empty files that its user may write"
	}
	return ""
}

// InForce returns the options that hold for a process, with those that follow from others. It is empty if the system refuses one: no process runs then.
func InForce(p *process.Protection) []string {
	options := p.Options()
	if options == nil || slices.ContainsFunc(options, func(option string) bool {
		return ThisSystem().Refusal(option) != ""
	}) {
		return nil
	}
	all := ThisSystem().complete(*p)
	all.Protect = false
	return all.Options()
}

// complete sets the options that follow from others.
func (s System) complete(p process.Protection) process.Protection {
	if p.Protect {
		p.PrivateTmp, p.Writable = p.PrivateTmp || s.Mounts, append(slices.Clone(p.Writable), "-/tmp", "-/var/tmp")
	}
	p.NoNewPrivileges = p.NoNewPrivileges || p.Writable != nil || p.Readable != nil
	return p
}
