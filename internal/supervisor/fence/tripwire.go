package fence

import (
	"errors"
	"os"
	"slices"
	"sync"

	"golang.org/x/sys/unix"
)

// maxGroups is the number of process groups that a Tripwire covers: one message carries at most 253 descriptors.
const maxGroups = 126

// A Tripwire makes the kernel kill the process groups of a lease when both the daemon and the watchdog have died.
//
// Each group has a pipe whose two ends use signal-driven I/O (see fcntl(2)), with SIGKILL as the signal and the group
// as the owner. Whichever end is closed first, the other one sends the signal. The pipes lie unread in a Unix socket
// that the daemon and the watchdog both hold, so the kernel closes them with the last of the two. The program takes no
// part in this, so it also works for one that is running already.
type Tripwire struct {
	refresh chan struct{}

	mu     sync.Mutex
	sender int      // -1 after Close
	holder *os.File // has one message with the pipes of groups, if there are any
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
			_ = t.cover(search.next()) // The earlier groups stay covered, and the next Refresh tries again.
		}
	}()
	return t, nil
}

// File returns the socket that the watchdog gets as its standard input.
func (t *Tripwire) File() *os.File { return t.holder }

// Refresh covers the present process groups of the lease. It does not wait, and must not be called after Close.
func (t *Tripwire) Refresh() {
	select {
	case t.refresh <- struct{}{}:
	default:
	}
}

// Close releases the daemon's hold. Unless a watchdog lives, the kernel kills the groups. A nil Tripwire is ignored.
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
	for _, group := range groups {
		var ends [2]int
		if err := unix.Pipe2(ends[:], unix.O_CLOEXEC); err != nil {
			return os.NewSyscallError("pipe", err)
		}
		pipes = append(pipes, ends[:]...)
		fcntlAll(ends[:], unix.F_SETSIG, int(unix.SIGKILL))
		fcntlAll(ends[:], unix.F_SETOWN, -group)
	}
	err = unix.Sendmsg(t.sender, []byte{0}, unix.UnixRights(pipes...), nil, unix.MSG_DONTWAIT|unix.MSG_NOSIGNAL)
	if err != nil {
		return os.NewSyscallError("sendmsg", err)
	}
	fcntlAll(pipes, unix.F_SETFL, unix.O_ASYNC) // Only now does closing this process's copies not trip them.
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
	_, _, _ = unix.Recvfrom(socket, make([]byte, 1), unix.MSG_DONTWAIT) // The message is there.
}

// disarm makes the socket of a Tripwire harmless, because another one covers the processes.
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

// trip kills the groups of a Tripwire, although a frozen daemon may still hold its socket.
func trip(socket int) {
	pipes, _ := peekPipes(socket)
	defer closeAll(pipes)
	for i := 1; i < len(pipes); i += 2 {
		_, _ = unix.Write(pipes[i], []byte{0}) // The read end sends its signal.
	}
}

// fcntlAll applies a command to pipes. It fails only for the owner of a group that has ended meanwhile.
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
