// Package fork starts child processes without waiting for their exec.
//
// An exec can block for minutes, for example when the program is on an NFS server that is down. syscall.ForkExec uses
// vfork, which suspends the calling thread until the exec is over. The runtime cannot preempt that thread, so the next
// garbage collection stops the whole daemon. The standard library offers one way around that: to exec the daemon's own
// binary first, and the program from there. But that starts a second Go runtime, and makes each start several times as
// expensive (see docs/development/performance.md).
//
// Start therefore calls clone with CLONE_VM and without CLONE_VFORK. The child shares the memory of the daemon, so it
// must not run Go code. Instead, a few lines of assembly run a list of system calls that the parent has prepared. As in
// the standard library, the parent learns that the exec is over when a close-on-exec pipe reaches EOF.
//
// On architectures without that assembly, and under emulators that refuse the clone, Start falls back on
// syscall.ForkExec. Unsupported reports that.
package fork

import (
	"os"
	"runtime"
	"sync"
	"sync/atomic"
	"syscall"
	"time"
	"unsafe"

	"golang.org/x/sys/unix"
)

// Command describes a program to start as the leader of a new process group. The program blocks no signals, and
// ignores those that this process ignores.
type Command struct {
	Path      string
	Args, Env []string
	Dir       string              // "" keeps the directory of this process
	User      *syscall.Credential // nil keeps the user of this process
	Files     []uintptr           // become the descriptors 0, 1, 2 … of the program
}

// Child is a process that Start has created. Its exec may still be pending.
type Child struct {
	PID int

	execPipe int     // the read end, or -1 once Await has seen EOF
	script   *script // read by the child until its exec; nil after finish, and after the fallback
	finished sync.Once
	err      error
}

// cloneMu is held while this process has the write end of an exec pipe open. Otherwise a second child would inherit
// that end, and delay the EOF that the first start waits for.
var cloneMu sync.Mutex

// cloneErrno is the error with which the system has refused the clone for good, or 0.
var cloneErrno atomic.Uintptr

// Unsupported returns why Start has fallen back on syscall.ForkExec. It returns nil if Start has not.
func Unsupported() error {
	if errno := syscall.Errno(cloneErrno.Load()); errno != 0 {
		return os.NewSyscallError("clone", errno)
	}
	return nil
}

// Start creates a child and returns without waiting for its exec. The caller must call Await until it returns true,
// and must reap the child.
func Start(cmd *Command) (*Child, error) {
	if Unsupported() != nil {
		return startWithForkExec(cmd)
	}
	child, err := startWithClone(cmd)
	if err != nil && Unsupported() != nil {
		return startWithForkExec(cmd)
	}
	return child, err
}

func startWithClone(cmd *Command) (*Child, error) {
	limit, err := FileLimit()
	if err != nil {
		return nil, err
	}
	cloneMu.Lock()
	defer cloneMu.Unlock()
	var pipe [2]int
	if err := unix.Pipe2(pipe[:], unix.O_CLOEXEC); err != nil {
		return nil, os.NewSyscallError("pipe", err)
	}
	defer unix.Close(pipe[1])

	child := &Child{execPipe: pipe[0], script: scripts.Get().(*script)}
	err = child.script.write(cmd, &limit, uintptr(pipe[1]))
	if err == nil {
		child.PID, err = runScript(child.script)
	}
	if err != nil {
		unix.Close(pipe[0])
		child.script.release()
		return nil, err
	}
	return child, nil
}

// runScript creates a process that runs the script, and returns its pid.
func runScript(s *script) (pid int, err error) {
	runtime.LockOSThread()
	defer runtime.UnlockOSThread()
	all, previous := ^uint64(0), uint64(0)
	setSignalMask(&all, &previous) // The child must not run a signal handler of this process.
	result := clone(unix.CLONE_VM|uintptr(unix.SIGCHLD), &s.calls[0])
	setSignalMask(&previous, nil)

	errno := errnoOf(result)
	switch errno {
	case 0:
		return int(result), nil
	case unix.ENOSYS, unix.EINVAL, unix.EPERM:
		cloneErrno.Store(uintptr(errno))
	}
	return 0, errno
}

// startWithForkExec is the fallback. It returns after the exec.
func startWithForkExec(cmd *Command) (*Child, error) {
	LowerFileLimit() // ForkExec cannot set a limit for the child alone.
	pid, err := syscall.ForkExec(cmd.Path, cmd.Args, &syscall.ProcAttr{
		Dir:   cmd.Dir,
		Env:   cmd.Env,
		Files: cmd.Files,
		Sys:   &syscall.SysProcAttr{Setpgid: true, Credential: cmd.User},
	})
	if err != nil {
		return nil, err
	}
	return &Child{PID: pid, execPipe: -1}, nil
}

// Await waits until the child has executed its program or has exited. It returns false if the timeout passes first.
// Only one goroutine at a time may call Await.
func (c *Child) Await(timeout time.Duration) bool {
	if c.execPipe < 0 {
		return true
	}
	if !awaitEOF(c.execPipe, timeout) {
		return false
	}
	unix.Close(c.execPipe)
	c.execPipe = -1
	c.finished.Do(c.finish)
	return true
}

// awaitEOF reports whether the write end of a pipe, to which no process writes, is closed within the timeout.
func awaitEOF(pipe int, timeout time.Duration) bool {
	fds := []unix.PollFd{{Fd: int32(pipe), Events: unix.POLLIN}}
	for start := time.Now(); ; {
		left := min(max(timeout-time.Since(start), 0), time.Hour)                  // A Timespec has only 32 bits on ARM.
		n, _ := unix.Ppoll(fds, new(unix.NsecToTimespec(left.Nanoseconds())), nil) // The error is EINTR or ENOMEM.
		if n > 0 {
			return true
		}
		if time.Since(start) >= timeout {
			return false
		}
	}
}

// Err returns why the child could not execute its program. It returns nil if the exec succeeded, or if the child was
// killed before. Await must have returned true, or the child must have been reaped.
func (c *Child) Err() error {
	c.finished.Do(c.finish)
	return c.err
}

// finish collects the result of the script, which the child does not read any more, and releases the script.
func (c *Child) finish() {
	if c.script == nil {
		return
	}
	c.err = c.script.firstError()
	c.script.release()
	c.script = nil
}

// errnoOf returns the error in the raw result of a system call, or 0.
func errnoOf(result uintptr) syscall.Errno {
	const maxErrno = 4095
	if result > ^uintptr(maxErrno) {
		return syscall.Errno(-result)
	}
	return 0
}

// setSignalMask sets the signals that this thread blocks. The call cannot fail.
func setSignalMask(mask, previous *uint64) {
	_, _, _ = syscall.RawSyscall6(unix.SYS_RT_SIGPROCMASK, unix.SIG_SETMASK,
		uintptr(unsafe.Pointer(mask)), uintptr(unsafe.Pointer(previous)), signalSetSize, 0, 0)
}
