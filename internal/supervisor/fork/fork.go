// Package fork starts programs, and knows their pid before their exec has ended.
//
// The fork of the standard library returns after the exec, and until then neither the garbage collector nor another fork can go on: a program on a disk
// that does not answer would stop the whole process.
package fork

import (
	"errors"
	"os"
	"runtime"
	"sync"
	"sync/atomic"
	"syscall"
	"time"
	"unsafe"

	"golang.org/x/sys/unix"
)

// Command is a program to be started as the leader of a process group. It holds back no signal, and ignores those that this process ignores.
type Command struct {
	Path      string
	Args, Env []string
	Dir       string              // "" stays in the directory of this process
	User      *syscall.Credential // nil stays the user of this process
	Files     []uintptr           // what the program gets as descriptors 0, 1, 2 …
}

// Child is a process from its fork on.
type Child struct {
	PID    int
	apart  uint32  // 0 when it has become the program or has ended; the kernel sets it
	ledge  *ledge  // nil if the child has got a copy of all descriptors
	script *script // the system calls of the child before its exec
	over   sync.Once
	err    error
}

var errUnknownCall = errors.New("the system has no such fork")

// withoutClone3 is set when the kernel or a filter of system calls has refused it.
var withoutClone3 atomic.Bool

// Start forks a child and does not wait for its exec, unless the system has no such fork. The files must stay open until Await has returned true.
func Start(cmd *Command) (*Child, error) {
	limit, err := FileLimit()
	if err != nil {
		return startAndWait(cmd)
	}
	if !withoutClone3.Load() {
		c, err := fork(cmd, &limit, true)
		if err != errUnknownCall {
			return c, err
		}
		withoutClone3.Store(true)
	}
	c, err := fork(cmd, &limit, false)
	if err == errUnknownCall { // another processor, or an emulator
		return startAndWait(cmd)
	}
	return c, err
}

// fork uses clone or clone3. The second ends the handling of signals by itself, which spares each start a hundred system calls.
func fork(cmd *Command, limit *unix.Rlimit, clone3 bool) (*Child, error) {
	c := &Child{apart: 1, ledge: takeLedge(cmd.Files), script: scripts.Get().(*script)}
	if err := c.script.write(cmd, limit, c.ledge, !clone3); err != nil {
		c.ledge.release()
		return nil, err
	}
	flags := uintptr(unix.CLONE_VM | unix.CLONE_CHILD_CLEARTID)
	if c.ledge != nil {
		flags |= unix.CLONE_FILES
	}
	number, first, size := uintptr(unix.SYS_CLONE), flags|uintptr(unix.SIGCHLD), uintptr(0)
	if clone3 {
		args := &[8]uint64{0: uint64(flags) | unix.CLONE_CLEAR_SIGHAND, 2: uint64(address(c.script, &c.apart)), 4: uint64(unix.SIGCHLD)} // struct clone_args
		number, first, size = unix.SYS_CLONE3, address(c.script, args), unsafe.Sizeof(*args)
	}
	runtime.LockOSThread()
	defer runtime.UnlockOSThread()
	all, mask := ^uint64(0), uint64(0)
	setMask(&all, &mask) // the child must not run a handler of this process
	result := clone(number, first, size, &c.apart, &c.script.calls[0])
	setMask(&mask, nil)
	if err := failure(result); err != 0 {
		c.ledge.release()
		if err == unix.ENOSYS || err == unix.EINVAL || err == unix.EPERM && clone3 {
			return nil, errUnknownCall
		}
		return nil, err
	}
	c.PID = int(result)
	return c, nil
}

func startAndWait(cmd *Command) (*Child, error) {
	pid, err := syscall.ForkExec(cmd.Path, cmd.Args, &syscall.ProcAttr{
		Dir: cmd.Dir, Env: cmd.Env, Files: cmd.Files, Sys: &syscall.SysProcAttr{Setpgid: true, Credential: cmd.User},
	})
	if err != nil {
		return nil, err
	}
	return &Child{PID: pid}, nil
}

