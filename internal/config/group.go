package config

import (
	"github.com/supvisors/supvisors/internal/config/ini"
	"github.com/supvisors/supvisors/internal/process"
)

// Kind says which section made a group.
type Kind int

// The kinds of groups.
const (
	Programs      Kind = 0 // [program:x], or [group:x] of several programs
	EventListener Kind = 1 // [eventlistener:x]
	FastCGI       Kind = 2 // [fcgi-program:x] that is in no [group:x]
)

// kindNames are the section prefixes.
var kindNames = [...]string{"program", "eventlistener", "fcgi-program"}

// String returns the section prefix of the kind.
func (k Kind) String() string { return kindNames[k] }

// Group is a process group as the configuration wants it.
type Group struct {
	Name     string `json:"Name"`
	Kind     Kind   `json:"Kind"`
	Priority int    `json:"Priority"`
	// Specs is read-only. It is sorted by priority and name in each program; a [group:x] orders its programs.
	Specs    []*process.Spec `json:"Specs"`
	Listener *Listener       `json:"Listener"` // only for EventListener
	Socket   *process.Socket `json:"Socket"`   // that the processes share; only for FastCGI
	Pos      ini.Position    `json:"Pos"`      // of its section
}

// Listener is what an event listener pool adds to a group.
type Listener struct {
	Events        []string `json:"Events"`        // names of event types in upper case, sorted, each once
	BufferSize    int      `json:"BufferSize"`    // events kept while no listener is ready, at least 1
	ResultHandler string   `json:"ResultHandler"` // Supervisor's default handler or StdoutHandler
}
