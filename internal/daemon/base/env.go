package base

import (
	"context"
	"strings"

	"github.com/supvisors/supvisors/internal/access/listener"
	"github.com/supvisors/supvisors/internal/api"
	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/lib/heartbeat"
	"github.com/supvisors/supvisors/internal/supervisor"
	"github.com/supvisors/supvisors/internal/supervisor/activitylog"
	"github.com/supvisors/supvisors/internal/supervisor/event"
	"github.com/supvisors/supvisors/internal/supervisor/stats"
)

// SupervisorVersion is the version of Supervisor that the daemon is compatible with and reports to clients.
const SupervisorVersion = "4.3.0"

// Env holds the values that exist before the first part opens. The daemon creates an Env at each start, restart and
// in-place upgrade. Parts never modify its fields.
type Env struct {
	// Config is the configuration that was read at the latest start or restart.
	Config *config.Config
	// Launch holds the options that were applied when the daemon's process started. After a restart, Config may
	// have other values for them.
	Launch config.Launch
	// Path is the path of the configuration file.
	Path string
	// Flags are the command-line flags, which override the configuration file.
	Flags config.Flags
	// PreviousVersion is the version of the binary that ran before an in-place upgrade. It is empty after a normal
	// start or restart.
	PreviousVersion string

	Log     *activitylog.Log
	Bus     *event.Bus
	Workers *heartbeat.Registry
	// ManagerWorker reports the status of the process manager's loop.
	ManagerWorker *heartbeat.Worker
	// Sockets keeps the daemon's listening sockets open across an in-place upgrade.
	Sockets *listener.Sockets
	// ProgramSockets keeps the listening sockets of programs open across restarts of the daemon.
	ProgramSockets *supervisor.Sockets

	// Opened is closed when all parts are open and the pid file is written.
	Opened <-chan struct{}
	// ClientsAdmitted is closed when client requests stop waiting for the programs to start.
	ClientsAdmitted <-chan struct{}
	// Started is closed when the daemon has tried to start its programs.
	Started <-chan struct{}

	// DescribeBinary returns the information about the running binary that ops.info reports.
	DescribeBinary func() api.Binary
	// Upgrade requests an in-place upgrade to the binary at path. An empty path means the path by which the daemon
	// was started.
	Upgrade func(ctx context.Context, path string) error
}

// AwaitOpen blocks a client request until the pid file is written, or until ctx is done. Scripts read that file as
// soon as the daemon answers.
func (e *Env) AwaitOpen(ctx context.Context) {
	select {
	case <-e.Opened:
	case <-ctx.Done():
	}
}

// AwaitStart blocks a client request while the daemon starts its programs, or until ctx is done. As with Supervisor,
// clients should not see a state in which only some of the programs have been started.
func (e *Env) AwaitStart(ctx context.Context) {
	select {
	case <-e.ClientsAdmitted:
	case <-ctx.Done():
	}
}

// OneLine replaces newlines with spaces, so that the text takes a single line in the log.
func OneLine(text string) string { return strings.ReplaceAll(text, "\n", " ") }

// StatsTargets returns the processes that have a PID, so that their resource usage can be measured.
func StatsTargets(sup *supervisor.Supervisor) []stats.Target {
	var targets []stats.Target
	for _, p := range sup.Processes() {
		if p.Info.PID > 0 {
			targets = append(targets, stats.Target{Namespec: p.Info.Namespec().String(), PID: p.Info.PID})
		}
	}
	return targets
}
