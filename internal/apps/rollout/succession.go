package rollout

import (
	"slices"

	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/process"
)

// A Succession lists the processes with the policy QUORUM that a set adds and removes. Request.Replicas has the same
// facts about exclusive replicas. Any added exclusive program counts as the successor of any removed one.
type Succession struct {
	Added   []process.Namespec `json:"added,omitempty"`
	Removed []process.Namespec `json:"removed,omitempty"`
	// EarlierRuns lists the last runs of the set's steps before the roll-out. Any other run has happened since, whatever
	// the clocks of the nodes say.
	EarlierRuns []StepRun `json:"earlier_runs,omitempty"`
}

// A StepRun identifies a run of a step.
type StepRun struct {
	Step process.Namespec `json:"step"`
	// Node is the identifier of the node, and Start the Unix time on its clock.
	Node  string `json:"node"`
	Start int64  `json:"start"`
}

// AddsExclusive reports whether the roll-out adds a program that needs a lease.
func (o *Request) AddsExclusive() bool {
	return len(o.Succession.Added) > 0 || slices.ContainsFunc(o.Replicas, func(c cluster.ReplicaChange) bool {
		return c.Before == nil && c.After != nil && c.After.IsExclusive
	})
}

// QuorumSuccessors returns the new processes with the policy QUORUM, if the roll-out also removes an exclusive program.
func (o *Request) QuorumSuccessors() []process.Namespec {
	isPredecessor := func(c cluster.ReplicaChange) bool { return c.After == nil && len(c.IncompatibleProcesses) > 0 }
	if len(o.Succession.Removed) == 0 && !slices.ContainsFunc(o.Replicas, isPredecessor) {
		return nil
	}
	return o.Succession.Added
}

// Adds reports whether the roll-out adds a process with the policy QUORUM, or the whole program of a replica.
func (o *Request) Adds(spec *process.Spec) bool {
	if change := o.ChangeOf(spec); change != nil {
		return change.Before == nil
	}
	return spec.Replica == nil && slices.Contains(o.Succession.Added, spec.Namespec())
}

// Removes reports whether the roll-out removes a process with the policy QUORUM, or the whole program of a replica.
func (o *Request) Removes(spec *process.Spec) bool {
	if change := o.ChangeOf(spec); change != nil {
		return change.After == nil
	}
	return spec.Replica == nil && slices.Contains(o.Succession.Removed, spec.Namespec())
}

// IsSuccessor reports whether the roll-out adds the named process in the place of old, so that the two must not run at
// the same time.
func (o *Request) IsSuccessor(name process.Namespec, old *process.Spec) bool {
	if !o.Removes(old) || name == old.Namespec() { // Processes with the same name share a lease.
		return false
	}
	program, index := name, 0
	if prefix, number, isNumbered := process.ParseReplicaName(name.Process); isNumbered {
		program.Process, index = prefix, number
	}
	if change := o.ChangeOf(old); change != nil {
		conflicts := func(other cluster.IncompatibleProgram) bool {
			return !other.IsPerNode && other.Program == program && index == old.Index
		}
		return slices.Contains(change.IncompatibleProcesses, name) || slices.ContainsFunc(change.Incompatible, conflicts)
	}
	return slices.Contains(o.Succession.Added, name) ||
		slices.Contains(o.changeOfProgram(program).IncompatibleProcesses, old.Namespec())
}
