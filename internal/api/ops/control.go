package ops

import (
	"github.com/supvisors/supvisors/rpc"
)

// Verb is an action on processes.
type Verb string

// The daemon has a method for Start, Stop and Restart. The other verbs consist of independent calls, which the client
// makes itself.
const (
	Start   Verb = "start"
	Stop    Verb = "stop"
	Restart Verb = "restart"
	Signal  Verb = "signal"
	Clear   Verb = "clear"
)

// Method returns the name of the method that takes a [Request] with this verb, and returns a [Report].
func (v Verb) Method() string { return Prefix + string(v) }

// ProgressMethod returns the events of a request that is still running.
const ProgressMethod = "ops.progress"

// Request says which processes an operation concerns.
type Request struct {
	// Names lists processes, programs with replicas, apps, patterns, "group:*" or "all".
	Names []string `xmlrpc:"names"`
	// Typed holds the names that the user typed, if the client has derived Names from them. A job runs only if the user
	// has named it.
	Typed []string `xmlrpc:"typed,omitempty"`
	// Nodes has the nicks of the nodes on each of which the operation runs. If it is empty, the operation runs on the
	// server, and follows managed processes and replicas to their nodes.
	Nodes []string `xmlrpc:"nodes,omitempty"`
	// IsLocal is for a front end that lists the processes of one node. The operation is not forwarded to other nodes,
	// and names are not expanded as patterns.
	IsLocal bool `xmlrpc:"here,omitempty"`
	// IsRolling restarts one process at a time, and ends at the first failure.
	IsRolling bool `xmlrpc:"rolling,omitempty"`
	// IsForced lets a restart continue even if a spare or a front page fails.
	IsForced bool `xmlrpc:"force,omitempty"`
	// Soak is how many seconds each restarted replica must run before the restart goes on.
	Soak int `xmlrpc:"soak,omitempty"`
	// UsesMaster lets the Master place a managed process that runs nowhere. Otherwise it starts on the server.
	UsesMaster bool `xmlrpc:"place,omitempty"`
	// IsServerArbitrary is set if the user has not chosen the server, and must be told where a managed process runs.
	IsServerArbitrary bool `xmlrpc:"any_server,omitempty"`
	// ID is a random text with which the client can call ProgressMethod. It may be empty.
	ID string `xmlrpc:"id,omitempty"`
}

// MaxSoakSeconds is the longest soak of a restart or a roll-out.
const MaxSoakSeconds = 24 * 60 * 60

// EventKind classifies an [Event].
type EventKind string

// The kinds of events.
const (
	EventResult    EventKind = "result"     // A step has ended with Status.
	EventRejected  EventKind = "rejected"   // No step was tried, for the reason in Text.
	EventNoProcess EventKind = "no_process" // The user has given the unknown name Name.
	EventNoGroup   EventKind = "no_group"   // Name is an unknown group.
	EventNote      EventKind = "note"       // Text reports progress, or a step that was skipped.
	EventWarning   EventKind = "warning"    // Text reports a problem that a successful step has caused.
	EventAdvice    EventKind = "advice"     // Text is an explanation that scripts do not need.
)

// StatusIncomplete is the status of a step that could not be completed, as when a node is unreachable.
const StatusIncomplete = -1

// Event is something that an operation has to tell its user.
type Event struct {
	Kind EventKind `xmlrpc:"kind"`
	// Verb is the action of the step. The steps of a restart are stops and starts.
	Verb Verb `xmlrpc:"verb"`
	// Name is the process as users see it, such as "shop:agent on host2".
	Name string `xmlrpc:"name"`
	// Node is the element of Request.Nodes that the event belongs to, or "".
	Node string `xmlrpc:"node"`
	// Status is rpc.Success, a fault code or StatusIncomplete.
	Status int    `xmlrpc:"status"`
	Text   string `xmlrpc:"text"`
}

// IsFailure reports whether the event makes the operation fail. A process that was already in the desired state does
// not count as a failure.
func (e Event) IsFailure() bool {
	isIdle := e.Verb == Start && e.Status == rpc.AlreadyStarted || e.Verb == Stop && e.Status == rpc.NotRunning
	return e.Kind != EventNote && e.Status != rpc.Success && !isIdle
}

// Fault returns the status and the text of the event as a fault.
func (e Event) Fault() *rpc.Fault { return &rpc.Fault{Code: e.Status, Text: e.Text} }

// Report is the outcome of an operation.
type Report struct {
	// OK is true if the operation was completed, and no event is a failure.
	OK     bool    `xmlrpc:"ok"`
	Events []Event `xmlrpc:"events"`
	// Error says why the operation has ended early, or is "". Code is its fault code, or 0 if it is not a fault.
	Code  int    `xmlrpc:"code"`
	Error string `xmlrpc:"error"`
	// StoresSettings is true if a step has called a method with that trait, as the stop of a replica does.
	StoresSettings bool `xmlrpc:"stores_settings,omitempty"`
}

// Err returns the error that has ended the operation early, or nil.
func (r Report) Err() error {
	switch {
	case r.Code != 0:
		return &rpc.Fault{Code: r.Code, Text: r.Error}
	case r.Error != "":
		return ReportedError(r.Error)
	}
	return nil
}
