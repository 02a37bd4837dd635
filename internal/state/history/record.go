package history

import "time"

// A Record describes one event in the history of a node. Fields that do not apply are empty.
type Record struct {
	ID int `json:"id" xmlrpc:"id"`
	// Time is when the record was added, in TimeFormat.
	Time string `json:"time" xmlrpc:"time"`
	Node string `json:"node,omitempty" xmlrpc:"node"`
	Kind Kind   `json:"kind" xmlrpc:"kind"`
	// Name is the affected process, or the target that an API call named.
	Name string `json:"name,omitempty" xmlrpc:"name"`
	// State is the state that the process entered.
	State string `json:"state,omitempty" xmlrpc:"state"`
	// User is the user who caused the event.
	User string `json:"user,omitempty" xmlrpc:"user"`
	// Address is the client's IP address, or "unix" for a Unix socket.
	Address string `json:"address,omitempty" xmlrpc:"address"`
	// API names the interface through which the request arrived.
	API string `json:"door,omitempty" xmlrpc:"door"`
	// Method is the API method that was called.
	Method string `json:"method,omitempty" xmlrpc:"method"`
	// Result is "ok" or the fault that the call returned. With EventRolloutEnded, it is ResultCancelled or "".
	Result string `json:"result,omitempty" xmlrpc:"result"`
	// Text describes the whole event in one sentence.
	Text string `json:"text" xmlrpc:"text"`
	// Alarm is the notification event that this record triggers in [notify:x] sections, or "" for none.
	Alarm string `json:"alarm,omitempty" xmlrpc:"-"`
	// First is true if no earlier record of the process is a cause of this one.
	First bool `json:"first,omitempty" xmlrpc:"-"`

	// Event classifies Text. Log.Add replaces an empty value with EventOther.
	Event Event `json:"event,omitempty" xmlrpc:"event"`
	// Outcome says how a run has ended, as in "exit status 3". It is set if a process has entered a stopped state.
	// With EventRolloutEnded, it is the result of the roll-out.
	Outcome string `json:"outcome,omitempty" xmlrpc:"outcome"`
	// PID is the process ID in a record of the kind Process, or 0. It distinguishes the parallel runs of a job.
	PID int `json:"pid,omitempty" xmlrpc:"pid"`
	// Rollout names the version whose roll-out has caused the event, as caller.Caller does.
	Rollout string `json:"rollout,omitempty" xmlrpc:"rollout,omitempty"`
	// Span is set with EventRolloutEnded and EventRolloutReported, except in records that releases up to 0.4 stored.
	Span *RolloutSpan `json:"span,omitempty" xmlrpc:"span,omitempty"`
	// Loss is set only with EventNodeLost. It is nil if NewNodeLoss returned nil, and in records of releases up to 0.5.
	Loss *NodeLoss `json:"loss,omitempty" xmlrpc:"loss,omitempty"`

	// Job is set in a record of the kind Process if the process has a schedule.
	Job bool `json:"job,omitempty" xmlrpc:"-"`
	// Repeats is set in a record of the kind Problem if an earlier record has announced the problem. It is the Alarm
	// of that record. CopyForApp sets it too.
	Repeats string `json:"repeats,omitempty" xmlrpc:"-"`
}

// A RolloutSpan describes a roll-out that has ended, so that readers can find the records of its steps.
type RolloutSpan struct {
	// ID is the same on all nodes. It begins with the subject of the roll-out.
	ID string `json:"id" xmlrpc:"id"`
	// App is empty for a set or a release.
	App string `json:"app" xmlrpc:"app"`
	// Began is the start of the roll-out by the Master's clock, in TimeFormat.
	Began string `json:"began" xmlrpc:"began"`
	// Versions lists the values that Record.Rollout has in the steps.
	Versions  []string `json:"versions" xmlrpc:"versions"`
	HasFailed bool     `json:"failed" xmlrpc:"failed"`
	// IsRollback is true if a user has asked for an earlier version. It is false in records of releases up to 0.7.
	IsRollback bool `json:"rollback,omitempty" xmlrpc:"rollback,omitempty"`
}

