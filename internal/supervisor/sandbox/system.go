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

// System describes the sandbox features that the kernel and the daemon's privileges allow.
type System struct {
	Root bool
	// Mounts is true if the daemon may create a mount namespace.
	Mounts bool
	// Landlock is the Landlock ABI version, or 0 if Landlock is unavailable.
	Landlock int
}

// These Landlock ABI versions added control over links and renames across directories (Linux 5.19), and over
// the truncation of files (Linux 6.2).
const landlockReferVersion, landlockTruncateVersion = 2, 3

// ThisSystem detects the available features once. Call it only after the daemon has switched to its configured
// user.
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

// mayMount tries to create a mount namespace, because seccomp or AppArmor may refuse what the capabilities
// allow. The attempt runs on a thread that exits afterwards, which discards the namespace.
func mayMount() bool {
	may := make(chan bool)
	go func() {
		runtime.LockOSThread()
		// The main thread cannot exit, so it is kept locked while another thread makes the attempt.
		if unix.Gettid() == os.Getpid() {
			defer runtime.UnlockOSThread()
			may <- mayMount()
			return
		}
		may <- unshareMounts() == nil
	}()
	return <-may
}

// unshareMounts gives the thread its own mount namespace. Later mounts on the host still propagate into it.
func unshareMounts() error {
	if err := unix.Unshare(unix.CLONE_NEWNS); err != nil {
		return err
	}
	return unix.Mount("", "/", "", unix.MS_REC|unix.MS_SLAVE, "")
}

func needsLandlock(option string) bool {
	return option == "protect" || option == "writable" || option == "readable"
}

// Refusal returns why the system does not support an option, with a hint, or "" if the option is supported.
func (s System) Refusal(option string) string {
	switch {
	case needsLandlock(option) && s.Landlock == 0:
		return "this kernel has no Landlock: the option requires Linux 5.13 with landlock among its security " +
			"modules, and a container that allows its system calls"
	case !s.Root && (option == "capabilities" || option == "groups" || option == "private_tmp"):
		return "the option requires a daemon that runs as root"
	case !s.Mounts && option == "private_tmp":
		return "the daemon may not mount: give its container CAP_SYS_ADMIN, or leave the option out"
	}
	return ""
}

// Weakness describes what an option cannot prevent on this system. It returns "" if the option is fully
// enforced.
func (s System) Weakness(option string) string {
	if needsLandlock(option) && s.Landlock > 0 && s.Landlock < landlockTruncateVersion {
		return "before Linux 6.2, the program can still empty files that its user may write"
	}
	return ""
}

// InForce returns the sandbox options that apply to a process, including implied options. The result is empty
// if the system refuses any option, because the process then cannot start.
func InForce(p *process.Protection) []string {
	options := p.Options()
	if options == nil || slices.ContainsFunc(options, func(option string) bool {
		return ThisSystem().Refusal(option) != ""
	}) {
		return nil
	}
	all := ThisSystem().withImpliedOptions(*p)
	all.Protect = false
	return all.Options()
}

// withImpliedOptions returns p with the options that other options imply.
func (s System) withImpliedOptions(p process.Protection) process.Protection {
	if p.Protect {
		p.PrivateTmp = p.PrivateTmp || s.Mounts
		p.Writable = append(slices.Clone(p.Writable), "-/tmp", "-/var/tmp")
	}
	p.NoNewPrivileges = p.NoNewPrivileges || p.Writable != nil || p.Readable != nil
	return p
}
