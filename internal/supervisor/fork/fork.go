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
	// Dir is the working directory. "" keeps the directory of this process.
	Dir string
	// User is the credential of the program. nil keeps the user of this process.
	User *syscall.Credential
	// Files become the descriptors 0, 1, 2 and so on of the program. NoFile leaves a descriptor closed.
	Files []uintptr
	// Cgroup, unless it is "", is the folder of the cgroup in which the child is created. That needs Linux 5.7 and
	// clone3. The cgroup must have no memory limit, because the kernel would kill this process together with a child
	// that still shares its memory.
	Cgroup string
	// LeadsSession also makes the program the leader of a new session, which has no controlling terminal.
	LeadsSession bool
}

// NoFile is a gap in Command.Files.
const NoFile = ^uintptr(0)

// Child is a process that Start has created. Its exec may still be pending.
type Child struct {
	PID int

	// execPipe is the read end of the pipe that the exec closes. It is -1 once Await has seen EOF.
	execPipe int
	// script is read by the child until its exec. It is nil after finish, and if syscall.ForkExec was used.
	script   *script
	finished sync.Once
	err      error
}

// cloneMu is held while this process has the write end of an exec pipe open. Otherwise a second child would inherit
// that end, and delay the EOF that the first start waits for.
var cloneMu sync.Mutex

// cloneErrno is the error with which the system has permanently refused the clone call, or 0.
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
		child.PID, err = runScript(child.script, cmd.Cgroup)
	}
	if err != nil {
		unix.Close(pipe[0])
		child.script.release()
		return nil, err
	}
	return child, nil
}

// runScript creates a process that runs the script, and returns its pid. cgroup may be "".
func runScript(s *script, cgroup string) (pid int, err error) {
	if cgroup != "" {
		return runScriptInCgroup(s, cgroup)
	}
	result := cloneWithoutSignals(unix.SYS_CLONE, unix.CLONE_VM|uintptr(unix.SIGCHLD), 0, s)
	errno := errnoOf(result)
	switch errno {
	case 0:
		return int(result), nil
	case unix.ENOSYS, unix.EINVAL, unix.EPERM:
		cloneErrno.Store(uintptr(errno))
	}
	return 0, errno
}

// cloneWithoutSignals calls clone with all signals blocked, because the child must not run a handler of this process.
func cloneWithoutSignals(number, arg0, arg1 uintptr, s *script) (result uintptr) {
	runtime.LockOSThread()
	defer runtime.UnlockOSThread()
	all, previous := ^uint64(0), uint64(0)
	setSignalMask(&all, &previous)
	defer setSignalMask(&previous, nil)
	return clone(number, arg0, arg1, &s.calls[0])
}

// startWithForkExec is the fallback. It returns after the exec.
func startWithForkExec(cmd *Command) (*Child, error) {
	if cmd.Cgroup != "" {
		return nil, Unsupported()
	}
	LowerFileLimit() // ForkExec cannot set a limit for the child alone.
	pid, err := syscall.ForkExec(cmd.Path, cmd.Args, &syscall.ProcAttr{
		Dir:   cmd.Dir,
		Env:   cmd.Env,
		Files: cmd.Files,
		Sys:   &syscall.SysProcAttr{Setpgid: !cmd.LeadsSession, Setsid: cmd.LeadsSession, Credential: cmd.User},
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

// awaitEOF reports whether the write end of a pipe, to which no process writes, is closed within the timeout. It
// returns false only after it has seen the pipe open at the end of the timeout.
func awaitEOF(pipe int, timeout time.Duration) bool {
	fds := []unix.PollFd{{Fd: int32(pipe), Events: unix.POLLIN}}
	for start := time.Now(); ; {
		// The wait is capped at an hour, because a Timespec has only 32-bit fields on ARM.
		remaining := min(max(timeout-time.Since(start), 0), time.Hour)
		// Ppoll can fail only with EINTR or ENOMEM, and the loop then tries again. It does so even after the timeout,
		// because this process may have been stopped for a long time before the signal arrived.
		n, err := unix.Ppoll(fds, new(unix.NsecToTimespec(remaining.Nanoseconds())), nil)
		if err == nil && (n > 0 || remaining < time.Hour) {
			return n > 0
		}
	}
}

// Err returns why the child could not execute its program. It returns nil if the exec succeeded, or if the child was
// killed on its way there. Await must have returned true, or the child must have been reaped.
func (c *Child) Err() error {
	c.finished.Do(c.finish)
	return c.err
}

// finish collects the result of the script and releases the script. The child must have stopped reading it.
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
