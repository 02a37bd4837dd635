package rollout

import "github.com/supvisors/supvisors/internal/process"

// ProgramKind says how a program runs, and thereby which store keeps a user's stop of it. The values are persisted.
type ProgramKind string

// The values of ProgramKind.
const (
	PlainProgram      ProgramKind = "plain"
	PlainJob          ProgramKind = "job"
	ManagedProgram    ProgramKind = "managed"
	QuorumJob         ProgramKind = "quorum_job"
	NumberedReplicas  ProgramKind = "replicas"
	ReplicaOnEachNode ProgramKind = "replicas_all"
	ReplicatedJob     ProgramKind = "replicated_job"
)

// HasReplicas reports whether the scheduler stores the stops of such a program.
func (k ProgramKind) HasReplicas() bool {
	return k == NumberedReplicas || k == ReplicaOnEachNode || k == ReplicatedJob
}

// A KindChange describes a program that a set gives another kind. From or To is empty on a node that lacks the program
// before or after the change.
type KindChange struct {
	Program process.Namespec `json:"program"`
	From    ProgramKind      `json:"from,omitempty"`
	To      ProgramKind      `json:"to,omitempty"`
	// Processes names the processes of the new kind, unless they are replicas.
	Processes []process.Namespec `json:"processes,omitempty"`
}
