package heartbeat

import "slices"

// Status is where a worker stands in its life.
type Status uint8

// The statuses, with the names of the agent API.
const (
	Added                Status = iota // it is known
	Started                            // it has begun
	Initialized                        // it does its work
	InitializationFailed               // it cannot do its work yet, and goes on trying
	Terminating                        // it is to end
	Terminated                         // it has ended, or is switched off
)

// statuses has the text of each status, and what may come after it: anything else is late news of one that has moved on.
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

// mayBecome tells whether another status may come after this one.
func (s Status) mayBecome(other Status) bool { return slices.Contains(statuses[s].next, other) }
