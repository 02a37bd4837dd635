package child

import (
	"context"
	"io"
	"log/slog"
	"sync"
	"sync/atomic"
	"time"

	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/supervisor/address"
	"github.com/supvisors/supvisors/internal/supervisor/latch"
	"github.com/supvisors/supvisors/internal/supervisor/leftover"
	"github.com/supvisors/supvisors/internal/supervisor/logfile"
	"github.com/supvisors/supvisors/internal/supervisor/probe"
	"github.com/supvisors/supvisors/internal/supervisor/sandbox"
)

// Shared holds the dependencies that all actors of a daemon share. Only Spawner and Logger are required.
type Shared struct {
	Spawner Spawner
	// Logger writes the daemon's activity log. Each record is a complete line, worded as in Supervisor.
	Logger *slog.Logger

	// Crashed is called after Notify when a child exits unexpectedly. It must not block. If Crashed is nil,
	// output that nothing else consumes goes directly to /dev/null.
	Crashed func(Crash)
	// Prober runs the ready and alive checks. It is required for processes that have such checks.
	Prober *probe.Prober
	// Leases is nil without a cluster.
	Leases Leases
	// Records stores, for recovery after a daemon crash, which processes still need their post_stop. It may be
	// nil.
	Records *leftover.File
	// Sandbox is needed for a process with Spec.Protection.
	Sandbox *sandbox.Manager
	// Addresses manages IP addresses. It is required if the Spec or the Saved state of a process has any.
	Addresses *address.Manager

	// Env is the base environment of all programs as "NAME=value": the daemon's own plus [supervisord]
	// environment.
	Env []string
	// Inject returns extra environment variables for a starting child, which override the configured ones. It
	// may be nil.
	Inject func(process.Namespec) []string
	// AppSecrets returns the current secrets that are stored under the name of an app or a group. It may be nil.
	AppSecrets func(name string) []AppSecret
	// AwaitSecrets returns when AppSecrets has the secrets of the cluster, or with an error. It may be nil.
	AwaitSecrets func(context.Context) error
	// IsInSet reports whether a set defines a group. It may be nil, and must not block.
	IsInSet func(group string) bool
	// AdmitApp returns why this node must not run an app now. It is called before each fork of a replica, a job, a hook
	// of a start and an attached command. It may be nil, and must not block.
	AdmitApp func(app string) error
	// DrainRequests stops routing new requests to a replica's child process, waits until the open requests have ended
	// or ctx is done, and closes the replica's streams. DrainRequests may be nil.
	DrainRequests func(ctx context.Context, name process.Namespec, pid int)
	// PageGate may be nil, which admits every replica.
	PageGate PageGate
	// StripANSI is the strip_ansi option of [supervisord].
	StripANSI bool
	// Syslog receives the output of programs that log to syslog, with one Write call per chunk.
	Syslog io.Writer
	// SyslogName returns the prefix for the syslog lines of a process. If it is nil, the process name is used.
	SyslogName func(process.Namespec) string
	// Print receives complete lines from the streams that have LogSpec.Printed set.
	Print io.Writer
	// Node is the name of this node, which appears in JSON logs.
	Node string
	// Compressor compresses rotated log files.
	Compressor *logfile.Compressor
	// Disks limits how many threads may block on each log disk. If it is nil, there is no limit.
	Disks *logfile.Disks
	// Marks indexes log offsets by the time of writing. It may be nil.
	Marks *logfile.TimeIndex
	// Forwarder sends output lines to remote syslog servers.
	Forwarder *logfile.Forwarder

	// batchTime replaces the constant of that name in tests.
	batchTime time.Duration

	latches latch.Pool
	changes atomic.Uint64
	// announcements holds the changes that actors have reported, and have yet to publish.
	announcements announcements
	// backlogs maps each *fileQueue that is waiting for a slow disk to the queue's drained channel.
	backlogs sync.Map
}

// Changes returns how often the Info of any actor has changed. The counter grows before the change becomes
// visible.
func (s *Shared) Changes() uint64 { return s.changes.Load() }

// Config configures an Actor. Only Shared and Spec are required.
type Config struct {
	*Shared
	// Spec is the initial configuration, with AUTO log files replaced by paths. It must not be modified: use
	// Actor.SetSpec instead.
	Spec *process.Spec

	// Notify is called for every state change, in order.
	Notify func(process.Change)
	// Health is called for every process.HealthChanged effect, in order with Notify. It may be nil.
	Health func(process.Info)
	// RunChanged is called for every process.RunChanged effect, in order with Notify. It may be nil.
	RunChanged func(process.RunChanged)
	Hooks      Hooks
	// CheckDependencies returns the dependencies that the process is missing. It must not block.
	CheckDependencies func() process.NeedsChecked
	// Published is called whenever the result of Actor.Info changes. It must not block.
	Published func(before, now process.Info)
	// StartDependencies starts the dependencies of the process before a scheduled run. It may block.
	StartDependencies func()
	// Socket is the FastCGI socket that a process with Spec.FastCGI gets as its stdin.
	Socket Socket
	// Sockets correspond to Spec.Sockets. The child inherits them as in systemd's socket activation.
	Sockets []Socket

	// Section returns a fingerprint of the process's configuration for the crash recovery record. It may be
	// nil.
	Section func() string
	// Watched returns the state of the restart_on_change files as JSON for the crash recovery record. It must
	// be set if Section is set.
	Watched func() []byte

	// Saved is the state of a frozen actor to resume from, or nil.
	Saved *Saved
	// OrphanOf is the app of an adopted child that has no configuration.
	OrphanOf string
	// StartExpected makes the process show as restarting from the beginning; see Actor.ExpectStart.
	StartExpected bool
	// NextSpec is the result of Actor.NextSpec of the frozen actor, or nil.
	NextSpec *process.Spec
	// FormerJob is the job whose interval and last result the process inherits, or nil.
	FormerJob *process.FormerJob
	// Outcome is the stored outcome of a job. It may be nil.
	Outcome *process.Outcome
	// IsPaused returns process.Ownership.Paused. It may be nil, and must not block.
	IsPaused func() bool
}

// Hooks are callbacks that receive the output of a child. They run inside the actor, so they must not block.
// They must not retain data after they return.
type Hooks struct {
	// Raw receives all output exactly as it was read. Event listeners use it for the protocol on their stdout.
	Raw func(s Stream, data []byte)
	// Log receives the output that goes to the stream's log, even if no log is configured (PROCESS_LOG events).
	// stamp is the time that log_format gives the lines which begin in data. It is zero for a raw log.
	Log func(s Stream, pid int, stamp time.Time, data []byte)
	// Capture receives the text between the capture tokens (PROCESS_COMMUNICATION events).
	Capture func(s Stream, pid int, data []byte)
}