// Await waits until the child has become its program or has ended, but no longer than that. It reports whether it has.
func (c *Child) Await(patience time.Duration) bool {
	for end := time.Now().Add(patience); atomic.LoadUint32(&c.apart) != 0; {
		rest := time.Until(end)
		if rest <= 0 {
			return false
		}
		wait := unix.NsecToTimespec(rest.Nanoseconds())
		_, _, _ = unix.Syscall6(unix.SYS_FUTEX, uintptr(unsafe.Pointer(&c.apart)), futexWait, 1, uintptr(unsafe.Pointer(&wait)), 0, 0)
	}
	c.over.Do(c.finish)
	return true
}

// futexWait is FUTEX_WAIT of linux/futex.h.
const futexWait = 0

// Err returns why the child could not become the program, nil if it has, or was killed before. Await must have returned true, or the child must have ended.
func (c *Child) Err() error {
	c.over.Do(c.finish)
	return c.err
}

// finish lets go of all that the child has read, such as its environment.
func (c *Child) finish() {
	if c.script == nil { // the standard library has started it
		return
	}
	for i := range c.script.calls {
		call := &c.script.calls[i]
		if err := failure(atomic.LoadUintptr(&call.result)); err != 0 && call.orElse != nil && c.err == nil {
			c.err = err
		}
	}
	c.ledge.release()
	c.script.release()
	c.script, c.ledge = nil, nil
}

// failure returns the error that a system call has returned, 0 for none.
func failure(result uintptr) syscall.Errno {
	if result > ^uintptr(4095) {
		return syscall.Errno(-result)
	}
	return 0
}

// setMask sets the signals that this thread holds back.
func setMask(mask, before *uint64) {
	_, _, _ = syscall.RawSyscall6(unix.SYS_RT_SIGPROCMASK, unix.SIG_SETMASK, uintptr(unsafe.Pointer(mask)), uintptr(unsafe.Pointer(before)), unsafe.Sizeof(*mask), 0, 0)
}

// InheritedFiles returns the soft limit of open files that this process was started with. The runtime of Go has raised it to one less than the hard
// limit, and only its own fork gives the former one back. So a child is made that way, which is stopped before it runs, and asked. No other goroutine may
// wait for children at the first call.
var InheritedFiles = sync.OnceValues(func() (uint64, error) {
	var limit unix.Rlimit
	if err := unix.Getrlimit(unix.RLIMIT_NOFILE, &limit); err != nil || limit.Cur != limit.Max-1 {
		return limit.Cur, err
	}
	runtime.LockOSThread() // it traces the child
	defer runtime.UnlockOSThread()
	// Package os would fork twice. Without Pdeathsig, the child of a daemon that is killed just then stays stopped for ever.
	pid, err := syscall.ForkExec("/proc/self/exe", []string{os.Args[0], "-h"},
		&syscall.ProcAttr{Env: os.Environ(), Sys: &syscall.SysProcAttr{Ptrace: true, Pdeathsig: syscall.SIGKILL}})
	if err != nil {
		return 0, err
	}
	err = unix.Prlimit(pid, unix.RLIMIT_NOFILE, nil, &limit)
	_ = unix.Kill(pid, unix.SIGKILL) // it is a child that was not reaped
	for status := unix.WaitStatus(0); !status.Signaled(); {
		if _, err := unix.Wait4(pid, &status, 0, nil); err != nil && err != unix.EINTR {
			break
		}
	}
	return limit.Cur, err
})

// FileLimit returns the limit of open files that a program gets.
func FileLimit() (limit unix.Rlimit, err error) {
	if err = unix.Getrlimit(unix.RLIMIT_NOFILE, &limit); err == nil && limit.Cur == limit.Max-1 {
		limit.Cur, err = InheritedFiles()
	}
	return limit, err
}
