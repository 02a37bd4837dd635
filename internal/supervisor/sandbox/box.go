package sandbox

import (
	"errors"
	"fmt"
	"math/bits"
	"runtime"
	"slices"
	"strings"

	ll "github.com/landlock-lsm/go-landlock/landlock/syscall"
	"golang.org/x/sys/unix"

	"github.com/supvisors/supvisors/internal/process"
)

// Box describes the restrictions that a child applies to itself before it executes the program. Most of them
// affect only the thread that calls exec.
type Box struct {
	// Mounts maps each mount point to the directory that is bind-mounted over it.
	Mounts          map[string]string `json:"mounts,omitempty"`
	NoNewPrivileges bool              `json:"no_new_privileges,omitempty"`
	Capabilities    *uint64           `json:"capabilities,omitempty"`
	// Groups are additional supplementary groups for the child.
	Groups []int `json:"groups,omitempty"`
	// Files restricts file access. nil allows all access.
	Files *Files `json:"files,omitempty"`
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

// WithWritable returns a Box in which the child can also write a folder.
func (b *Box) WithWritable(folder string) *Box {
	if b == nil || b.Files == nil {
		return b
	}
	wider := *b
	wider.Files = &Files{Writable: append(slices.Clone(b.Files.Writable), "-"+folder), Readable: b.Files.Readable}
	return &wider
}

// AllowsLastingWrites reports whether the Box lets the child write a folder that is not in a private /tmp.
func (b *Box) AllowsLastingWrites(folder string) bool {
	if b == nil {
		return true
	}
	covers := func(path string) bool { return Contains(strings.TrimPrefix(path, "-"), folder) }
	return (b.Mounts == nil || !IsInTmp(folder)) && (b.Files == nil || slices.ContainsFunc(b.Files.Writable, covers))
}

// Enter applies the restrictions permanently and locks the goroutine to its thread. It calls switchUser after
// the steps that need root and before the steps that a change of user would undo. Errors other than that of
// switchUser have the type *Error.
func (b *Box) Enter(command string, switchUser func() error) error {
	if b == nil {
		return switchUser()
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
	if err := switchUser(); err != nil {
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

// Error reports a sandbox option that could not be applied, which prevents the start of the program.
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
	err := unshareMounts()
	for target, source := range b.Mounts {
		if err == nil {
			err = unix.Mount(source, target, "", unix.MS_BIND, "")
		}
	}
	return err
}

// boundCapabilities drops all other capabilities from the bounding set, so that neither root nor a setuid
// binary can regain them through exec.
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
				return errors.New("the daemon needs setpcap to drop the other capabilities")
			}
		}
	}
	return unix.Prctl(unix.PR_SET_KEEPCAPS, 1, 0, 0, 0)
}

// setCapabilities sets the configured capabilities and makes them ambient, so that they survive exec for a
// non-root user.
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
