package fork

import (
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"unsafe"

	"golang.org/x/sys/unix"
)

// call is a system call of the child. The assembly depends on the layout of this struct.
type call struct {
	number uintptr
	args   [4]uintptr
	result uintptr
	// onFailure is the call to jump to if this call fails. If it is nil, the failure is ignored.
	onFailure *call
}

// script holds the system calls that a child makes up to its exec, and the memory that they read.
type script struct {
	calls []call
	// keepAlive keeps the values whose addresses are call arguments from being garbage collected.
	keepAlive []any
	// text holds the NUL-terminated strings that the calls use.
	text []byte
	// lists holds nil-terminated lists of pointers into text, such as argv.
	lists []*byte
}

// scripts is a pool of empty scripts. With its environment, a script takes several kB.
var scripts = sync.Pool{New: func() any { return new(script) }}

// release returns the script to the pool. It erases the environment, which may hold secrets.
func (s *script) release() {
	clear(s.keepAlive)
	clear(s.text)
	clear(s.lists)
	*s = script{calls: s.calls[:0], keepAlive: s.keepAlive[:0], text: s.text[:0], lists: s.lists[:0]}
	scripts.Put(s)
}

// addStrings copies strings into the script and returns a nil-terminated list of C strings. Earlier lists stay
// valid.
func (s *script) addStrings(all ...string) []*byte {
	first := len(s.lists)
	for _, str := range all {
		s.text = append(append(s.text, str...), 0)
		s.lists = append(s.lists, &s.text[len(s.text)-len(str)-1])
	}
	s.lists = append(s.lists, nil)
	return s.lists[first:]
}

// exitNotStarted is the exit status of a child that could not execute its program.
const exitNotStarted = 127

// write fills the script for a command. limit becomes the limit of open files of the program.
func (s *script) write(cmd *Command, limit *unix.Rlimit, execPipe uintptr) error {
	for _, all := range [...][]string{{cmd.Path, cmd.Dir}, cmd.Args, cmd.Env} {
		if slices.ContainsFunc(all, func(str string) bool { return strings.IndexByte(str, 0) >= 0 }) {
			return unix.EINVAL
		}
	}
	if cmd.LeadsSession {
		s.addRequired(unix.SYS_SETSID)
	} else {
		s.addRequired(unix.SYS_SETPGID)
	}
	s.placeFiles(cmd.Files, execPipe)
	s.closeFrom(uintptr(len(cmd.Files)) + 1)
	s.resetSignals()
	s.addRequired(unix.SYS_RT_SIGPROCMASK, unix.SIG_SETMASK, address(s, new(uint64)), 0, signalSetSize)
	if u := cmd.User; u != nil {
		s.addRequired(setgroups, uintptr(len(u.Groups)), address(s, unsafe.SliceData(u.Groups)))
		s.addRequired(setgid, uintptr(u.Gid))
		s.addRequired(setuid, uintptr(u.Uid))
	}
	if cmd.Dir != "" {
		s.addRequired(unix.SYS_CHDIR, address(s, s.addStrings(cmd.Dir)[0]))
	}
	s.addOptional(unix.SYS_PRLIMIT64, 0, unix.RLIMIT_NOFILE, address(s, limit), 0)
	s.addRequired(unix.SYS_EXECVE, address(s, s.addStrings(cmd.Path)[0]), address(s, &s.addStrings(cmd.Args...)[0]),
		address(s, &s.addStrings(cmd.Env...)[0]))
	s.addOptional(unix.SYS_EXIT_GROUP, exitNotStarted)
	end := &s.calls[len(s.calls)-1]
	for i := range s.calls {
		if s.calls[i].onFailure != nil {
			s.calls[i].onFailure = end
		}
	}
	return nil
}

// addOptional adds a system call whose failure the child ignores.
func (s *script) addOptional(number uintptr, args ...uintptr) {
	c := call{number: number}
	copy(c.args[:], args)
	s.calls = append(s.calls, c)
}

// addRequired adds a system call whose failure makes the child exit.
func (s *script) addRequired(number uintptr, args ...uintptr) {
	s.addOptional(number, args...)
	s.calls[len(s.calls)-1].onFailure = &exitPlaceholder
}

// exitPlaceholder stands in for the final exit call until write has appended that call.
var exitPlaceholder call

// address moves a value to the heap, keeps it alive until release, and returns its address.
func address[T any](s *script, to *T) uintptr {
	s.keepAlive = append(s.keepAlive, to)
	return uintptr(unsafe.Pointer(to))
}

// firstError returns the error of the call that has ended the script, or nil.
func (s *script) firstError() error {
	for i := range s.calls {
		call := &s.calls[i]
		if errno := errnoOf(atomic.LoadUintptr(&call.result)); errno != 0 && call.onFailure != nil {
			return errno
		}
	}
	return nil
}

const signalSetSize = unsafe.Sizeof(uint64(0))

// sigaction has room for the kernel's struct sigaction. Its first word is the handler on all supported
// architectures.
type sigaction [8]uintptr

// resetSignals adds the calls that remove the signal handlers of this process. Ignored signals stay ignored.
func (s *script) resetSignals() {
	const ignore = 1
	none := address(s, new(sigaction))
	for sig := uintptr(1); sig <= 64; sig++ {
		var current sigaction
		_, _, errno := syscall.RawSyscall6(unix.SYS_RT_SIGACTION, sig, 0, uintptr(unsafe.Pointer(&current)),
			signalSetSize, 0, 0)
		if errno == 0 && current[0] > ignore {
			s.addOptional(unix.SYS_RT_SIGACTION, sig, none, 0, signalSetSize)
		}
	}
}
