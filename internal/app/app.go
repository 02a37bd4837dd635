// Package app is the supvisors command: its subcommands, and the list of the daemon's parts. It is separate from
// package main so that a test binary can run as the daemon.
package app

import (
	"io"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"time"
	_ "time/tzdata" // hosts and containers may have no time zones of their own

	"github.com/supvisors/supvisors/internal/config/ini"
	"github.com/supvisors/supvisors/internal/daemon"
	"github.com/supvisors/supvisors/internal/supervisor/child"
	"github.com/supvisors/supvisors/internal/supervisor/fence"
)

// The kernel gives the signals of a process to its main thread first. It only waits in the daemon: a thread that hangs on a frozen disk acts on no signal.
func init() { runtime.LockOSThread() }

// Main runs the command line of this process, and exits.
func Main() {
	time.Local = ini.LocalTime()
	os.Exit(command(os.Args, os.Stdout, os.Stderr))
}

// command runs a sub-command, or the daemon when none is named, and returns the exit status. Two can also be called by a link of their name, as the
// programs of Supervisor that they are.
func command(args []string, stdout, stderr io.Writer) int {
	switch filepath.Base(args[0]) {
	case "pidproxy":
		return pidproxy(args[0], args[1:], stdout, stderr)
	case "echo_supervisord_conf":
		return echoSampleConf(args[1:], stdout, stderr)
	}
	if len(args) > 1 && args[1] == child.ShimCommand {
		child.ExecShim(args[2:]) // does not return
	}
	if len(args) > 1 && args[1] == fence.WatchdogCommand {
		return fence.Watchdog(args, stderr)
	}
	if len(args) > 1 && commands[args[1]] != nil {
		return commands[args[1]](args, stdout, stderr)
	}
	status := daemon.Main(args, stdout, stderr, Parts)
	if len(args) > 1 && !strings.HasPrefix(args[1], "-") {
		suggest(args[1], stderr)
	}
	return status
}
