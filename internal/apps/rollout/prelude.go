package rollout

import (
	"slices"

	"github.com/supvisors/supvisors/internal/process"
)

// A Prelude is the part of a set that takes effect before the rest, so that new required steps and new dependencies run
// before the programs that need them. These may be tied to any node, so all nodes switch at once (see Pace.EarlyNodes).
// Until its turn, a node only carries out Removals, and creates the processes in Starts. Processes have names of the
// form "group:process".
type Prelude struct {
	// Removals lists the processes and programs that must be gone from their nodes before anything new is created.
	Removals []EarlyRemoval `json:"removals,omitempty"`
	// Starts lists the new and the changed required steps, the new dependencies and the new processes before them, in
	// start order.
	Starts []EarlyStart `json:"starts,omitempty"`
	// Restarts lists the running processes that the set changes, and that start before all of the new required steps.
	Restarts []string `json:"restarts,omitempty"`
}

// An EarlyStart is a new process in a Prelude.
type EarlyStart struct {
	Name string `json:"name"`
	// Nodes lists the nodes that have the process with the new set.
	Nodes []string `json:"nodes"`
	// After lists the managed processes in Starts that this process depends on. It is set only for a process without
	// rules. The nodes create the process only after these have started, because a node fails the roll-out if the
	// dependency of a new process stays stopped.
	After []string `json:"after,omitempty"`
}

// An EarlyRemoval is an old process or replicated program that a Prelude removes before it starts any new process.
type EarlyRemoval struct {
	Name         string `json:"name"`
	IsReplicated bool   `json:"replicated,omitempty"`
	// Nodes lists the nodes from which the set removes it.
	Nodes []string `json:"nodes"`
}

// Covers reports whether a process is the removed one, or a replica of the removed program.
func (e EarlyRemoval) Covers(spec *process.Spec) bool {
	name := spec.Namespec()
	if e.IsReplicated {
		name.Process = spec.Program
	}
	return e.IsReplicated == (spec.Replica != nil) && name == process.ParseNamespec(e.Name)
}

// An Addition is a process or a replicated program that a set adds and starts.
type Addition struct {
	Name         string `json:"name"`
	IsReplicated bool   `json:"replicated,omitempty"`
	// FirstNode is the earliest node in the order of the roll-out that gets the program. It is empty if that node is
	// the first of the whole roll-out, or if the Master chooses the node.
	FirstNode string `json:"first_node,omitempty"`
	// IsDependency is true if the depends_on of a program that the set adds or restarts names it.
	IsDependency bool `json:"dependency,omitempty"`
}

// IsZero reports whether the roll-out has no prelude.
func (p Prelude) IsZero() bool { return len(p.Starts) == 0 && !p.HasHandover() }

// HasHandover reports whether all nodes remove old programs before the first turn. A rollback then also begins on all
// nodes at once, and brings those programs back before its first turn.
func (p Prelude) HasHandover() bool { return len(p.Removals) > 0 }

// removesProgram reports whether the prelude removes a replicated program.
func (p Prelude) removesProgram(name process.Namespec) bool {
	return slices.ContainsFunc(p.Removals, func(e EarlyRemoval) bool {
		return e.IsReplicated && process.ParseNamespec(e.Name) == name
	})
}

// nodesWithNewReplicas returns the nodes that may replace their replicas. A node that only waits for the end of a
// prelude still has the previous programs.
func (r *Rollout) nodesWithNewReplicas() []string {
	if r.Prelude.IsZero() {
		return r.Nodes[:r.StartedNodes]
	}
	return r.Nodes[:r.countTurns()]
}