// A NodeLoss describes a lost node, so that readers can find the records of its failover.
type NodeLoss struct {
	// Processes has the names of all processes that were up on the node.
	Processes []string `json:"processes" xmlrpc:"processes"`
}

// maxLostProcesses limits the size of a NodeLoss.
const maxLostProcesses = 500

// NewNodeLoss returns nil if the node ran no processes, or too many for a record. An incomplete list could make a
// failover look complete.
func NewNodeLoss(processes []string) *NodeLoss {
	if len(processes) == 0 || len(processes) > maxLostProcesses {
		return nil
	}
	return &NodeLoss{Processes: processes}
}

// ResultCancelled marks a roll-out that was undone at a user's request, so that no problem remains.
const ResultCancelled = "cancelled"

// Kind is the category of a Record.
type Kind string

// These are the values of Kind.
const (
	Process Kind = "process" // A process changed its state.
	Command Kind = "command" // An API call changed something.
	Refused Kind = "refused" // An API call or a login was refused.
	Master  Kind = "master"  // The cluster's Master made a decision.
	Config  Kind = "config"  // The configuration changed.
	Daemon  Kind = "daemon"  // The daemon started or exited.
	// Problem marks a persistent error that the doctor checks have found. A degraded program is always recorded,
	// and any other error only if a [notify:x] section subscribes to it.
	Problem Kind = "problem"
)

// Event says what has happened, for code that must not depend on the wording of a record's Text. The values are stored
// and sent to clients, so they must not change.
type Event string

// The values of Event.
const (
	EventRestart        Event = "restart"         // The daemon restarted a process automatically.
	EventScheduledStart Event = "scheduled_start" // A scheduled run of a job started.
	// EventParallelStart means that a run of a job started, or failed to start, while other runs were active.
	EventParallelStart  Event = "parallel_start"
	EventSkippedRun     Event = "skipped_run" // Due runs of a job were left out by design.
	EventDelayedRun     Event = "delayed_run" // A fault holds up a run of a job, which may still start.
	EventMissedRun      Event = "missed_run"  // A fault has prevented due runs of a job.
	EventLostRun        Event = "lost_run"    // The node of a job was lost during a run.
	EventUnexpectedExit Event = "unexpected_exit"
	EventUnhealthy      Event = "unhealthy"
	EventNodeLost       Event = "node_lost"
	EventMasterChanged  Event = "master_changed"
	EventMemoryRestart  Event = "memory_restart" // The daemon is stopping a process that exceeds memory_restart.
	EventRolloutEnded   Event = "rollout_ended"
	// EventRolloutReported means that a node has learned the result of a roll-out from the Master.
	EventRolloutReported Event = "rollout_reported"
	EventOther           Event = "other"
)

// TimeFormat is the layout of times. They are in UTC, so they sort as text.
const TimeFormat = "2006-01-02T15:04:05.000000Z"

// FormatTime formats t in UTC with TimeFormat, as it appears in Record.Time.
func FormatTime(t time.Time) string { return t.UTC().Format(TimeFormat) }

// When returns the record's Time as a time.Time.
func (r *Record) When() time.Time {
	// Parsing does not fail, because the log itself formatted the time.
	t, _ := time.Parse(TimeFormat, r.Time)
	return t
}

// maxText is the length in bytes at which Log.Add truncates the text fields of a record.
const maxText = 2000

// CopyForApp marks a record as the repetition of an alarm of the Master. Only the receivers of an app get such a copy,
// because the Master has notified all others.
func (r Record) CopyForApp() Record {
	r.Repeats = r.Alarm
	return r
}

// IsCopyForApp reports whether the record is a result of CopyForApp.
func (r Record) IsCopyForApp() bool { return r.Alarm != "" && r.Repeats == r.Alarm }
