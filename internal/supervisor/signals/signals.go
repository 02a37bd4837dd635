// Package signals has the signals that mean something to the daemon, and catches those that an image of it gets which goes on where another one was.
//
// The runtime of Go lets them end a process until the program asks for them, also those that its mask keeps back. So this package asks when it is
// initialized, and imports next to nothing: that makes it one of the first.
package signals

import (
	"os"
	"os/signal"
	"syscall"
)

// StateVariable tells an image the descriptor with the state that the one before has left.
const StateVariable = "SUPVISORS_STATE_FD"

// All are the signals of the daemon.
var All = []os.Signal{syscall.SIGTERM, syscall.SIGINT, syscall.SIGQUIT, syscall.SIGHUP, syscall.SIGUSR1,
	syscall.SIGUSR2}

// Caught gets them.
var Caught = catch()

func catch() chan os.Signal {
	c := make(chan os.Signal, 16)
	if os.Getenv(StateVariable) != "" {
		signal.Notify(c, All...)
	}
	return c
}
