package config

import (
	"slices"

	"github.com/supvisors/supvisors/internal/config/ini"
	"github.com/supvisors/supvisors/internal/process"
)

// Kind identifies the type of section that defines a process group.
type Kind int

// The kinds of groups.
const (
	// Programs is a group from a [program:x] or [group:x] section.
	Programs Kind = 0
	// EventListener is a group from an [eventlistener:x] section.
	EventListener Kind = 1
	// FastCGI is a group from an [fcgi-program:x] section that no [group:x] lists.
	FastCGI Kind = 2
)

// kindNames maps each Kind to its section prefix.
var kindNames = [...]string{"program", "eventlistener", "fcgi-program"}

// String returns the section prefix of the kind.
func (k Kind) String() string { return kindNames[k] }

// Group is the configuration of a process group.
type Group struct {
	Name     string `json:"Name"`
	Kind     Kind   `json:"Kind"`
	Priority int    `json:"Priority"`
	// App names the app that the group belongs to, if any.
	App string `json:"App,omitempty"`
	// Specs holds the processes and is read-only. Programs are in the order in which [group:x] lists them, and
	// the processes of one program are sorted by name.
	Specs []*process.Spec `json:"Specs"`
	// Replicated holds one template for each program with replicas. In a loaded Config, Specs has their replicas for
	// the count in the files, which need not be the replicas that this node runs.
	Replicated []*ReplicaTemplate `json:"Replicated,omitempty"`
	// Listener is nil unless Kind is EventListener.
	Listener *Listener `json:"Listener"`
	// Socket is the socket that the processes share. It is nil unless Kind is FastCGI.
	Socket *process.Socket `json:"Socket"`
	// Pos is the position of the group's section header.
	Pos ini.Position `json:"Pos"`
}

// Listener holds the additional settings of a group of event listeners.
type Listener struct {
	// Events lists the subscribed event types in upper case, sorted and without duplicates.
	Events []string `json:"Events"`
	// BufferSize is the number of events that are queued while no listener is ready. It is at least 1.
	BufferSize int `json:"BufferSize"`
	// HasLongBuffer is true if the section omits buffer_size and subscribes to changes of process state, which come in
	// bursts. The queue is then far longer than BufferSize, which keeps Supervisor's default, because stored hashes
	// contain it. The field is neither encoded, hashed nor compared.
	HasLongBuffer bool `json:"-"`
	// ResultHandler names Supervisor's default handler or StdoutHandler.
	ResultHandler string `json:"ResultHandler"`
}

// Template returns the template of the program with replicas that has the given name, or that can have a replica of
// that name. It returns nil if there is none.
func (g *Group) Template(name string) *ReplicaTemplate {
	for _, t := range g.Replicated {
		if t.Program == name || t.HasReplica(name) {
			return t
		}
	}
	return nil
}

// SpecsToCheck returns Specs and the first replica of each program with replicas=0, so that every program of the
// group is represented.
func (g *Group) SpecsToCheck() []*process.Spec {
	specs := slices.Clip(g.Specs)
	for _, t := range g.Replicated {
		if configuredCount(t.ReplicaOptions) == 0 {
			specs = append(specs, t.First)
		}
	}
	return specs
}

// ReplicaTemplates returns the templates of all programs with replicas.
func (c *Config) ReplicaTemplates() []*ReplicaTemplate { return templatesOf(c.Groups) }

func templatesOf(groups []Group) (all []*ReplicaTemplate) {
	for _, g := range groups {
		all = append(all, g.Replicated...)
	}
	return all
}
