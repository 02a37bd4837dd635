package rollout

// A Prelude is the part of a set that takes effect before the rest, so that new required steps run before the programs
// that need them restart. A step may be tied to any node, so all nodes switch at once (see Pace.EarlyNodes). Until its
// turn, a node only creates the processes in Starts. Processes have names of the form "group:process".
type Prelude struct {
	// Starts lists the new required steps and the new processes before them, in start order.
	Starts []EarlyStart `json:"starts,omitempty"`
	// Restarts lists the running processes that the set changes, and that start before all of the new required steps.
	Restarts []string `json:"restarts,omitempty"`
}

// An EarlyStart is a new process in a Prelude.
type EarlyStart struct {
	Name string `json:"name"`
	// Nodes lists the nodes that have the process with the new set.
	Nodes []string `json:"nodes"`
}

// IsZero reports whether the roll-out has no prelude.
func (p Prelude) IsZero() bool { return len(p.Starts) == 0 }

// nodesWithNewReplicas returns the nodes that may replace their replicas. A node that only waits for the end of a
// prelude still has the previous programs.
func (r *Rollout) nodesWithNewReplicas() []string {
	if r.Prelude.IsZero() {
		return r.Nodes[:r.StartedNodes]
	}
	return r.Nodes[:r.countTurns()]
}
