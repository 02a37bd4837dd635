package process

import (
	"cmp"
	"time"

	"github.com/supvisors/supvisors/internal/caller"
)

// Info is one consistent snapshot of a process, taken at a single moment. It is immutable.
type Info struct {
	Group, Name string
	Program     string
	Index       int

	State      State
	PID        int // 0 when there is no child
	Start      time.Time
	Stop       time.Time
	ExitStatus int       // exit code; -1 when the child died of a signal
	How        string    // how the last child ended, as ExitText words it; "" when it did not
	Expected   bool      // whether the last exit was expected
	SpawnErr   string    // why the last start failed, in Supervisor's words
	Backoff    int       // failed starts in a row
	NextRetry  time.Time // when a process in BACKOFF is started again
	Killing    bool      // SIGKILL was sent after stopwaitsecs
	Left       bool      // the child was left by a daemon that was killed
	Again      bool      // STOPPING, STOPPED: it is being started again
	PostStop   bool      // the command runs that follows the last child
	Cause      Cause     // why it entered its state
	Rollout    Rollout   // that has started it, unless a long run has followed
	Unhealthy  Unhealthy // RUNNING: it does not do its work
	Leased     bool      // it has a child, and runs under the rule QUORUM

	// ShellStatus is how a shell would report the end of the last child: its exit code, or 128 plus the number of the
	// signal. It is 0 if no child has ended.
	ShellStatus  int
	SpawnErrKind SpawnErrKind
	WaitKind     WaitKind
	Awaited      NameList // the dependencies that Waiting lists

	Waiting string // STARTING: what the process waits for, "" when only time has to pass
	Needy   bool   // STARTING: it waits for other processes, or for an address that another host has; STOPPING: its dependents stop first
	Culprit string // STARTING: the dependency that will not become ready unless a user acts

	NextRun time.Time // by its schedule; zero while that does not hold
	RunsOn  string    // the other node that has these runs; "" for this one
	LastRun Run       // of a process with a schedule
	// Runs counts the runs of a job with overlap=allow if there are several, and is 0 otherwise. PID and Start then
	// describe the oldest run.
	Runs int
	// PendingRun is the latest scheduled time that has come and whose run the cluster has not finished, in seconds since
	// the Epoch. It is 0 except for a job with catch_up under QUORUM.
	PendingRun int64

	Restarts      int       // automatic restarts since the last requested start
	FlappingUntil time.Time // see Flapping; zero when it does not flap

	StdoutLog, StderrLog string // paths of the log files, "" when there are none
	ExtraArgs            string // arguments added by supvisors.start_args and the like
	Disabled             bool   // refused to start (Supvisors' disabilities)
}

// Cause is why a process has entered a state, and for whom. The zero value is that it did so by itself.
type Cause struct {
	By   caller.Caller     `json:"by,omitzero"`
	Why  string            `json:"why,omitempty"`  // "" for a plain request
	Kind caller.ReasonKind `json:"kind,omitempty"` // classifies Why
}

// Autostarted is why processes are started with the daemon, or with their group.
const Autostarted = "autostart"

// DaemonEnds is why processes are stopped when the daemon ends.
const DaemonEnds = "supervisord ends"

// causeOf returns the cause that an event brings with it.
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

// Change is one step of a process: what became of it and what it was before. Changes of one process are delivered in order.
type Change struct {
	From  State
	Info  Info // the process after the change; Info.State is the new state
	PID   int  // the child the change is about: for STOPPED and EXITED the one that has gone, 0 when there was none
	Tries int  // for STARTING and BACKOFF: retries so far, as the event payload carries it
}

// Namespec returns the name of the process.
func (i *Info) Namespec() Namespec { return Namespec{Group: i.Group, Process: i.Name} }
