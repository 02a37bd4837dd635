package sandbox

import (
	"errors"
	"fmt"
	"math/bits"
	"runtime"
	"slices"

	ll "github.com/landlock-lsm/go-landlock/landlock/syscall"
	"golang.org/x/sys/unix"

	"github.com/supvisors/supvisors/internal/process"
)

// Box is what a child gives up before it becomes the program. Most of it concerns only the thread that calls the exec.
type Box struct {
	Mounts          map[string]string `json:"mounts,omitempty"` // by target: the folder that takes its place
	NoNewPrivileges bool              `json:"no_new_privileges,omitempty"`
	Capabilities    *uint64           `json:"capabilities,omitempty"`
	Groups          []int             `json:"groups,omitempty"` // that the child adds to its user
	Files           *Files            `json:"files,omitempty"`  // nil allows all
}

// WithReadable returns a Box in which the child can also read a folder.
func (b *Box) WithReadable(folder string) *Box {
	if b == nil || b.Files == nil || b.Files.Readable == nil {
		return b
	}
	wider := *b
	wider.Files = &Files{Writable: b.Files.Writable, Readable: append(slices.Clone(b.Files.Readable), "-"+folder)}
	return &wider
}

// Enter limits the calling thread for good, and keeps the goroutine on it. It calls become to change the user, between the steps that need root and those
// that must outlast the change. An error of its own is an *Error.
func (b *Box) Enter(command string, become func() error) error {
	if b == nil {
		return become()
	}
	runtime.LockOSThread()
	if err := b.mount(); err != nil {
		return &Error{Option: "private_tmp", Err: err}
	}
	rules, err := b.Files.ruleset(command)
	if err != nil {
		return err
	}
	if err := b.boundCapabilities(); err != nil {
		return &Error{Option: "capabilities", Err: err}
	}
	if err := become(); err != nil {
		return err
	}
	if err := b.setCapabilities(); err != nil {
		return &Error{Option: "capabilities", Err: err}
	}
	if b.NoNewPrivileges {
		if err := unix.Prctl(unix.PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0); err != nil {
			return &Error{Option: "no_new_privileges", Err: err}
		}
	}
	if rules >= 0 {
		defer unix.Close(rules)
		if err := ll.LandlockRestrictSelf(rules, 0); err != nil {
			return &Error{Option: "writable", Err: err}
		}
	}
	return nil
}

// Error says which option keeps a program from starting.
type Error struct {
	Option string
	Err    error
}

// Error implements error.
func (e *Error) Error() string { return fmt.Sprintf("couldn't set %s: %v", e.Option, e.Err) }

func (b *Box) mount() error {
	if len(b.Mounts) == 0 {
		return nil
	}
	err := leaveMounts()
	for target, source := range b.Mounts {
		if err == nil {
			err = unix.Mount(source, target, "", unix.MS_BIND, "")
		}
	}
	return err
}

// boundCapabilities takes all others out of the bounding set, so that neither root nor a setuid file gets them back by an exec.
func (b *Box) boundCapabilities() error {
	if b.Capabilities == nil {
		return nil
	}
	for number := range 64 {
		has, err := unix.PrctlRetInt(unix.PR_CAPBSET_READ, uintptr(number), 0, 0, 0)
		switch wanted := *b.Capabilities&(1<<number) != 0; {
		case wanted && (err != nil || has == 0):
			return fmt.Errorf("the daemon itself does not have %s", process.CapabilityName(number))
		case !wanted && err == nil && has == 1:
			if unix.Prctl(unix.PR_CAPBSET_DROP, uintptr(number), 0, 0, 0) != nil {
				return errors.New("the daemon needs setpcap to take the others away")
			}
		}
	}
	return unix.Prctl(unix.PR_SET_KEEPCAPS, 1, 0, 0, 0)
}

// setCapabilities makes them ambient: that is how they outlast an exec for another user than root.
func (b *Box) setCapabilities() error {
	if b.Capabilities == nil {
		return nil
	}
	var sets [2]unix.CapUserData
	for i := range sets {
		half := uint32(*b.Capabilities >> (32 * i))
		sets[i] = unix.CapUserData{Effective: half, Permitted: half, Inheritable: half}
	}
	err := unix.Capset(&unix.CapUserHeader{Version: unix.LINUX_CAPABILITY_VERSION_3}, &sets[0])
	for left := *b.Capabilities; left != 0 && err == nil; left &= left - 1 {
		err = unix.Prctl(unix.PR_CAP_AMBIENT, unix.PR_CAP_AMBIENT_RAISE, uintptr(bits.TrailingZeros64(left)), 0, 0)
	}
	return err
}
