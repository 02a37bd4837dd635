package child

import (
	"bytes"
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

// execErrorPipe is the pipe on which all children report why they failed to execute their program. A child
// writes its message atomically before it exits. The daemon reads the pipe only after a child may have failed.
type execErrorPipe struct {
	write int

	mu       sync.Mutex
	read     int            // read is -1 after close.
	messages map[int]string // The key is the pid of the child.
}

func newExecErrorPipe() (*execErrorPipe, error) {
	var ends [2]int
	if err := unix.Pipe2(ends[:], unix.O_CLOEXEC|unix.O_NONBLOCK); err != nil {
		return nil, os.NewSyscallError("pipe", err)
	}
	return &execErrorPipe{read: ends[0], write: ends[1], messages: make(map[int]string)}, nil
}

// writeExecError sends an error from ExecShim to the daemon. The write does not block, so the message may be
// lost.
func writeExecError(fd int, reason error) {
	text := strings.ReplaceAll(reason.Error(), "\n", " ")
	_, _ = unix.Write(fd, fmt.Appendf(nil, "%d %.1000s\n", os.Getpid(), text))
}

// takeMessage returns and forgets the error message of an exited child. It returns "" if there is none.
func (r *execErrorPipe) takeMessage(pid int) string {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.read < 0 {
		return ""
	}
	buffer := make([]byte, readSize) // One read of this size empties the pipe.
	n, _ := unix.Read(r.read, buffer)
	for line := range bytes.Lines(buffer[:max(n, 0)]) {
		number, text, _ := strings.Cut(strings.TrimSuffix(string(line), "\n"), " ")
		// Messages pile up when children are killed between writing them and exiting.
		if len(r.messages) == maxExecErrors {
			clear(r.messages)
		}
		if pid, err := strconv.Atoi(number); err == nil {
			r.messages[pid] = text
		}
	}
	text := r.messages[pid]
	delete(r.messages, pid)
	return text
}

func (r *execErrorPipe) close() {
	r.mu.Lock()
	defer r.mu.Unlock()
	unix.Close(r.read)
	unix.Close(r.write)
	r.read = -1
}
