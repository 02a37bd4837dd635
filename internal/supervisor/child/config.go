package child

import (
	"io"
	"log/slog"
	"sync"
	"sync/atomic"

	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/supervisor/address"
	"github.com/supvisors/supvisors/internal/supervisor/latch"
	"github.com/supvisors/supvisors/internal/supervisor/leftover"
	"github.com/supvisors/supvisors/internal/supervisor/logfile"
	"github.com/supvisors/supvisors/internal/supervisor/probe"
	"github.com/supvisors/supvisors/internal/supervisor/sandbox"
)

// Shared is what the actors of a daemon have in common. Spawner and Logger are needed, the rest may be left out.
type Shared struct {
	Spawner Spawner
	Logger  *slog.Logger // the activity log; records are whole lines in Supervisor's words

	// Crashed is called after Notify when a child ends unexpectedly. It must not wait. If it is nil, output that has no other reader bypasses the daemon.
	Crashed func(Crash)
	// Prober asks the checks of a process that has some.
	Prober *probe.Prober
	// Leases is nil without a cluster.
	Leases Leases
	// Records tells the next daemon whose post_stop is due. It may be nil.
	Records *leftover.File
	// Sandbox is needed for a process with Spec.Protection.
	Sandbox *sandbox.Keeper
	// Addresses is needed for a process with Spec.Addresses, and for a saved one that has some.
	Addresses *address.Keeper

	Env []string // the base for the environment of the program: the daemon's and [supervisord] environment, "NAME=value"
	// Inject returns what is added to the environment of a child when it is started, after all else; nil adds nothing.
	Inject    func(process.Namespec) []string
	StripANSI bool      // [supervisord] strip_ansi
	Syslog    io.Writer // gets the output of programs that log to syslog, one call for each piece
	// SyslogName returns what begins each line there from a start on; nil is the name of the process.
	SyslogName func(process.Namespec) string
	Print      io.Writer           // gets the output that is printed, in whole lines
	Node       string              // the name of this node, for logs in JSON
	Compressor *logfile.Compressor // of old log files
	Disks      *logfile.Disks      // where the logs are; nil for no bound of the threads that wait for them
	Marks      *logfile.Marks      // when it was written; may be nil
	Forwarder  *logfile.Forwarder  // to syslog servers

	latches latch.Pool
	changes atomic.Uint64
	// backlogs maps each *fileQueue that waits for its disk to its channel drained.
	backlogs sync.Map
}

// Changes counts the changes of Info of all actors. It grows before a change can be seen.
func (s *Shared) Changes() uint64 { return s.changes.Load() }

// Config is what an Actor is made of. Shared and Spec are needed, the rest may be left out.
type Config struct {
	*Shared
	Spec *process.Spec // never changed, see SetSpec; the log file AUTO was replaced by a path

	// Notify is told every change of state, in order.
	Notify func(process.Change)
	// Health is told what process.HealthChanged tells, in order with Notify. It may be nil.
	Health func(process.Info)
	// RunChanged receives the news of parallel runs, in order with Notify. It may be nil.
	RunChanged func(process.RunChanged)
	Hooks      Hooks
	// Needs tells what is missing of what the process needs. Shown is told when Info shows another state of it. Neither may wait.
	Needs func() process.NeedsChecked
	Shown func(before, now process.Info)
	// StartNeeds starts what the process needs, for a run by its schedule. It may wait.
	StartNeeds func()
	// Socket is what a process with Spec.FastCGI gets in place of a stdin pipe.
	Socket Socket
	// Sockets are those of Spec.Sockets, which the process gets as systemd hands them over.
	Sockets []Socket

	Section func() string // a fingerprint of the configuration of the process, for the next daemon; nil is none
	Watched func() []byte // the files of restart_on_change in JSON, for the next daemon; set whenever Section is

	// Saved makes the actor go on where another one was frozen.
	Saved *Saved
	// StartExpected makes the process show as restarting from the beginning; see Actor.ExpectStart.
	StartExpected bool
}

// Hooks are told what a child writes. They are called by the actor, must not wait for it or for anything
// else, and may not keep the data after they return.
type Hooks struct {
	// Raw gets everything as it was read. An event listener's stdout carries its protocol.
	Raw func(s Stream, data []byte)
	// Log gets what is written to the log of the stream, or would be if there were one (PROCESS_LOG events).
	Log func(s Stream, pid int, data []byte)
	// Capture gets what was written between the capture tokens (PROCESS_COMMUNICATION events).
	Capture func(s Stream, pid int, data []byte)
}
