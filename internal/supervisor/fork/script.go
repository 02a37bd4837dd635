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
	orElse *call // the call that follows a failure; nil if the script continues
}

// script holds the system calls that a child makes up to its exec, and the memory that they read.
type script struct {
	calls []call
	refer []any   // keeps the values alive whose addresses are arguments
	text  []byte  // NUL-terminated strings
	lists []*byte // nil-terminated lists of pointers into text
}

// scripts is a pool of empty scripts. With its environment, a script takes several kB.
var scripts = sync.Pool{New: func() any { return new(script) }}

// release returns the script to the pool. It erases the environment, which may hold secrets.
func (s *script) release() {
	clear(s.refer)
	clear(s.text)
	clear(s.lists)
	*s = script{calls: s.calls[:0], refer: s.refer[:0], text: s.text[:0], lists: s.lists[:0]}
	scripts.Put(s)
}

// list returns a nil-terminated list of C strings. Earlier lists stay valid.
func (s *script) list(all ...string) []*byte {
	first := len(s.lists)
	for _, one := range all {
		s.text = append(append(s.text, one...), 0)
		s.lists = append(s.lists, &s.text[len(s.text)-len(one)-1])
	}
	s.lists = append(s.lists, nil)
	return s.lists[first:]
}

// exitNotStarted is the status of a child that could not become its program.
const exitNotStarted = 127

// write fills the script for a command. limit becomes the limit of open files of the program.
func (s *script) write(cmd *Command, limit *unix.Rlimit, execPipe uintptr) error {
	for _, all := range [...][]string{{cmd.Path, cmd.Dir}, cmd.Args, cmd.Env} {
		if slices.ContainsFunc(all, func(one string) bool { return strings.IndexByte(one, 0) >= 0 }) {
			return unix.EINVAL
		}
	}
	s.must(unix.SYS_SETPGID)
	s.placeFiles(cmd.Files, execPipe)
	s.closeFrom(uintptr(len(cmd.Files)) + 1)
	s.resetSignals()
	s.must(unix.SYS_RT_SIGPROCMASK, unix.SIG_SETMASK, address(s, new(uint64)), 0, signalSetSize)
	if u := cmd.User; u != nil {
		s.must(setgroups, uintptr(len(u.Groups)), address(s, unsafe.SliceData(u.Groups)))
		s.must(setgid, uintptr(u.Gid))
		s.must(setuid, uintptr(u.Uid))
	}
	if cmd.Dir != "" {
		s.must(unix.SYS_CHDIR, address(s, s.list(cmd.Dir)[0]))
	}
	s.may(unix.SYS_PRLIMIT64, 0, unix.RLIMIT_NOFILE, address(s, limit), 0)
	s.must(unix.SYS_EXECVE, address(s, s.list(cmd.Path)[0]), address(s, &s.list(cmd.Args...)[0]),
		address(s, &s.list(cmd.Env...)[0]))
	s.may(unix.SYS_EXIT_GROUP, exitNotStarted)
	end := &s.calls[len(s.calls)-1]
	for i := range s.calls {
		if s.calls[i].orElse != nil {
			s.calls[i].orElse = end
		}
	}
	return nil
}

// may adds a call whose failure the child ignores.
func (s *script) may(number uintptr, args ...uintptr) {
	c := call{number: number}
	copy(c.args[:], args)
	s.calls = append(s.calls, c)
}

// must adds a call whose failure ends the child.
func (s *script) must(number uintptr, args ...uintptr) {
	s.may(number, args...)
	s.calls[len(s.calls)-1].orElse = &unknownEnd
}

// unknownEnd stands for the last call until that is known.
var unknownEnd call

// address moves a value to the heap, keeps it alive until release, and returns its address.
func address[T any](s *script, to *T) uintptr {
	s.refer = append(s.refer, to)
	return uintptr(unsafe.Pointer(to))
}

// firstError returns the error of the call that has ended the script, or nil.
func (s *script) firstError() error {
	for i := range s.calls {
		call := &s.calls[i]
		if errno := errnoOf(atomic.LoadUintptr(&call.result)); errno != 0 && call.orElse != nil {
			return errno
		}
	}
	return nil
}

const signalSetSize = unsafe.Sizeof(uint64(0))

// action is struct sigaction of the kernel, whose first word is the handler everywhere.
type action [8]uintptr

// resetSignals adds the calls that remove the signal handlers of this process. Ignored signals stay ignored.
func (s *script) resetSignals() {
	const ignore = 1
	none := address(s, new(action))
	for sig := uintptr(1); sig <= 64; sig++ {
		var current action
		_, _, errno := syscall.RawSyscall6(unix.SYS_RT_SIGACTION, sig, 0, uintptr(unsafe.Pointer(&current)),
			signalSetSize, 0, 0)
		if errno == 0 && current[0] > ignore {
			s.may(unix.SYS_RT_SIGACTION, sig, none, 0, signalSetSize)
		}
	}
}
