package daemon

import (
	"context"
	"fmt"
	"net"
	"os"
	"strconv"
	"strings"
	"time"

	"golang.org/x/sys/unix"

	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/supervisor"
)

// statusPause is the least time between two sentences about the processes: at a start they change all the time.
const statusPause = time.Second

// notifier tells the service manager that started the daemon, systemd for instance, how it is: the protocol of sd_notify(3). nil has nobody
// to tell.
type notifier struct {
	socket   string
	watchdog time.Duration // the manager restarts a daemon that was silent for so long; 0 when it does not
	news     chan struct{} // has a token when a process has changed
}

// takeNotifier returns nil when no service manager wants to know. Children do not see the variables: they must not speak for the daemon.
func takeNotifier() *notifier {
	n := &notifier{socket: os.Getenv("NOTIFY_SOCKET"), news: make(chan struct{}, 1)}
	if pid := os.Getenv("WATCHDOG_PID"); pid == "" || pid == strconv.Itoa(os.Getpid()) {
		usec, _ := strconv.ParseInt(os.Getenv("WATCHDOG_USEC"), 10, 64) // 0 when there is none
		n.watchdog = time.Duration(usec) * time.Microsecond
	}
	for _, name := range []string{"NOTIFY_SOCKET", "WATCHDOG_USEC", "WATCHDOG_PID", "LISTEN_FDS", "LISTEN_PID",
		"LISTEN_FDNAMES", "LISTEN_PIDFDID"} {
		os.Unsetenv(name)
	}
	if n.socket == "" {
		return nil
	}
	return n
}

// environment is what hands the service manager over to a daemon that detaches.
func (n *notifier) environment() []string {
	if n == nil {
		return nil
	}
	return []string{"NOTIFY_SOCKET=" + n.socket, "WATCHDOG_USEC=" + strconv.FormatInt(n.watchdog.Microseconds(), 10)}
}

// send sends one message. A service manager that does not take it is no reason to do anything else.
func (n *notifier) send(lines ...string) {
	if n == nil {
		return
	}
	conn, err := net.DialUnix("unixgram", nil, &net.UnixAddr{Name: n.socket, Net: "unixgram"}) // which knows the @ of an abstract socket
	if err != nil {
		return
	}
	defer conn.Close()
	conn.SetWriteDeadline(time.Now().Add(time.Second))
	conn.Write([]byte(strings.Join(lines, "\n")))
}

// ready tells that a session is up: its ports are open, and what starts by itself was started. The manager has counted the time since the last
// WATCHDOG=1 through the restart or the upgrade, and follow begins with a whole period.
func (n *notifier) ready(s *session) {
	if n == nil {
		return
	}
	n.send("READY=1", "STATUS="+summary(s.Supervisor))
	n.alive(s)
}

// alive feeds the watchdog while the loops of the daemon work.
func (n *notifier) alive(s *session) {
	if n != nil && n.watchdog > 0 && s.Loops().OK {
		n.send("WATCHDOG=1")
	}
}

// ending tells that a session ends, for good or to begin again.
func (n *notifier) ending(s *session) {
	if s.Supervisor.State() != supervisor.Restarting {
		n.send("STOPPING=1", "STATUS=Stopping all processes")
		return
	}
	n.reloading("Restarting all processes")
}

// reloading tells that the daemon is not itself for a moment.
func (n *notifier) reloading(status string) {
	var now unix.Timespec
	_ = unix.ClockGettime(unix.CLOCK_MONOTONIC, &now) // every kernel has that clock
	n.send("RELOADING=1", fmt.Sprintf("MONOTONIC_USEC=%d", now.Nano()/1000), "STATUS="+status)
}

// changed says that a process has changed. It never waits.
func (n *notifier) changed() {
	if n != nil {
		select {
		case n.news <- struct{}{}:
		default:
		}
	}
}

// follow keeps the service manager informed until ctx ends. Nothing wakes it but changes of processes, and the watchdog if there is one.
func (n *notifier) follow(ctx context.Context, s *session) {
	if n == nil {
		return
	}
	var patrol, pause <-chan time.Time
	if n.watchdog > 0 {
		ticker := time.NewTicker(n.watchdog / 2)
		defer ticker.Stop()
		patrol = ticker.C
	}
	for news := n.news; ; {
		select {
		case <-ctx.Done():
			n.alive(s) // the next session, or the next image, begins with a whole period
			return
		case <-patrol:
			n.alive(s)
		case <-news: // later news waits for a pause of its own, because it comes a moment before the process shows the change
			news, pause = nil, time.After(statusPause)
		case <-pause:
			news = n.news
			n.send(append(needsTime(s.Supervisor), "STATUS="+summary(s.Supervisor))...)
		}
	}
}

// stopMargin is what a stop may take beyond the times of its processes.
const stopMargin = 30 * time.Second

// needsTime asks the manager to wait for processes that are being stopped at the end of a session. It limits a reload by TimeoutStartSec, and a stop
// by TimeoutStopSec, whatever their stopwaitsecs are. Only a change asks again, so a process that SIGKILL does not end is not waited for in all eternity.
func needsTime(sup *supervisor.Supervisor) []string {
	if sup.State() == supervisor.Running {
		return nil
	}
	var most time.Duration
	for _, p := range sup.Processes() {
		if p.Info.State == process.Stopping || p.Info.PostStop {
			most = max(most, p.Spec.StopTime()+p.Spec.HookTimeout)
		}
	}
	return []string{fmt.Sprintf("EXTEND_TIMEOUT_USEC=%d", (most + stopMargin).Microseconds())}
}

// summary says in one sentence how the processes are.
func summary(sup *supervisor.Supervisor) string {
	var infos []process.Info
	for _, p := range sup.Processes() {
		infos = append(infos, p.Info)
	}
	return summarize(infos)
}

// mostFatal is how many FATAL processes are named.
const mostFatal = 5

func summarize(all []process.Info) string {
	running, starting := 0, 0
	var fatal []string
	for _, info := range all {
		switch info.State {
		case process.Running:
			running++
		case process.Starting, process.Backoff:
			starting++
		case process.Fatal:
			fatal = append(fatal, info.Namespec().String())
		}
	}
	text := fmt.Sprintf("%d of %d processes run", running, len(all))
	if starting > 0 {
		text += fmt.Sprintf(", %d are starting", starting)
	}
	if more := len(fatal) - mostFatal; more > 0 {
		fatal = append(fatal[:mostFatal], fmt.Sprintf("%d more", more))
	}
	if fatal != nil {
		text += "; FATAL: " + strings.Join(fatal, ", ")
	}
	return text
}
