package history

import "time"

// Record is one thing that has happened. Members without anything to say are "".
type Record struct {
	ID      int    `json:"id" xmlrpc:"id"`
	Time    string `json:"time" xmlrpc:"time"` // in TimeFormat
	Node    string `json:"node,omitempty" xmlrpc:"node"`
	Kind    Kind   `json:"kind" xmlrpc:"kind"`
	Name    string `json:"name,omitempty" xmlrpc:"name"`       // the process, or what a call named
	State   string `json:"state,omitempty" xmlrpc:"state"`     // that the process entered
	User    string `json:"user,omitempty" xmlrpc:"user"`       // the user that caused it
	Address string `json:"address,omitempty" xmlrpc:"address"` // from where: an IP address, or "unix"
	Door    string `json:"door,omitempty" xmlrpc:"door"`       // by which interface
	Method  string `json:"method,omitempty" xmlrpc:"method"`   // that was called
	Result  string `json:"result,omitempty" xmlrpc:"result"`   // "ok" or the fault
	Text    string `json:"text" xmlrpc:"text"`                 // all of it in one sentence
	Alarm   string `json:"alarm,omitempty" xmlrpc:"-"`         // the event of [notify:x] that this record triggers; "" for none
	First   bool   `json:"first,omitempty" xmlrpc:"-"`         // nothing that has happened before to the process is a cause of it

	// Event classifies Text. Log.Add replaces an empty value with EventOther.
	Event Event `json:"event,omitempty" xmlrpc:"event"`
	// Outcome says how a run has ended, as in "exit status 3". It is set if a process has entered a stopped state.
	Outcome string `json:"outcome,omitempty" xmlrpc:"outcome"`
	// PID is the child that a record of the kind Process is about, or 0. It tells the parallel runs of a job apart.
	PID int `json:"pid,omitempty" xmlrpc:"pid"`

	// Job is set in a record of the kind Process if the process has a schedule.
	Job bool `json:"job,omitempty" xmlrpc:"-"`
	// Repeats is set in a record of the kind Problem if an earlier record has announced the problem. It is the Alarm
	// of that record.
	Repeats string `json:"repeats,omitempty" xmlrpc:"-"`
}

// Kind is what a Record is about.
type Kind string

// The kinds.
const (
	Process Kind = "process" // a change of a process
	Command Kind = "command" // a call that acts
	Refused Kind = "refused" // a call or a login that was refused
	Master  Kind = "master"  // a decision of the Master
	Config  Kind = "config"  // a change of the configuration
	Daemon  Kind = "daemon"  // its start and end
	Problem Kind = "problem" // an error of doctor that has lasted; recorded only while a [notify:x] asks for it
)

// Event says what has happened, for code that must not depend on the wording of a record's Text. The values are stored
// and sent to clients, so they must not change.
type Event string

// The values of Event.
const (
	EventRestart        Event = "restart"         // The daemon has started a process again by itself.
	EventScheduledStart Event = "scheduled_start" // A run of a schedule has begun.
	EventParallelStart  Event = "parallel_start"  // A run of a job has begun beside others, or has failed to.
	EventSkippedRun     Event = "skipped_run"     // A job with overlap=allow has left out a run.
	EventUnexpectedExit Event = "unexpected_exit"
	EventUnhealthy      Event = "unhealthy"
	EventNodeLost       Event = "node_lost"
	EventMasterChanged  Event = "master_changed"
	EventOther          Event = "other"
)

// TimeFormat is the layout of times. They are in UTC, so they sort as text.
const TimeFormat = "2006-01-02T15:04:05.000000Z"

// At returns a moment as records have it.
func At(t time.Time) string { return t.UTC().Format(TimeFormat) }

// When returns the moment of the record.
func (r *Record) When() time.Time {
	t, _ := time.Parse(TimeFormat, r.Time) // the log wrote it
	return t
}

// maxText bounds the longest member, in bytes.
const maxText = 2000
