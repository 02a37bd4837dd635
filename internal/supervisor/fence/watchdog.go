package fence

import (
	"fmt"
	"io"
	"os"
	"os/signal"
	"strconv"
	"syscall"
	"time"
)

// WatchdogCommand is the hidden first argument with which the daemon's binary is called as Watchdog.
const WatchdogCommand = "lease-watchdog"

// Watchdog sleeps until the lease in a folder is about to end, and then kills its processes. It ends when they are killed, when the folder is gone, or when a
// later watchdog has taken its place. args are those of the binary.
func Watchdog(args []string, stderr io.Writer) int {
	if len(args) != 3 {
		fmt.Fprintln(stderr, WatchdogCommand, "is not a command for users")
		return 2
	}
	signal.Ignore(syscall.SIGTERM, syscall.SIGINT, syscall.SIGHUP, syscall.SIGUSR1, syscall.SIGUSR2, syscall.SIGTSTP) // they are meant for the daemon
	return watch(Folder(args[2]))
}

func watch(f Folder) (status int) {
	self := strconv.Itoa(os.Getpid())
	_ = replace(f.path(watchdogFile), []byte(self)) // after an error two may watch
	for killed := false; ; {
		_, until, err := f.Lease()
		latest, _ := os.ReadFile(f.path(watchdogFile))
		pid, _ := strconv.Atoi(string(latest))
		switch left := until - Margin - Now(); {
		case os.IsNotExist(err), left > 0 && pid > 1 && string(latest) != self && syscall.Kill(pid, 0) == nil:
			return 0
		case left > 0:
			time.Sleep(left)
			killed = false
		case killed: // and the daemon has not extended the lease meanwhile
			return 0
		default:
			if killed = true; f.Kill() != nil {
				return 1
			}
		}
	}
}
