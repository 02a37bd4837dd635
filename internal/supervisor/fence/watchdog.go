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

// WatchdogCommand is the hidden first argument with which the daemon's binary is called as Watchdog.
const WatchdogCommand = "lease-watchdog"

// Watchdog sleeps until the lease in a folder is about to end, and then kills its processes. It ends when they are killed, or when a
// later watchdog has taken its place. args are those of the binary.
func Watchdog(args []string, stderr io.Writer) int {
	if len(args) != 3 {
		fmt.Fprintln(stderr, WatchdogCommand, "is not a command for users")
		return 2
	}
	signal.Ignore(syscall.SIGTERM, syscall.SIGINT, syscall.SIGHUP, syscall.SIGUSR1, syscall.SIGUSR2, syscall.SIGTSTP) // they are meant for the daemon
	_ = os.WriteFile("/proc/self/oom_score_adj", []byte("-1000"), 0)                                                  // Only root can be spared by the OOM killer.
	return watch(Folder(args[2]), syscall.Stdin)
}

// minSleep is the time that the watchdog sleeps in one piece before a deadline.
const minSleep = 200 * time.Millisecond

// watch runs the watchdog of a folder. tripwire is the socket of the lease's Tripwire.
func watch(f Folder, tripwire int) (status int) {
	self := strconv.Itoa(os.Getpid())
	_ = replace(f.path(watchdogFile), []byte(self)) // After an error, two watchdogs may watch.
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
		switch left := until - Margin - Now(); {
		case left > 0 && pid > 1 && string(latest) != self && syscall.Kill(pid, 0) == nil:
			disarm(tripwire)
			return 0
		case left > 0:
			// Waking early leaves the daemon time to repair a missing folder before the known deadline.
			time.Sleep(min(left, max(left/2, minSleep)))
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
