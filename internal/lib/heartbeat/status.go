package heartbeat

import "slices"

// Status is the lifecycle stage of a worker.
type Status uint8

// The values of Status. Their names match the agent API.
const (
	Added                Status = iota // The worker is registered.
	Started                            // The worker has started.
	Initialized                        // The worker is operating normally.
	InitializationFailed               // The worker cannot operate yet, and keeps retrying.
	Terminating                        // The worker was asked to stop.
	Terminated                         // The worker has stopped or is disabled.
)

// statuses holds the name of each status and the statuses that may follow it. Any other transition is a stale
// update and is ignored.
var statuses = [...]struct {
	text string
	next []Status
}{
	Added: {
		text: "added",
		next: []Status{Started, Initialized, InitializationFailed, Terminating, Terminated},
	},
	Started:              {text: "started", next: []Status{Initialized, InitializationFailed, Terminating, Terminated}},
	Initialized:          {text: "initialized", next: []Status{Terminating, Terminated}},
	InitializationFailed: {text: "initialization failed", next: []Status{Initialized, Terminating, Terminated}},
	Terminating:          {text: "terminating", next: []Status{Terminated}},
	Terminated:           {text: "terminated", next: []Status{Added, Started}},
}

// String returns the text for clients.
func (s Status) String() string { return statuses[s].text }

// mayBecome reports whether the transition from s to other is valid.
func (s Status) mayBecome(other Status) bool { return slices.Contains(statuses[s].next, other) }
