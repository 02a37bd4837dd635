package process

import (
	"cmp"
	"time"

	"github.com/supvisors/supvisors/internal/lib/caller"
)

// Info is one consistent snapshot of a process, taken at a single moment. It is immutable.
type Info struct {
	Group, Name string
	Program     string
	Index       int
	// Version is the version of the app whose configuration is in force, or 0 outside an app.
	Version int

	State State
	// PID is 0 if there is no child process.
	PID   int
	Start time.Time
	Stop  time.Time
	// ExitStatus is the exit code of the last child, or -1 if a signal killed the child.
	ExitStatus int
	// How describes the last exit in the format of ExitText. It is empty if no child has exited since the last
	// start.
	How       string
	Expected  bool      // Expected is true if the last exit was expected.
	SpawnErr  string    // SpawnErr says why the last start failed, in Supervisor's wording.
	Backoff   int       // Backoff counts consecutive failed starts.
	NextRetry time.Time // NextRetry is the time of the next start of a process in BACKOFF.
	Killing   bool      // Killing is true if SIGKILL was sent after stopwaitsecs.
	Left      bool      // Left is true if the child was adopted from a daemon that was killed.
	Again     bool      // Again is true if a STOPPING or STOPPED process is being restarted.
	PostStop  bool      // PostStop is true while the post_stop hook runs.
	Cause     Cause     // Cause says why the process entered its state.
	// Rollout is the deployment that started the process. It is cleared after a long run.
	Rollout   Rollout
	Unhealthy Unhealthy // Unhealthy is set if a RUNNING process fails a health check.
	// IsUnready is true if the process is unhealthy only because it fails its ready_check. It then stays in a service
	// that has no healthy endpoint.
	IsUnready bool
	Gate      Gate
	// Leased is true if the process has a child and needs a cluster lease to run (partition policy QUORUM).
	Leased bool
	// IsExiting is true if the child has exited by itself, and the state will change when its descendants have too.
	IsExiting bool
	// IsDiscarded is true if the process is STOPPING or STOPPED because its child had outlived a killed daemon, and this
	// daemon has not started the process since.
	IsDiscarded bool
	// FatalRetries counts the automatic starts of a replica since it became FATAL. It returns to 0 when the
	// replica is RUNNING, or is started on request.
	FatalRetries int
	// StaysDown is true if a replica is EXITED or FATAL, and no restart or retry is planned, as after a stop request.
	StaysDown bool
	// IsStoppedAfterFailure is true if a user has stopped the process while it was FATAL or had exited unexpectedly. It
	// keeps that state until its next start, as in Supervisor, but nothing is wrong with it.
	IsStoppedAfterFailure bool

	// ShellStatus is how a shell would report the end of the last child: its exit code, or 128 plus the number of the
	// signal. It is 0 if no child has ended.
	ShellStatus  int
	SpawnErrKind SpawnErrKind
	WaitKind     WaitKind
	Awaited      NameList // Awaited holds the names of the dependencies in Waiting.

	// Waiting says what a STARTING process waits for. It is empty if the process only waits for startsecs.
	Waiting string
	// Needy is true if a STARTING process waits for dependencies, a lease or an IP address that another host
	// uses, or if a STOPPING process waits for its dependents to stop.
	Needy bool
	// Culprit names the dependency that blocks a STARTING process until a user intervenes.
	Culprit string

	// NextRun is the time of the next scheduled run. It is zero if no schedule is active.
	NextRun time.Time
	// PausedRun replaces NextRun while Ownership.Paused is set, so that the cluster chooses another node.
	PausedRun time.Time
	// IsRejoining is as in Ownership.
	IsRejoining bool
	// RunsOn names the node that executes the scheduled runs. It is empty for the local node.
	RunsOn string
	// LastRun is the result of the last run of a scheduled process.
	LastRun Run
	// Outcome is the latest outcome of a job. Under a lease, it may come from another node.
	Outcome Outcome
	// Runs counts the runs of a job with overlap=allow if there are several, and is 0 otherwise. PID and Start then
	// describe the oldest run.
	Runs int
	// PendingRun is the latest due time, in Unix seconds, whose run the cluster has not finished. It is only
	// set for a job with catch_up and the QUORUM partition policy.
	PendingRun int64
	// UnreportedMiss is the first due time, in Unix seconds, that a fault has left without an outcome so far, or 0.
	UnreportedMiss int64
	// DelayedRun is the due time, in Unix seconds, of a late run that may still start or has just started, or 0. It is set
	// only if Outcome is a miss.
	DelayedRun int64

	Restarts int // Restarts counts automatic restarts since the last requested start.
	Repairs  int // Repairs counts those Restarts that did not follow an expected exit.
	// FlappingUntil is the time until which the process counts as being in a restart loop, or zero.
	FlappingUntil time.Time

	// StdoutLog and StderrLog are the paths of the log files. They are empty if there is no file.
	StdoutLog, StderrLog string
	// WatchesMemoryMax is true if memory_max acts as memory_restart, because the latest run was started without a cgroup
	// for it.
	WatchesMemoryMax bool
	// ExtraArgs holds command-line arguments added by calls such as supvisors.start_args.
	ExtraArgs string
	// Disabled is true if Supvisors' disable command forbids starting the process.
	Disabled bool
}

// Cause records why a process entered a state, and on whose behalf. The zero value means that the process
// changed state by itself.
type Cause struct {
	By   caller.Caller     `json:"by,omitzero"`
	Why  string            `json:"why,omitempty"`  // Why is empty for a plain start or stop request.
	Kind caller.ReasonKind `json:"kind,omitempty"` // Kind classifies Why.
}

// IsUserRequest reports whether a client has asked for the change, and neither a roll-out nor the cluster.
func (c Cause) IsUserRequest() bool {
	return c.Kind == "" && c.By != (caller.Caller{}) && c.By.Rollout == ""
}

// Autostarted is the reason given for processes that start together with the daemon or their group.
const Autostarted = "autostart"

// DaemonEnds is the reason given for processes that are stopped because the daemon shuts down.
const DaemonEnds = "supervisord ends"

// causeOf returns the Cause of the state changes that an event triggers.
func causeOf(ev Event) Cause {
	switch ev := ev.(type) {
	case DoStart:
		return ev.For
	case DoStop:
		return ev.For
	case DoRestart:
		if ev.Why == "" {
			return Cause{By: ev.By}
		}
		return Cause{By: ev.By, Why: ev.Why, Kind: cmp.Or(ev.Kind, caller.ReasonOther)}
	case DoAutoStart:
		return Cause{Why: Autostarted, Kind: caller.ReasonOther}
	case DoRun:
		return Cause{Why: "started by its schedule", Kind: caller.ReasonSchedule}
	case NotAlive:
		return Cause{Why: "it was not alive: " + ev.Why, Kind: caller.ReasonNotAlive}
	}
	return Cause{}
}

// Change describes one state transition of a process. The changes of a process are delivered in order.
type Change struct {
	From State
	Info Info // Info is the status after the transition. Info.State is the new state.
	// PID is the affected child, or 0 if there was none. For STOPPED and EXITED, it is the child that has
	// exited.
	PID int
	// Tries is the number of retries so far, for the payload of STARTING and BACKOFF events.
	Tries int
}

// Namespec returns the name of the process.
func (i *Info) Namespec() Namespec { return Namespec{Group: i.Group, Process: i.Name} }
