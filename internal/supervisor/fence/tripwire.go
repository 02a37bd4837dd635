package fence

import (
	"errors"
	"os"
	"slices"
	"sync"

	"golang.org/x/sys/unix"

	"github.com/supvisors/supvisors/internal/lib/wakeup"
)

// maxGroups is the number of process groups that a Tripwire covers: one message carries at most 253 descriptors.
const maxGroups = 126

// A Tripwire makes the kernel kill the process groups of a lease when both the daemon and the watchdog have died.
//
// Each group has a pipe whose two ends use signal-driven I/O (see fcntl(2)), with SIGKILL as the signal and the
// group as the owner. Closing either end makes the other end send the signal. The pipes lie unread in a Unix
// socket that both the daemon and the watchdog hold, so the kernel closes the pipes when both have died. This
// needs no cooperation from the program, so it also works for programs that are already running.
type Tripwire struct {
	refresh chan struct{}

	mu     sync.Mutex
	sender int // -1 after Close
	// holder is the receiving socket. Its single queued message carries the pipes of all covered groups.
	holder *os.File
	groups []int
}

// NewTripwire returns a Tripwire that covers no process until the first Refresh.
func NewTripwire(folder Folder) (*Tripwire, error) {
	ends, err := unix.Socketpair(unix.AF_UNIX, unix.SOCK_SEQPACKET|unix.SOCK_CLOEXEC, 0)
	if err != nil {
		return nil, os.NewSyscallError("socketpair", err)
	}
	t := &Tripwire{
		refresh: make(chan struct{}, 1),
		sender:  ends[0],
		holder:  os.NewFile(uintptr(ends[1]), "tripwire"),
	}
	go func() {
		search := groupSearch{folder: folder}
		for range t.refresh {
			if search.examined == nil { // The first search can be slow, and the program must not wait for it.
				_ = t.cover(folder.leaders())
			}
			// After an error, the earlier groups stay covered and the next Refresh tries again.
			_ = t.cover(search.next())
		}
	}()
	return t, nil
}

// File returns the socket that the watchdog gets as its standard input.
func (t *Tripwire) File() *os.File { return t.holder }

// Refresh asynchronously extends the Tripwire to the lease's current process groups. It must not be called
// after Close.
func (t *Tripwire) Refresh() {
	wakeup.Send(t.refresh)
}

// Close closes the daemon's copy of the socket. Unless a watchdog is alive, the kernel then kills the groups.
// Close does nothing on a nil Tripwire.
func (t *Tripwire) Close() {
	if t == nil {
		return
	}
	close(t.refresh)
	t.mu.Lock()
	defer t.mu.Unlock()
	unix.Close(t.sender)
	t.holder.Close()
	t.sender = -1
}

// cover replaces the pipes in the socket by those for these groups.
func (t *Tripwire) cover(groups []int) error {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.sender < 0 || len(groups) == 0 || slices.Equal(groups, t.groups) {
		return nil
	}
	holder := int(t.holder.Fd())
	old, err := peekPipes(holder)
	if err != nil {
		return err
	}
	defer closeAll(old)
	var pipes []int
	defer func() { closeAll(pipes) }()
	for range groups {
		var ends [2]int
		if err := unix.Pipe2(ends[:], unix.O_CLOEXEC); err != nil {
			return os.NewSyscallError("pipe", err)
		}
		pipes = append(pipes, ends[:]...)
	}
	fcntlAll(pipes, unix.F_SETSIG, int(unix.SIGKILL))
	fcntlAll(pipes, unix.F_SETFL, unix.O_ASYNC)
	err = unix.Sendmsg(t.sender, []byte{0}, unix.UnixRights(pipes...), nil, unix.MSG_DONTWAIT|unix.MSG_NOSIGNAL)
	if err != nil {
		return os.NewSyscallError("sendmsg", err)
	}
	// F_SETOWN arms a pipe, so it must come last. If a pipe were armed before the socket held it, closing the local
	// descriptors would send SIGKILL. gVisor also sends SIGKILL when a write end that has an owner gets O_ASYNC.
	for i, group := range groups {
		fcntlAll(pipes[2*i:2*i+2], unix.F_SETOWN, -group)
	}
	if len(old) > 0 {
		discardPipes(holder, old)
	}
	t.groups = groups
	return nil
}

// peekPipes returns copies of the descriptors in the first message of a socket, and none if there is no message.
func peekPipes(socket int) ([]int, error) {
	control := make([]byte, unix.CmsgSpace(2*maxGroups*4))
	const peek = unix.MSG_PEEK | unix.MSG_DONTWAIT | unix.MSG_CMSG_CLOEXEC
	_, n, flags, _, err := unix.Recvmsg(socket, make([]byte, 1), control, peek)
	if errors.Is(err, unix.EAGAIN) {
		return nil, nil
	}
	if err != nil {
		return nil, os.NewSyscallError("recvmsg", err)
	}
	var pipes []int
	if messages, _ := unix.ParseSocketControlMessage(control[:n]); len(messages) > 0 {
		pipes, _ = unix.ParseUnixRights(&messages[0]) // The socket carries nothing else.
	}
	if flags&unix.MSG_CTRUNC != 0 {
		closeAll(pipes)
		return nil, os.NewSyscallError("recvmsg", unix.EMFILE)
	}
	return pipes, nil
}

// discardPipes disarms the pipes that peekPipes has returned, and removes their message from the socket.
func discardPipes(socket int, pipes []int) {
	fcntlAll(pipes, unix.F_SETFL, 0)
	// The read cannot fail, because peekPipes has just seen the message.
	_, _, _ = unix.Recvfrom(socket, make([]byte, 1), unix.MSG_DONTWAIT)
}

// disarm disables the pipes in a Tripwire's socket. It is used when another Tripwire covers the processes.
func disarm(socket int) {
	for {
		pipes, _ := peekPipes(socket)
		if len(pipes) == 0 {
			return
		}
		discardPipes(socket, pipes)
		closeAll(pipes)
	}
}

// trip kills the groups of a Tripwire, even if a frozen daemon still holds its socket.
func trip(socket int) {
	pipes, _ := peekPipes(socket)
	defer closeAll(pipes)
	for i := 1; i < len(pipes); i += 2 {
		// Writing to the pipe makes its read end send SIGKILL.
		_, _ = unix.Write(pipes[i], []byte{0})
	}
}

// fcntlAll calls fcntl on each pipe. It ignores errors, which occur only when F_SETOWN names a group that has
// exited.
func fcntlAll(pipes []int, command, arg int) {
	for _, fd := range pipes {
		_, _ = unix.FcntlInt(uintptr(fd), command, arg)
	}
}

func closeAll(fds []int) {
	for _, fd := range fds {
		unix.Close(fd)
	}
}
