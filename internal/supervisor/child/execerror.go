package child

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"strconv"
	"strings"
	"sync"

	"golang.org/x/sys/unix"
)

// firstSocket is the descriptor number of a child's first listening socket. The descriptor after the last
// socket is the pipe on which ExecShim reports errors to the daemon.
const firstSocket = 3

// maxExecErrors limits how many error messages are stored for children whose exit has not been handled yet.
const maxExecErrors = 1000

// execFailure is the reason why a child did not execute its program.
type execFailure struct {
	text string
	// errno is the error of the system call that failed, or 0.
	errno unix.Errno
}

func (f execFailure) Error() string { return f.text }
func (f execFailure) Unwrap() error { return f.errno }

// execErrorPipe is the pipe on which all children report why they failed to execute their program. A child
// writes its message atomically before it exits. The daemon reads the pipe only after a child may have failed.
type execErrorPipe struct {
	write int

	mu       sync.Mutex
	read     int                 // read is -1 after close.
	messages map[int]execFailure // The key is the pid of the child.
}

func newExecErrorPipe() (*execErrorPipe, error) {
	var ends [2]int
	if err := unix.Pipe2(ends[:], unix.O_CLOEXEC|unix.O_NONBLOCK); err != nil {
		return nil, os.NewSyscallError("pipe", err)
	}
	return &execErrorPipe{read: ends[0], write: ends[1], messages: make(map[int]execFailure)}, nil
}

// writeExecError sends an error from ExecShim to the daemon. The write does not block, so the message may be
// lost.
func writeExecError(fd int, reason error) {
	text := strings.ReplaceAll(reason.Error(), "\n", " ")
	errno, _ := errors.AsType[unix.Errno](reason)
	_, _ = unix.Write(fd, fmt.Appendf(nil, "%d %d %.1000s\n", os.Getpid(), uint(errno), text))
}

// take returns and forgets the failure of an exited child. It returns the zero value if there is none.
func (r *execErrorPipe) take(pid int) execFailure {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.read < 0 {
		return execFailure{}
	}
	buffer := make([]byte, readSize) // One read of this size empties the pipe.
	n, _ := unix.Read(r.read, buffer)
	for line := range bytes.Lines(buffer[:max(n, 0)]) {
		number, rest, _ := strings.Cut(strings.TrimSuffix(string(line), "\n"), " ")
		code, text, _ := strings.Cut(rest, " ")
		errno, _ := strconv.Atoi(code)
		// Messages pile up when children are killed between writing them and exiting.
		if len(r.messages) == maxExecErrors {
			clear(r.messages)
		}
		if pid, err := strconv.Atoi(number); err == nil {
			r.messages[pid] = execFailure{text: text, errno: unix.Errno(errno)}
		}
	}
	failure := r.messages[pid]
	delete(r.messages, pid)
	return failure
}

func (r *execErrorPipe) close() {
	r.mu.Lock()
	defer r.mu.Unlock()
	unix.Close(r.read)
	unix.Close(r.write)
	r.read = -1
}
