package entrypoint

import (
	"io"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"time"
	_ "time/tzdata" // Some hosts and containers have no time zone database.

	"github.com/supvisors/supvisors/internal/apps/ingress/control"
	"github.com/supvisors/supvisors/internal/apps/ingress/server"
	"github.com/supvisors/supvisors/internal/apps/ingress/static"
	"github.com/supvisors/supvisors/internal/apps/methods"
	"github.com/supvisors/supvisors/internal/cli/pidproxy"
	"github.com/supvisors/supvisors/internal/config/ini"
	"github.com/supvisors/supvisors/internal/daemon"
	"github.com/supvisors/supvisors/internal/frontend/restapi"
	"github.com/supvisors/supvisors/internal/supervisor/child"
	"github.com/supvisors/supvisors/internal/supervisor/fence"
	"github.com/supvisors/supvisors/internal/supervisor/staticargs"
)

// init reserves the main thread for the main goroutine, which in the daemon only waits. The kernel prefers the
// main thread for delivering signals, and a thread that is stuck on a frozen disk would not handle them.
func init() { runtime.LockOSThread() }

// Main runs the command that os.Args names, and exits the process.
func Main() {
	time.Local = ini.LocalTime()
	os.Exit(runCommand(os.Args, os.Stdout, os.Stderr))
}

// runCommand runs a subcommand, or the daemon if args name none, and returns the exit status. Through a symbolic
// link, the binary also acts as pidproxy, echo_supervisord_conf or supvisorsflask.
func runCommand(args []string, stdout, stderr io.Writer) int {
	switch filepath.Base(args[0]) {
	case "pidproxy":
		return pidproxy.Main(args[0], args[1:], stdout, stderr)
	case "supvisorsflask":
		return restapi.Main(args[1:], stdout, stderr, methods.Declarations())
	case "echo_supervisord_conf":
		return echoSampleConf(args[1:], stdout, stderr)
	}
	if len(args) > 1 && args[1] == child.ShimCommand {
		child.ExecShim(args[2:]) // does not return
	}
	if len(args) > 1 && args[1] == fence.WatchdogCommand {
		return fence.Watchdog(args, stderr)
	}
	if len(args) > 1 && args[1] == fence.FailoverCommand {
		return fence.FailoverWatchdog(args, os.Stdin, stderr)
	}
	if len(args) > 1 && args[1] == control.Command {
		return server.Main(stderr)
	}
	if len(args) > 1 && args[1] == staticargs.Command {
		return static.Main(args[2:], stdout, stderr)
	}
	if len(args) > 1 && commands[args[1]] != nil {
		return commands[args[1]](args, stdout, stderr)
	}
	status := daemon.Main(args, stdout, stderr, OpenParts)
	if len(args) > 1 && !strings.HasPrefix(args[1], "-") {
		suggestCommand(args[1], stderr)
	}
	return status
}
