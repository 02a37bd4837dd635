package fakeprog

import (
	"fmt"
	"os"
	"os/signal"
	"strconv"
	"syscall"
)

// A Role is a behavior of the fake program. The process exits with status 0 when the function returns.
type Role func(args []string)

// roles lists the roles that all test packages have. The comment of each function describes its arguments.
var roles = map[string]Role{
	// See process.go.
	"idle":   func([]string) { Idle() },
	"exit":   exit,
	"env":    reportEnvironment,
	"orphan": leaveOrphan,
	"hold":   holdMemory,
	"eat":    eatMemory,

	// See stop.go.
	"signals":      recordSignals,
	"echo-signals": echoSignals,
	"stubborn":     ignoreSignals,
	"slow":         announceAndStopSlowly,
	"trace":        traceLife,
	"last":         recordStopOrder,
	"only":         runExclusively,
	"short":        runExclusivelyAndBriefly,
	"stay":         stopSlowly,
	"work":         workWhileDaemonLives,

	// See output.go.
	"cat":   cat,
	"deaf":  closeInput,
	"say":   say,
	"fail":  fail,
	"lines": printLines,
	"talk":  talk,
	"flood": flood,

	// See listener.go.
	"events":  recordEventSerials,
	"listen":  recordEvents,
	"confirm": countEvents,

	// See socket.go.
	"serve":  serveInheritedSocket,
	"accept": acceptOnce,
}

// Dispatch plays a role and exits if the command line asks for one. Otherwise it returns.
//
// The map extra, which may be nil, adds or replaces roles. It is for those that only make sense in the calling package.
func Dispatch(extra map[string]Role) {
	if len(os.Args) < 3 || os.Args[1] != "play" {
		return
	}
	name := os.Args[2]
	role := extra[name]
	if role == nil {
		role = roles[name]
	}
	if role == nil {
		fmt.Fprintf(os.Stderr, "fakeprog: there is no role %q\n", name)
		os.Exit(2)
	}
	role(os.Args[3:])
	os.Exit(0)
}

// Idle blocks until a signal ends the process. Without cgo, the runtime would report an empty select as a deadlock.
func Idle() {
	for {
		syscall.Pause()
	}
}

func check(err error) {
	if err != nil {
		panic(err)
	}
}

func number(arg string) int {
	n, err := strconv.Atoi(arg)
	check(err)
	return n
}

// catch returns a channel that receives the given signals.
func catch(signals ...os.Signal) <-chan os.Signal {
	c := make(chan os.Signal, 16)
	signal.Notify(c, signals...)
	return c
}

// writeAtomically writes a file so that a test which polls it never reads a part of it.
func writeAtomically(path, text string) {
	check(os.WriteFile(path+".new", []byte(text), 0o600))
	check(os.Rename(path+".new", path))
}

func openForAppend(path string) *os.File {
	file, err := os.OpenFile(path, os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o600)
	check(err)
	return file
}
