package child

import (
	"errors"
	"fmt"
	"os"
	"strconv"
	"strings"
	"time"

	"golang.org/x/sys/unix"

	"github.com/supvisors/supvisors/internal/process"
)

const (
	// maxNotice bounds what a process says of itself in one message, and maxNotices how many messages are read in a row.
	maxNotice, maxNotices = 4096, 100
	// maxExtension bounds the time that a process may ask for in one message.
	maxExtension = 365 * 24 * time.Hour
	// maxStatus bounds the text of STATUS= that is shown.
	maxStatus = 200
)

// notifySocket takes what a process says of itself, as with sd_notify(3). Every user can write to it, so each message tells who has sent it.
type notifySocket struct {
	poller *poller
	fd     int
	name   string // as in NOTIFY_SOCKET
	// watchdog is the time between two signs of life that the process has asked for; 0 leaves that of its configuration.
	watchdog time.Duration
}

// notifier is a Spawner whose children can tell how they are.
type notifier interface {
	// listenNotify opens a socket; ready is told when there is something to read, and must not wait.
	listenNotify(ready func()) (*notifySocket, error)
	// adoptNotify takes over one of a former image of this daemon process.
	adoptNotify(saved SavedNotify, ready func()) (*notifySocket, error)
}

// SavedNotify is a socket for notifications as the next image of the daemon finds it.
type SavedNotify struct {
	FD   int    `json:"fd"`
	Name string `json:"name"`
	// Watchdog is the time between two signs of life, if the process has asked for one.
	Watchdog time.Duration `json:"watchdog,omitempty"`
}

func (s *System) listenNotify(ready func()) (*notifySocket, error) {
	s.notices.Do(sweepNotices)
	fd, err := unix.Socket(unix.AF_UNIX, unix.SOCK_DGRAM|unix.SOCK_NONBLOCK|unix.SOCK_CLOEXEC, 0)
	if err != nil {
		return nil, os.NewSyscallError("socket", err)
	}
	name, err := bindNotices(fd)
	if err == nil {
		err = unix.SetsockoptInt(fd, unix.SOL_SOCKET, unix.SO_PASSCRED, 1)
	}
	if err == nil {
		var n *notifySocket
		n, err = s.adoptNotify(SavedNotify{FD: fd, Name: name}, ready)
		if err == nil {
			return n, nil
		}
	}
	unix.Close(fd)
	removeNotices(name)
	return nil, fmt.Errorf("notify socket: %w", err)
}

func (s *System) adoptNotify(saved SavedNotify, ready func()) (*notifySocket, error) {
	unix.CloseOnExec(saved.FD)
	return &notifySocket{
		poller:   s.poller,
		fd:       saved.FD,
		name:     saved.Name,
		watchdog: saved.Watchdog,
	}, s.poller.add(saved.FD, unix.EPOLLIN, ready)
}

func (n *notifySocket) close() {
	if n != nil {
		n.poller.remove(n.fd)
		unix.Close(n.fd)
		removeNotices(n.name)
	}
}

// read returns the next message and who has sent it; nil when there is none, of which ready will tell.
func (n *notifySocket) read() (text []byte, from *unix.Ucred) {
	buffer := make([]byte, maxNotice)
	control := make([]byte, unix.CmsgSpace(unix.SizeofUcred))
	for {
		size, length, _, _, err := unix.Recvmsg(n.fd, buffer, control, unix.MSG_CMSG_CLOEXEC)
		switch {
		case errors.Is(err, unix.EINTR):
			continue
		case err != nil:
			_ = n.poller.arm(n.fd) // an error means that nothing more will come
			return nil, nil
		}
		if messages, err := unix.ParseSocketControlMessage(control[:length]); err == nil && len(messages) > 0 {
			from, _ = unix.ParseUnixCredentials(&messages[0])
		}
		return buffer[:size], from
	}
}

// listen opens the socket by which a child may tell how it is, if that is wanted, and returns the variables that tell it where.
func (a *Actor) listen(spec *process.Spec) (variables []string, err error) {
	a.notify.close()
	a.notify = nil
	n, able := a.cfg.Spawner.(notifier)
	if !able || spec.Ready.Kind != process.CheckNotify && spec.Watchdog == 0 {
		return nil, nil
	}
	a.notify, err = n.listenNotify(a.noticed)
	if err != nil {
		return nil, err
	}
	variables = append(variables, "NOTIFY_SOCKET="+a.notify.name)
	if spec.Watchdog > 0 {
		variables = append(variables, fmt.Sprintf("WATCHDOG_USEC=%d", spec.Watchdog.Microseconds()))
	}
	return variables, nil
}

func (a *Actor) noticed() {
	a.mailbox.post(func() error { a.readNotices(maxNotices); return nil })
}

// readNotices takes what the process says of itself.
func (a *Actor) readNotices(budget int) {
	for range budget {
		if a.notify == nil {
			return
		}
		text, from := a.notify.read()
		if text == nil {
			return
		}
		if !a.knows(from) {
			continue
		}
		for line := range strings.SplitSeq(string(text), "\n") {
			a.notice(line)
		}
	}
	a.noticed()
}

func (a *Actor) notice(line string) {
	name, value, _ := strings.Cut(line, "=")
	switch {
	case name == "READY" && value == "1" && a.machine.Spec().Ready.Kind == process.CheckNotify:
		_ = a.step(process.ReadyChecked{})
	case name == "WATCHDOG" && value == "1":
		a.sign = time.Now()
		a.alive(process.Watchdog)
	case name == "WATCHDOG" && value == "trigger":
		_ = a.notAlive(process.Watchdog, "it has found an error itself (WATCHDOG=trigger)")
	case name == "WATCHDOG_USEC" && a.watchdog != nil:
		if asked := microseconds(value); asked > 0 {
			a.notify.watchdog = asked
			a.watch(false)
			a.watch(true)
		}
	case name == "EXTEND_TIMEOUT_USEC":
		if asked := microseconds(value); asked > 0 {
			_ = a.step(process.ExtendTime{By: asked})
		}
	case name == "STATUS":
		_ = a.step(process.SetStatus{Text: strings.ToValidUTF8(value[:min(len(value), maxStatus)], "\uFFFD")})
	}
}

// microseconds returns the time that a process asks for, 0 for none.
func microseconds(value string) time.Duration {
	n, err := strconv.ParseInt(value, 10, 64)
	if err != nil {
		return 0
	}
	return time.Duration(min(n, int64(maxExtension/time.Microsecond))) * time.Microsecond
}

// knows reports whether a message comes from the process: from its process group or its user, that of the daemon or root. Who has sent it may have
// ended meanwhile, or have taken another user.
func (a *Actor) knows(from *unix.Ucred) bool {
	if from == nil {
		return false
	}
	group, err := unix.Getpgid(int(from.Pid))
	return err == nil && group == a.machine.PID() || from.Uid == 0 || int(from.Uid) == os.Geteuid() ||
		int(from.Uid) == a.machine.Spec().UID
}
