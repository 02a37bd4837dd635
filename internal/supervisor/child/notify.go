package child

import (
	"cmp"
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
	// maxNotifySize is the size limit of an sd_notify message in bytes. maxNotifyBatch is how many messages one
	// job reads.
	maxNotifySize, maxNotifyBatch = 4096, 100
	// maxExtension limits the duration that a process may request in one sd_notify message.
	maxExtension = 365 * 24 * time.Hour
	// maxStatus is how many bytes of an sd_notify STATUS= message are displayed.
	maxStatus = 200
	// noWatchdog is the interval that stands for WATCHDOG_USEC=0. No run lasts that long.
	noWatchdog = 100 * maxExtension
)

// notifySocket receives the sd_notify(3) messages of a process. Any user can write to the socket, so the
// credentials of each sender are checked.
type notifySocket struct {
	poller *poller
	fd     int
	// name is the value of the NOTIFY_SOCKET variable.
	name string
	// watchdog is the interval that the process requested with WATCHDOG_USEC. If it is 0, watchdog_secs
	// applies.
	watchdog time.Duration
}

// notifier is implemented by a Spawner that supports sd_notify sockets.
type notifier interface {
	// listenNotify opens a socket and calls ready when a message can be read. ready must not block.
	listenNotify(ready func()) (*notifySocket, error)
	// adoptNotify takes over a socket that was inherited through an in-place upgrade.
	adoptNotify(saved SavedNotify, ready func()) (*notifySocket, error)
}

// SavedNotify is the state of an sd_notify socket that is passed on in an in-place upgrade.
type SavedNotify struct {
	FD   int    `json:"fd"`
	Name string `json:"name"`
	// Watchdog is the keepalive interval that the process requested, or 0.
	Watchdog time.Duration `json:"watchdog,omitempty"`
}

func (s *System) listenNotify(ready func()) (*notifySocket, error) {
	s.notifyCleanup.Do(removeStaleNotifySockets)
	fd, err := unix.Socket(unix.AF_UNIX, unix.SOCK_DGRAM|unix.SOCK_NONBLOCK|unix.SOCK_CLOEXEC, 0)
	if err != nil {
		return nil, os.NewSyscallError("socket", err)
	}
	name, err := bindNotifySocket(fd)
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
	removeNotifySocket(name)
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
		removeNotifySocket(n.name)
	}
}

// read returns the next message and the credentials of its sender. If no message is waiting, it returns nil and
// re-arms the socket in the poller.
func (n *notifySocket) read() (text []byte, from *unix.Ucred) {
	buffer := make([]byte, maxNotifySize)
	control := make([]byte, unix.CmsgSpace(unix.SizeofUcred))
	for {
		size, length, _, _, err := unix.Recvmsg(n.fd, buffer, control, unix.MSG_CMSG_CLOEXEC)
		switch {
		case errors.Is(err, unix.EINTR):
			continue
		case err != nil:
			// An error from arm means that no more messages will arrive.
			_ = n.poller.arm(n.fd)
			return nil, nil
		}
		if messages, err := unix.ParseSocketControlMessage(control[:length]); err == nil && len(messages) > 0 {
			from, _ = unix.ParseUnixCredentials(&messages[0])
		}
		return buffer[:size], from
	}
}

// openNotifySocket opens an sd_notify socket if the process needs one, and returns the environment variables
// that announce it to the child.
func (a *Actor) openNotifySocket(spec *process.Spec) (variables []string, err error) {
	a.notify.close()
	a.notify = nil
	n, able := a.cfg.Spawner.(notifier)
	if !able || spec.Ready.Kind != process.CheckNotify && spec.Watchdog == 0 {
		return nil, nil
	}
	a.notify, err = n.listenNotify(a.scheduleNotifyRead)
	if err != nil {
		return nil, err
	}
	variables = append(variables, "NOTIFY_SOCKET="+a.notify.name)
	if spec.Watchdog > 0 {
		variables = append(variables, fmt.Sprintf("WATCHDOG_USEC=%d", spec.Watchdog.Microseconds()))
	}
	return variables, nil
}

func (a *Actor) scheduleNotifyRead() {
	a.mailbox.post(func() error { a.readNotifications(maxNotifyBatch); return nil })
}

// readNotifications handles up to budget sd_notify messages, and schedules another job if more may be waiting.
func (a *Actor) readNotifications(budget int) {
	for range budget {
		if a.notify == nil {
			return
		}
		text, from := a.notify.read()
		if text == nil {
			return
		}
		if !a.isTrustedSender(from) {
			continue
		}
		for line := range strings.SplitSeq(string(text), "\n") {
			a.handleNotification(line)
		}
	}
	a.scheduleNotifyRead()
}

func (a *Actor) handleNotification(line string) {
	name, value, _ := strings.Cut(line, "=")
	switch {
	case name == "READY" && value == "1" && a.machine.Spec().Ready.Kind == process.CheckNotify:
		a.reportReady()
	case name == "WATCHDOG" && value == "1":
		a.lastKeepalive = a.appProcesses().now()
		a.reportAlive(process.Watchdog)
	case name == "WATCHDOG" && value == "trigger":
		_ = a.reportNotAlive(process.Watchdog, "the program has reported a failure (WATCHDOG=trigger)")
	case name == "WATCHDOG_USEC" && a.notify != nil && a.machine.Spec().Watchdog > 0:
		if asked, ok := parseMicroseconds(value); ok {
			a.notify.watchdog = cmp.Or(asked, noWatchdog)
			a.updateWatchdog(false)
			a.updateChecks()
			a.reportAlive(process.Watchdog) // As in systemd, the message also counts as a keepalive.
		}
	case name == "EXTEND_TIMEOUT_USEC":
		if asked, _ := parseMicroseconds(value); asked > 0 {
			_ = a.step(process.ExtendTime{By: asked})
			a.extendWatchdog(asked)
		}
	case name == "STATUS":
		_ = a.step(process.SetStatus{Text: strings.ToValidUTF8(value[:min(len(value), maxStatus)], "\uFFFD")})
	}
}

// extendWatchdog gives the process at least the given time for its next WATCHDOG=1.
func (a *Actor) extendWatchdog(by time.Duration) {
	if a.notify == nil {
		return
	}
	interval := cmp.Or(a.notify.watchdog, a.machine.Spec().Watchdog)
	if keepalive := a.appProcesses().now().Add(by - interval); keepalive.After(a.lastKeepalive) {
		a.lastKeepalive = keepalive
	}
}

// parseMicroseconds parses a duration in microseconds and caps it at maxExtension.
func parseMicroseconds(value string) (_ time.Duration, ok bool) {
	n, err := strconv.ParseUint(value, 10, 64)
	if err != nil {
		return 0, false
	}
	return time.Duration(min(n, uint64(maxExtension/time.Microsecond))) * time.Microsecond, true
}

// isTrustedSender reports whether an sd_notify message comes from the child's process group, the child's user,
// the daemon's user, or root. Both group and user are tested, because the sender may have exited or changed its
// user.
func (a *Actor) isTrustedSender(from *unix.Ucred) bool {
	if from == nil {
		return false
	}
	group, err := unix.Getpgid(int(from.Pid))
	return err == nil && group == a.machine.PID() || from.Uid == 0 || int(from.Uid) == os.Geteuid() ||
		int(from.Uid) == a.machine.Spec().UID
}
