package fork

import (
	"slices"
	"strings"
	"sync"
	"syscall"
	"unsafe"

	"golang.org/x/sys/unix"
)

// call is a system call of the child. The assembly knows its layout.
type call struct {
	number uintptr
	args   [4]uintptr
	result uintptr
	orElse *call // what follows a failure; nil if that does no harm
}

// script is what a child does until its exec.
type script struct {
	calls []call
	refer []any   // to what the calls have the addresses of
	text  []byte  // strings as C has them
	lists []*byte // of those strings, each ended by nil
}

// scripts are empty ones: with its environment, a script has several kB.
var scripts = sync.Pool{New: func() any { return new(script) }}

// release forgets a script that no child reads any more. Its environment may have secrets.
func (s *script) release() {
	clear(s.refer)
	clear(s.text)
	clear(s.lists)
	*s = script{s.calls[:0], s.refer[:0], s.text[:0], s.lists[:0]}
	scripts.Put(s)
}

// list returns strings as C has them. If text grows, those before stay where they are.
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

// write writes the script of a command. limit is what the program gets as its limit of open files.
func (s *script) write(cmd *Command, limit *unix.Rlimit, via *ledge, resetSignals bool) error {
	for _, all := range [...][]string{{cmd.Path, cmd.Dir}, cmd.Args, cmd.Env} {
		if slices.ContainsFunc(all, func(one string) bool { return strings.IndexByte(one, 0) >= 0 }) {
			return unix.EINVAL
		}
	}
	s.must(unix.SYS_SETPGID)
	s.placeFiles(via.carry(s, cmd.Files))
	if resetSignals {
		s.resetSignals()
	}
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
	s.must(unix.SYS_EXECVE, address(s, s.list(cmd.Path)[0]), address(s, &s.list(cmd.Args...)[0]), address(s, &s.list(cmd.Env...)[0]))
	s.may(unix.SYS_EXIT_GROUP, exitNotStarted)
	end := &s.calls[len(s.calls)-1]
	for i := range s.calls {
		if s.calls[i].orElse != nil {
			s.calls[i].orElse = end
		}
	}
	return nil
}

// may adds a call that may fail, must one without which there is no program.
func (s *script) may(number uintptr, args ...uintptr) {
	c := call{number: number}
	copy(c.args[:], args)
	s.calls = append(s.calls, c)
}

func (s *script) must(number uintptr, args ...uintptr) {
	s.may(number, args...)
	s.calls[len(s.calls)-1].orElse = &unknownEnd
}

// unknownEnd stands for the last call until that is known.
var unknownEnd call

// address returns that of what the child reads, and keeps it there.
func address[T any](s *script, to *T) uintptr {
	s.refer = append(s.refer, to)
	return uintptr(unsafe.Pointer(to))
}

// placeFiles gives the child its descriptors, and closes all others: it must not hold a pipe of another one open if its exec takes long.
func (s *script) placeFiles(files []uintptr) {
	files = slices.Clone(files)
	free := max(slices.Max(files)+1, uintptr(len(files)))
	for i, fd := range files {
		if int(fd) < len(files) && int(fd) != i { // it would be overwritten
			s.must(unix.SYS_DUP3, fd, free, unix.O_CLOEXEC)
			files[i] = free
			free++
		}
	}
	for i, fd := range files {
		if int(fd) == i {
			s.must(unix.SYS_FCNTL, fd, unix.F_SETFD, 0)
		} else {
			s.must(unix.SYS_DUP3, fd, uintptr(i), 0)
		}
	}
	s.may(unix.SYS_CLOSE_RANGE, uintptr(len(files)), uintptr(^uint32(0)), 0) // else the exec closes them
}

const signalSetSize = unsafe.Sizeof(uint64(0))

// action is struct sigaction of the kernel, whose first word is the handler everywhere.
type action [8]uintptr

// resetSignals ends the handling of signals by this process. Those that it ignores stay ignored.
func (s *script) resetSignals() {
	const ignore = 1
	none := address(s, new(action))
	for sig := uintptr(1); sig <= 64; sig++ {
		now := new(action)
		if _, _, err := syscall.RawSyscall6(unix.SYS_RT_SIGACTION, sig, 0, uintptr(unsafe.Pointer(now)), signalSetSize, 0, 0); err == 0 && now[0] > ignore {
			s.may(unix.SYS_RT_SIGACTION, sig, none, 0, signalSetSize)
		}
	}
}
