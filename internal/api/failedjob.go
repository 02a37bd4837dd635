package api

import (
	"slices"

	"github.com/supvisors/supvisors/internal/api/doctor"
	"github.com/supvisors/supvisors/internal/api/listing"
	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/process"
)

// HasFailedRun reports whether the last run of a replicated job has failed, and no user has stopped the job since.
// Unless the job runs on all nodes, a later run on another node supersedes a failure.
// A run that hangs counts as failed.
func HasFailedRun(job *cluster.ProgramView) bool {
	return slices.ContainsFunc(listing.Replicas(job), func(r cluster.ReplicaView) bool {
		o := doctor.OutcomeAt(r.Info)
		return !r.IsStopped && (o.IsStalled || o.Result == process.RunFailed && r.Info.State.IsStopped())
	})
}
