package daemon

import (
	"context"
	"fmt"
	"net"
	"os"
	"strconv"
	"strings"
	"time"

	"github.com/supvisors/supvisors/internal/lib/posix"
	"github.com/supvisors/supvisors/internal/lib/wakeup"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/supervisor"
)

// statusInterval is the minimum time between two STATUS messages. Process states change rapidly during startup.
const statusInterval = time.Second

// notifier reports the daemon's status to a service manager such as systemd, by the sd_notify(3) protocol. A
// nil notifier sends nothing.
type notifier struct {
	socket string
	// watchdog is the time without a keep-alive after which the manager restarts the daemon. 0 means no
	// watchdog.
	watchdog time.Duration
	// changes holds a value when a process has changed its state since the last STATUS message.
	changes chan struct{}
}

// takeNotifier returns a notifier, or nil if NOTIFY_SOCKET is not set. It removes the service manager's
// variables from the environment, so that child processes cannot send notifications in the daemon's name.
func takeNotifier() *notifier {
	n := &notifier{socket: os.Getenv("NOTIFY_SOCKET"), changes: make(chan struct{}, 1)}
	if pid := os.Getenv("WATCHDOG_PID"); pid == "" || pid == strconv.Itoa(os.Getpid()) {
		// A missing or invalid value yields 0, which disables the watchdog.
		usec, _ := strconv.ParseInt(os.Getenv("WATCHDOG_USEC"), 10, 64)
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

// environment returns the variables that let a detached or upgraded daemon reach the service manager.
func (n *notifier) environment() []string {
	if n == nil {
		return nil
	}
	return []string{"NOTIFY_SOCKET=" + n.socket, "WATCHDOG_USEC=" + strconv.FormatInt(n.watchdog.Microseconds(), 10)}
}

// send sends one sd_notify message. Errors are ignored, because the daemon must keep running regardless.
func (n *notifier) send(lines ...string) {
	if n == nil {
		return
	}
	// Package net treats a leading @ as the name of an abstract socket.
	conn, err := net.DialUnix("unixgram", nil, &net.UnixAddr{Name: n.socket, Net: "unixgram"})
	if err != nil {
		return
	}
	defer conn.Close()
	conn.SetWriteDeadline(time.Now().Add(time.Second))
	conn.Write([]byte(strings.Join(lines, "\n")))
}

// sendReady reports that the session's ports are open and its autostart programs were started. It also feeds
// the watchdog, whose timer kept running during a restart or upgrade, because run waits a full period first.
func (n *notifier) sendReady(s *session) {
	if n == nil {
		return
	}
	n.send("READY=1", "STATUS="+summary(s.Supervisor))
	n.feedWatchdog(s)
}

// feedWatchdog sends a keep-alive to the service manager if the daemon's internal loops are healthy.
func (n *notifier) feedWatchdog(s *session) {
	if n != nil && n.watchdog > 0 && s.CheckLoops().OK {
		n.send("WATCHDOG=1")
	}
}

// sendStopping reports to the service manager that the daemon is shutting down or restarting.
func (n *notifier) sendStopping(s *session) {
	if s.Supervisor.State() != supervisor.Restarting {
		n.send("STOPPING=1", "STATUS=Stopping all processes")
		return
	}
	n.sendReloading("Restarting all processes")
}

// sendReloading reports to the service manager that the daemon is restarting or upgrading.
func (n *notifier) sendReloading(status string) {
	n.send("RELOADING=1", fmt.Sprintf("MONOTONIC_USEC=%d", posix.Monotonic().Microseconds()), "STATUS="+status)
}

// markChanged schedules a STATUS message after a process has changed its state. It never blocks.
func (n *notifier) markChanged() {
	if n != nil {
		wakeup.Send(n.changes)
	}
}

// run sends status updates and watchdog keep-alives until ctx is done. Only process state changes and the
// watchdog timer wake it.
func (n *notifier) run(ctx context.Context, s *session) {
	if n == nil {
		return
	}
	var watchdogTicks, pause <-chan time.Time
	if n.watchdog > 0 {
		ticker := time.NewTicker(n.watchdog / 2)
		defer ticker.Stop()
		watchdogTicks = ticker.C
	}
	for changes := n.changes; ; {
		select {
		case <-ctx.Done():
			// A last keep-alive gives the next session, or the new binary, a full watchdog period.
			n.feedWatchdog(s)
			return
		case <-watchdogTicks:
			n.feedWatchdog(s)
		// A change is announced shortly before the process shows it, so each change is followed by a full
		// pause.
		case <-changes:
			changes, pause = nil, time.After(statusInterval)
		case <-pause:
			changes = n.changes
			n.send(append(timeoutExtension(s.Supervisor), "STATUS="+summary(s.Supervisor))...)
		}
	}
}

// stopMargin is the time that a shutdown may take in addition to the stop timeouts of its processes.
const stopMargin = 30 * time.Second

// timeoutExtension returns the message that asks systemd to wait for stopping processes at the end of a
// session. Without it, systemd would apply TimeoutStartSec to a reload and TimeoutStopSec to a stop, regardless
// of stopwaitsecs. Only a state change renews the extension, so a process that survives SIGKILL cannot delay
// systemd forever.
func timeoutExtension(sup *supervisor.Supervisor) []string {
	if sup.State() == supervisor.Running {
		return nil
	}
	var longest time.Duration
	for _, p := range sup.Processes() {
		if p.Info.State == process.Stopping || p.Info.PostStop {
			longest = max(longest, p.Spec.StopTimeout()+p.Spec.HookTimeout)
		}
	}
	return []string{fmt.Sprintf("EXTEND_TIMEOUT_USEC=%d", (longest + stopMargin).Microseconds())}
}

// summary returns a one-line summary of the process states, for the STATUS message.
func summary(sup *supervisor.Supervisor) string {
	var infos []process.Info
	for _, p := range sup.Processes() {
		infos = append(infos, p.Info)
	}
	return summarize(infos)
}

// maxFatalNames is the maximum number of FATAL processes that the summary lists by name.
const maxFatalNames = 5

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
	if more := len(fatal) - maxFatalNames; more > 0 {
		fatal = append(fatal[:maxFatalNames], fmt.Sprintf("%d more", more))
	}
	if fatal != nil {
		text += "; FATAL: " + strings.Join(fatal, ", ")
	}
	return text
}
