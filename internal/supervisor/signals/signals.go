package signals

import (
	"os"
	"os/signal"
	"syscall"
)

// StateVariable names the environment variable that passes the state descriptor to the new binary in an
// in-place upgrade.
const StateVariable = "SUPVISORS_STATE_FD"

// All lists the signals that the daemon handles.
var All = []os.Signal{syscall.SIGTERM, syscall.SIGINT, syscall.SIGQUIT, syscall.SIGHUP, syscall.SIGUSR1,
	syscall.SIGUSR2}

// Caught is the channel for the daemon's signals. After an in-place upgrade, it is registered during package
// initialization.
var Caught = catch()

func catch() chan os.Signal {
	c := make(chan os.Signal, 16)
	if os.Getenv(StateVariable) != "" {
		signal.Notify(c, All...)
	}
	return c
}
