package fence

import (
	"fmt"
	"io"
	"maps"
	"os"
	"os/signal"
	"strconv"
	"syscall"
	"time"

	"github.com/supvisors/supvisors/internal/supervisor/leftover"
)

// WatchdogCommand is the hidden subcommand that makes the daemon's binary run Watchdog.
const WatchdogCommand = "lease-watchdog"

// Watchdog sleeps until a lease is about to expire, and then kills its processes. It returns an exit status
// after killing them, or when a newer watchdog has replaced it. args is the full command line, with the lease
// folder last.
func Watchdog(args []string, stderr io.Writer) int {
	if len(args) != 3 {
		fmt.Fprintln(stderr, WatchdogCommand, "is not a command for users")
		return 2
	}
	protectSelf()
	return watch(Folder(args[2]), syscall.Stdin)
}

// protectSelf keeps a watchdog alive through what may end the daemon.
func protectSelf() {
	// Ignore the signals that are meant for the daemon.
	signal.Ignore(syscall.SIGTERM, syscall.SIGINT, syscall.SIGHUP, syscall.SIGUSR1, syscall.SIGUSR2, syscall.SIGTSTP)
	// Ask the OOM killer to spare the watchdog. This succeeds only for root.
	_ = os.WriteFile("/proc/self/oom_score_adj", []byte("-1000"), 0)
}

// minSleep is the remaining time below which the watchdog sleeps until the deadline without checking again.
const minSleep = 200 * time.Millisecond

// watch runs the watchdog of a folder. tripwire is the socket of the lease's Tripwire.
func watch(f Folder, tripwire int) (status int) {
	self := strconv.Itoa(os.Getpid())
	// If the write fails, two watchdogs may run for the same lease.
	_ = replaceFile(f.path(watchdogFile), []byte(self))
	// The watchdog remembers the lease and its processes, in case the folder is removed.
	var until time.Duration
	guards := map[int]Guard{}
	for killed := false; ; {
		_, read, err := f.Lease()
		if err == nil {
			until = read
		} else if until == 0 && os.IsNotExist(err) {
			return 0
		}
		maps.DeleteFunc(guards, func(pid int, g Guard) bool { return !leftover.Alive(pid, g.Started) })
		maps.Copy(guards, f.guards())
		latest, _ := os.ReadFile(f.path(watchdogFile))
		pid, _ := strconv.Atoi(string(latest))
		switch remaining := until - Margin - Now(); {
		case remaining > 0 && pid > 1 && string(latest) != self && syscall.Kill(pid, 0) == nil:
			disarm(tripwire)
			return 0
		case remaining > 0:
			// Waking early leaves the daemon time to repair a missing folder before the known deadline.
			time.Sleep(min(remaining, max(remaining/2, minSleep)))
			killed = false
		case killed: // The daemon has not extended the lease meanwhile.
			return 0
		default:
			killed = true
			err := f.killAndRemoveAddresses(guards)
			trip(tripwire)
			if err != nil {
				return 1
			}
		}
	}
}
